using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Acl;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>The side of the primary datacenter: any server sends its tables to those who may read all of a table. Thread-safe.</summary>
/// <param name="server">This server.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
public sealed class ReplicaServer(IReplicaHost server, ICallerResolver? callers)
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(10);

    /// <summary>Answers one request.</summary>
    /// <exception cref="ServerErrorException">The caller may not copy the table.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        ReplicaRequest asked = ReplicaRequest.Decode(request.Span);
        ReplicatedTable table = ReplicatedTable.All.FirstOrDefault(table => table.Name == asked.Table) ?? throw new ServerErrorException($"this release does not replicate {asked.Table}");
        // Also before the wait: a caller without the right must not occupy this server for minutes.
        StateRoot root = await ReadAsync(table, asked.Token, cancellation).ConfigureAwait(false);
        if (asked.Keys is not null)
            return ReplicaContents.Encode(asked.Keys.Select(key => table.Find(root, key)).OfType<ReplicaRecord>());
        if (asked.Wait > TimeSpan.Zero && table.IndexOf(root) == asked.After && (asked.ClusterId is null || asked.ClusterId == server.ClusterId))
        {
            await server.WaitAsync(table, asked.After, asked.Wait < s_longestWait ? asked.Wait : s_longestWait, cancellation).ConfigureAwait(false);
            root = await ReadAsync(table, asked.Token, cancellation).ConfigureAwait(false);
        }

        return ReplicaList.Encode(server.ClusterId, table.IndexOf(root), table.Records(root), root.Acl.FindPolicyByName(ReplicaList.FreshStartPolicy(server.ClusterId)) is not null);
    }

    private async Task<StateRoot> ReadAsync(ReplicatedTable table, string token, CancellationToken cancellation)
    {
        // A server that is behind would make others take back what they have.
        StateRoot root = await server.ReadAsync(cancellation).ConfigureAwait(false);
        Authorizer rights = (await callers.CallerAsync(token, cancellation).ConfigureAwait(false)).Authorizer;
        return table.Refusal(rights, root) is { } refusal ? throw new ServerErrorException(refusal) : root;
    }
}
