using Praetor.Core;
using Praetor.Core.Background;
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
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task leadershipChange = server.NextLeadershipChange;
            using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task work = server.IsReadyLeader ? LeadAsync(leading.Token) : time.Delay(Timeout.InfiniteTimeSpan, leading.Token);
            Task first = await Task.WhenAny(work, leadershipChange).ConfigureAwait(false);
            await leading.CancelAsync().ConfigureAwait(false);
            await first.ConfigureAwait(false);
        }
    }

    private async Task LeadAsync(CancellationToken cancellation)
    {
        // What this server saw in an earlier term is out of date.
        streams.Forget(static _ => true);
        var term = new Term(Moment.Of(time));
        Dictionary<string, Task> dialing = [];
        var state = new DutyState("peering", cancellation);
        using WatchTicket changes = server.Watches.Register(WatchTopic.Table(WatchTable.Peerings));
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            PeeringTable peerings = server.Root.Peerings;
            streams.Forget(id => peerings.FindById(id) is null);
            term.Forget(peerings);
            state.Set(peerings.All().Select(ErrorOf).FirstOrDefault(static error => error is not null));
            foreach (string ended in dialing.Keys.Where(id => dialing[id].IsCompleted).ToArray())
                dialing.Remove(ended);
            foreach (PeeringRecord peering in peerings.All())
            {
                if (peering.State == PeeringState.Establishing && !dialing.ContainsKey(peering.Id))
                    Duties.OfProcess.Track("peering dialer", dialing[peering.Id] = DialAsync(peering.Id, cancellation));
                try
                {
                    await (peering.HasEnded ? CleanUpAsync(peering, term, cancellation) : MarkAsync(peering, term, cancellation))
                        .ConfigureAwait(false);
                }
                catch (Exception failure) when (FailedWrite.CanRetry(failure))
                {
                    // The next tick tries again.
                }
            }

            await changes.WaitAsync(peerings.Count > 0 ? s_tick : TimeSpan.FromHours(1), cancellation).ConfigureAwait(false);
        }
    }

    private string? ErrorOf(PeeringRecord peering) =>
        !peering.HasEnded && streams.Of(peering) is { Error: [_, ..] error } ? $"{peering.Name}: {error}" : null;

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

            await time.Delay(s_backoff.After(++failures), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Only sets the mark. The stream removes it when the imports are current again.</summary>
    private async Task MarkAsync(PeeringRecord peering, Term term, CancellationToken cancellation)
    {
        if (Marked(peering) != peering && await server.ChangePeeringAsync(peering.Id, Marked, cancellation).ConfigureAwait(false) is { IsExpired: true })
            streams.ReportExpired(peering);
        if (peering.LostAt is not null && Moment.Of(time) - term.Begun > s_grace)
            streams.ReportAbsent(peering);

        PeeringRecord Marked(PeeringRecord stored)
        {
            var now = Moment.Of(time);
            StreamStatus? status = streams.Of(stored);
            bool isAbsent = now - term.Begun > s_grace && server.Root.OfPeer(stored.Name).Catalog.NodeCount > 0;
            Moment? lost = stored.LostAt is { } mark ? term.Recall(stored.Id, mark, now)
                : status?.IsConnected == true ? null : status?.LastContact ?? (isAbsent ? term.Begun : null);
            if (lost is null)
                return stored with { IsExpired = false };
            term.Keep(stored.Id, lost);
            return stored with { LostAt = lost.Wall, IsExpired = criticalAfter > TimeSpan.Zero && now - lost >= criticalAfter };
        }
    }

    private async Task CleanUpAsync(PeeringRecord peering, Term term, CancellationToken cancellation)
    {
        foreach (string[] names in server.Root.OfPeer(peering.Name).Catalog.ServiceNames().Chunk(RemovedTogether))
            await server.ProposeAsync(new ImportServices(peering.Name, peering.Id, [.. names.Select(static name => new ServiceUpdate(name, [], Kept: []))]).Encode(), cancellation).ConfigureAwait(false);
        var now = Moment.Of(time);
        bool isOverdue = peering.DeletedAt is { } deleted && now - term.Recall(peering.Id, deleted, now) > s_grace;
        if (peering.State == PeeringState.Deleting && (streams.Of(peering)?.IsConnected != true || isOverdue))
            await server.ProposeAsync(new RemovePeering(peering.Name).Encode(), cancellation).ConfigureAwait(false);
    }

    /// <summary>One leadership. The state has the time of day of a loss or deletion, and this has it on the monotonic clock.</summary>
    private sealed class Term(Moment begun)
    {
        private readonly Dictionary<string, Moment> _marks = [];

        public Moment Begun => begun;

        public Moment Keep(string id, Moment mark) => _marks[id] = mark;

        /// <summary>The wall clock gives the age of a stored time only when it is first seen.</summary>
        public Moment Recall(string id, DateTimeOffset stored, Moment now) =>
            _marks.GetValueOrDefault(id) is { } known && known.Wall == stored ? known
            : Keep(id, stored < now.Wall ? now.At(stored) : now with { Wall = stored });

        public void Forget(PeeringTable peerings)
        {
            foreach (string id in _marks.Keys.Where(id => peerings.FindById(id) is null).ToArray())
                _marks.Remove(id);
        }
    }
}
