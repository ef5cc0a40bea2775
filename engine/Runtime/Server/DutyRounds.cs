using Praetor.Core.Background;
using Praetor.Core.State;

namespace Praetor.Runtime.Server;

/// <summary>
/// Wakes a duty when it may have work: at a change of leadership, of the feature level, of the servers or of its tables, and after a
/// restore. Thread-safe.
/// </summary>
public sealed class DutyRounds(ServerRuntime server, TimeProvider time, params WatchTable[] tables)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly ChangeSignal _woken = new();

    /// <summary>Reports an event that is not in the state.</summary>
    public void Wake() => _woken.Raise();

    /// <summary>Tasks of which one completes at the next event. Get them before you look at the state.</summary>
    public List<Task> NextEvents()
    {
        List<Task> events = [server.NextLeadershipChange, server.Consensus.Signals.Cluster.Next, _woken.Next];
        foreach (WatchTable table in tables)
            events.Add(server.Consensus.Signals.Of(table).Next);
        return events;
    }

    /// <summary>Runs a round at each event while this server leads, until cancelled.</summary>
    /// <param name="round">Returns false if work is left that no event will announce. It then runs again after a second.</param>
    /// <param name="cancellation">Ends the duty.</param>
    public async Task RunAsync(Func<Task<bool>> round, CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            List<Task> events = NextEvents();
            if (server.IsReadyLeader)
            {
                // The pause counts from before the round, so no time passes unseen between the two.
                Task pause = time.Delay(s_pause, ended.Token);
                if (await round().ConfigureAwait(false))
                    await ended.CancelAsync().ConfigureAwait(false);
                else
                    events.Add(pause);
            }

            await Task.WhenAny(events).WaitAsync(cancellation).ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
        }
    }
}
