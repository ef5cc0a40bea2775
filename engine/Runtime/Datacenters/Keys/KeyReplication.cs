using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Replication;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Datacenters.Keys;

/// <summary>Duty of the leader: puts the <c>kv_replication</c> rules of its configuration into force, and runs a <see cref="KeyCopy"/> for each (datacenters 11.1).</summary>
/// <param name="rules">Returns the configured rules.</param>
/// <param name="server">This server.</param>
/// <param name="federation">The other datacenters.</param>
/// <param name="rounds">Repeats the work.</param>
/// <param name="token">Returns the replication token; empty without one. Secret.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class KeyReplication(Func<IReadOnlyList<KeyRule>> rules, ServerRuntime server, Federation federation, ReplicationRounds rounds, Func<string> token, TimeProvider time, ILogger log)
{
    /// <summary>A leader with rules checks this often that they are in force. Without rules, the duty sleeps.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    private readonly ChangeSignal _reloaded = new();
    private volatile KeyCopy[] _copies = [];

    /// <summary>The running copies; empty on a server that does not lead.</summary>
    public IReadOnlyList<KeyCopy> Copies => _copies;

    /// <summary>Publishes the status of each rule as gauges.</summary>
    public void Observe(Meter meter)
    {
        // Gauge leader.replication.kv.status [prefix]: 1 if the last round of copying keys worked, otherwise 0.
        // Gauge leader.replication.kv.index [prefix]: The index of the source that has been copied.
        // Gauge leader.replication.kv.lag [prefix]: 0 while the copy is current, otherwise seconds since the last complete pass.
        Gauge("status", static copy => copy.Status.HasWorked ? 1 : 0);
        Gauge("index", static copy => copy.Index);
        Gauge("lag", static copy => (long)copy.Lag.TotalSeconds);

        void Gauge(string name, Func<KeyCopy, long> value) => meter.CreateObservableGauge<long>($"leader.replication.kv.{name}",
            () => Array.ConvertAll(_copies, copy => new Measurement<long>(value(copy), KeyValuePair.Create<string, object?>("prefix", copy.Rule.Destination))));
    }

    /// <summary>Reads the configured rules again. Thread-safe.</summary>
    public void OnReload() => _reloaded.Raise();

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            (Task restart, Task reload) = (rounds.NextRestart, _reloaded.Next);
            IReadOnlyList<KeyRule> wanted = rules();
            bool leads = server.IsReadyLeader;
            if (leads && !await SetAsync(wanted).ConfigureAwait(false))
                await time.Delay(s_period, cancellation).ConfigureAwait(false);
            else if (leads && wanted.Count > 0)
                await CopyAsync(wanted, restart, cancellation).ConfigureAwait(false);
            else
                await Task.WhenAny(restart, reload).WaitAsync(cancellation).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private bool AreInForce(IReadOnlyList<KeyRule> wanted) => server.Root.KeyReplicas.Select(static replica => replica.Rule).SequenceEqual(wanted);

    private async Task<bool> SetAsync(IReadOnlyList<KeyRule> wanted)
    {
        int before = server.Root.KeyReplicas.Length;
        if (!AreInForce(wanted))
        {
            if (await server.TryProposeAsLeaderAsync(new SetKeyRules(wanted).Encode()).ConfigureAwait(false) is null)
                return false;
            DatacenterLog.KeyRules(log, wanted.Count, before);
        }

        return AreInForce(wanted);
    }

    /// <summary>Copies until the leader or the rules change, or the state is replaced. The fault of a copy ends the duty.</summary>
    private async Task CopyAsync(IReadOnlyList<KeyRule> wanted, Task restart, CancellationToken cancellation)
    {
        using var running = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _copies = [.. wanted.Select(rule => new KeyCopy(rule, server, federation, token, time))];
        Task[] loops = [.. _copies.Select(copy => rounds.RunAsync(copy.Status, static () => true, (_, cancelled) => copy.PassAsync(cancelled), running.Token))];
        Task end = Task.WhenAny([restart, .. loops]);
        for (Task reload = _reloaded.Next; !end.IsCompleted && rules().SequenceEqual(wanted) && AreInForce(wanted); reload = _reloaded.Next)
            await ((Task)Task.WhenAny(end, reload)).WithinAsync(s_period, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _copies = [];
        await running.CancelAsync().ConfigureAwait(false);
        try
        {
            await Task.WhenAll(loops).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // All loops have ended as asked.
        }
    }
}
