using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Acl;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>The side of the primary datacenter: any server sends its tables to those who may read all of a table. Thread-safe.</summary>
/// <param name="server">This server.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
/// <param name="time">Clock.</param>
public sealed class ReplicaServer(IReplicaHost server, ICallerResolver? callers, TimeProvider time)
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(10);

    private readonly SentLists _sent = new(time);

    /// <summary>Lets go of the tables that it has listed.</summary>
    public void ForgetState() => _sent.Clear();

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

        return ListOf(table, root, asked).Encode();
    }

    private ReplicaList ListOf(ReplicatedTable table, StateRoot root, ReplicaRequest asked)
    {
        var digests = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        List<string>? deleted = null;
        if (_sent.Find(table, asked.LastListId) is { } changes)
        {
            deleted = [];
            foreach (string key in changes(root))
            {
                if (table.DigestOf(root, key) is { } digest)
                    digests[key] = digest;
                else
                    deleted.Add(key);
            }
        }
        else
        {
            foreach (ReplicaRecord record in table.Records(root))
                digests[record.Key] = record.Digest;
        }

        bool isFreshStart = root.Acl.FindPolicyByName(ReplicaList.FreshStartPolicy(server.ClusterId)) is not null;
        return new ReplicaList(server.ClusterId, table.IndexOf(root), digests, isFreshStart)
        {
            Id = table.ChangesAfter(root) is { } next ? _sent.Add(table, next, asked.LastListId) : 0,
            Deleted = deleted,
        };
    }

    private async Task<StateRoot> ReadAsync(ReplicatedTable table, string token, CancellationToken cancellation)
    {
        // A server that is behind would make others take back what they have.
        StateRoot root = await server.ReadAsync(cancellation).ConfigureAwait(false);
        Authorizer rights = (await callers.CallerAsync(token, cancellation).ConfigureAwait(false)).Authorizer;
        return table.Refusal(rights, root) is { } refusal ? throw new ServerErrorException(refusal) : root;
    }
}
