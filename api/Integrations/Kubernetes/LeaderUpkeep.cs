using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Runtime.Server;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Runs the rounds in which the leader keeps something as a release of the chart declares it. Thread-safe.</summary>
internal sealed class LeaderUpkeep(ServerRuntime server, TimeProvider time, params WatchTable[] tables)
{
    /// <summary>How often it undoes what others have changed.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);

    private readonly DutyRounds _rounds = new(server, time, tables);

    /// <summary>Asks for a round now.</summary>
    public void Wake() => _rounds.Wake();

    /// <summary>Runs a round for each new leadership, restore, change of its tables and period, until one fails.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> round, Action works, CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            List<Task> events = _rounds.NextEvents();
            if (server.IsReadyLeader)
                await round(cancellation);
            works();
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            await Task.WhenAny([.. events, time.Delay(s_period, ended.Token)]);
            await ended.CancelAsync();
        }
    }
}
