using System.Text;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>
/// Lets a server of a secondary wait until its copy has what it has just written to the primary (datacenters 4.1). The leader makes the
/// copies, so a follower asks it. Thread-safe.
/// </summary>
/// <param name="server">This server.</param>
/// <param name="duties">Copy the tables.</param>
/// <param name="time">Clock.</param>
public sealed class CopyBarrier(ServerRuntime server, IReadOnlyList<ReplicationDuty> duties, TimeProvider time)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    /// <summary>Never fails, and gives up after a limit: the write has happened, and its client must hear so.</summary>
    public async Task WaitAsync(ReplicatedTable table)
    {
        // An election is worth the wait, a lost majority is not.
        if (DutyOf(table.Name) is null || server.Freshness.Age > s_limit)
            return;
        using CancellationTokenSource limit = time.Deadline(s_limit);
        try
        {
            byte[] request = Encoding.UTF8.GetBytes(table.Name);
            await server.AwaitLeaderAsync(ServerMethod.CatchUpCopy, request, () => AnswerAsync(request, limit.Token).AsTask(), limit.Token)
                .ConfigureAwait(false);
            // Tokens are resolved from the state of this server.
            await server.ReadAsync(ReadConsistency.Default, limit.Token).ConfigureAwait(false);
        }
        catch (Exception late) when (late is OperationCanceledException or NoLeaderException or ServerStoppedException
            or ServerErrorException or IOException)
        {
            // The status of the replication tells why.
        }
    }

    /// <summary>On the leader: answers when a round that begins now has ended, or after the limit.</summary>
    /// <exception cref="ServerErrorException">This server does not lead, or no longer. The caller asks the next leader.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        Task change = server.NextLeadershipChange;
        if (server.IsReadyLeader && DutyOf(Encoding.UTF8.GetString(request.Span)) is { } duty)
        {
            Task ended = Task.WhenAny(duty.CatchUpAsync(cancellation), change);
            await ended.WithinAsync(s_limit, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return server.IsReadyLeader && !change.IsCompleted
            ? ReadOnlyMemory<byte>.Empty
            : throw new ServerErrorException((byte)ServerError.NotLeader, "this server does not lead");
    }

    private ReplicationDuty? DutyOf(string table) => duties.FirstOrDefault(duty => duty.Status.Table == table);
}
