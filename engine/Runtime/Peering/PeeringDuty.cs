using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Peering;

/// <summary>Duty of the leader: dials acceptors, marks the imports of a lost peer, and completes deletions (datacenters 6.3, 6.5, 6.6).</summary>
/// <param name="server">This server.</param>
/// <param name="calls">Calls acceptors.</param>
/// <param name="streams">Runs the streams.</param>
/// <param name="criticalAfter">Imports turn critical this long after the last contact; zero for never.</param>
/// <param name="time">Clock.</param>
public sealed class PeeringDuty(ServerRuntime server, PeerCalls calls, PeerStreams streams, TimeSpan criticalAfter, TimeProvider time)
{
    private const int RemovedTogether = 64;

    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(250);
    private static readonly Backoff s_backoff = new(s_tick / 2, TimeSpan.FromSeconds(4));

    /// <summary>Time for streams to reach a new leader, and for a stream to tell the peer of a deletion.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(5);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task leadershipChange = server.NextLeadershipChange;
            using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task work = server.IsReadyLeader ? LeadAsync(leading.Token) : Task.Delay(Timeout.InfiniteTimeSpan, time, leading.Token);
            Task first = await Task.WhenAny(work, leadershipChange).ConfigureAwait(false);
            await leading.CancelAsync().ConfigureAwait(false);
            await first.ConfigureAwait(false);
        }
    }

    private async Task LeadAsync(CancellationToken cancellation)
    {
        // What this server saw as an earlier leader is out of date.
        streams.Forget(static _ => true);
        DateTimeOffset since = time.GetUtcNow();
        Dictionary<string, Task> dialing = [];
        using WatchTicket changes = server.Watches.Register(WatchTopic.Table(WatchTable.Peerings));
        while (true)
        {
            PeeringTable peerings = server.Root.Peerings;
            streams.Forget(id => peerings.FindById(id) is null);
            foreach (string ended in dialing.Keys.Where(id => dialing[id].IsCompleted).ToArray())
                dialing.Remove(ended);
            foreach (PeeringRecord peering in peerings.All())
            {
                if (peering.State == PeeringState.Establishing && !dialing.ContainsKey(peering.Id))
                    (dialing[peering.Id] = DialAsync(peering.Id, cancellation)).Detach("peering dialer");
                try
                {
                    await (peering.HasEnded ? CleanUpAsync(peering, cancellation) : MarkAsync(peering, since, cancellation)).ConfigureAwait(false);
                }
                catch (Exception failure) when (FailedWrite.CanRetry(failure))
                {
                    // The next tick tries again.
                }
            }

            await changes.WaitAsync(peerings.Count > 0 ? s_tick : TimeSpan.FromHours(1), cancellation).ConfigureAwait(false);
        }
    }

    private async Task DialAsync(string id, CancellationToken cancellation)
    {
        int failures = 0;
        while (server.Root.Peerings.FindById(id) is { State: PeeringState.Establishing } peering)
        {
            try
            {
                if (await calls.OpenAsync(peering, cancellation).ConfigureAwait(false) is not { } connection)
                {
                    await server.ChangePeeringAsync(id, now => now.PeerId == peering.PeerId ? now.Ended(PeeringState.Terminated) : null, cancellation).ConfigureAwait(false);
                    return;
                }

                long opened = time.GetTimestamp();
                await using (connection.ConfigureAwait(false))
                    await streams.RunAsync(peering, connection, cancellation).ConfigureAwait(false);
                if (time.GetElapsedTime(opened) > s_backoff.Longest)
                    failures = 0;
            }
            catch (IOException failure)
            {
                streams.Report(peering, failure.Message);
            }

            await Task.Delay(s_backoff.After(++failures), time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Only sets the mark. The stream removes it when the imports are current again.</summary>
    private async Task MarkAsync(PeeringRecord peering, DateTimeOffset leaderSince, CancellationToken cancellation)
    {
        if (Marked(peering) != peering && await server.ChangePeeringAsync(peering.Id, Marked, cancellation).ConfigureAwait(false) is { IsExpired: true })
            streams.ReportExpired(peering);
        if (peering.LostAt is not null && time.GetUtcNow() - leaderSince > s_grace)
            streams.ReportAbsent(peering);

        PeeringRecord Marked(PeeringRecord stored)
        {
            DateTimeOffset now = time.GetUtcNow();
            StreamStatus? status = streams.Of(stored);
            DateTimeOffset? lost = stored.LostAt ?? (status?.IsConnected == true ? null
                : status?.LastContact ?? (now - leaderSince > s_grace && server.Root.OfPeer(stored.Name).Catalog.NodeCount > 0 ? leaderSince : null));
            return stored with { LostAt = lost, IsExpired = criticalAfter > TimeSpan.Zero && now - lost >= criticalAfter };
        }
    }

    private async Task CleanUpAsync(PeeringRecord peering, CancellationToken cancellation)
    {
        foreach (string[] names in server.Root.OfPeer(peering.Name).Catalog.ServiceNames().Chunk(RemovedTogether))
            await server.ProposeAsync(new ImportServices(peering.Name, peering.Id, [.. names.Select(static name => new ServiceUpdate(name, [], Kept: []))]).Encode(), cancellation).ConfigureAwait(false);
        if (peering.State == PeeringState.Deleting && (streams.Of(peering)?.IsConnected != true || time.GetUtcNow() - peering.DeletedAt > s_grace))
            await server.ProposeAsync(new RemovePeering(peering.Name).Encode(), cancellation).ConfigureAwait(false);
    }
}
