using Praetor.Core.State;

namespace Praetor.Tests.Simulation.Leases;

/// <summary>Faults that leases and fences must not have.</summary>
public enum LeaseSabotage
{
    None,

    /// <summary>The leader deletes the keys that it saw expired, whatever enters the log first.</summary>
    ExpiredByName,

    /// <summary>A renewal without a change is answered without a log entry, as other registrations are.</summary>
    RenewalNotLogged,

    /// <summary>A leader that returns counts the time in which it did not lead.</summary>
    TimesOutliveTerms,

    /// <summary>Leases that a server has from a snapshot never expire.</summary>
    QueuesLostInSnapshot,

    /// <summary>The leader checks a fence when the write arrives.</summary>
    FenceCheckedOnArrival,

    /// <summary>Only the LockIndex of a fence is compared.</summary>
    OnlyLockIndexCompared,
}

/// <summary>Clients of the product's state in a cluster with all its faults.</summary>
internal abstract class Scenario
{
    private readonly Dictionary<long, Action<CommandResult>?> _open = [];
    private readonly SimulatedCluster _cluster;
    private readonly int _seed;
    private long _lastId = 1L << 42;

    protected Scenario(int seed)
    {
        (_seed, Random) = (seed, new Random(~seed));
        _cluster = new SimulatedCluster(seed) { Applied = OnApplied };
    }

    /// <summary>Number of expired leases, refused writes or restores.</summary>
    protected int Events { get; set; }

    protected Random Random { get; }

    protected long NowMs { get; private set; }

    /// <summary>Returns the number of events.</summary>
    /// <exception cref="SimulationException">An invariant was violated.</exception>
    public int Run()
    {
        try
        {
            _cluster.BeginDurably();
            for (NowMs = 1; NowMs < SimulatedCluster.EndMs + 500; NowMs++)
            {
                _cluster.Pass(NowMs);
                foreach (SimulatedServer server in _cluster.Servers)
                {
                    if (server.ReadyTerm is not null && server.PausedUntilMs <= NowMs)
                        Lead(server, hasClients: NowMs < SimulatedCluster.FaultsEndMs);
                }
            }

            _cluster.End();
            CheckEnd();
            return Events;
        }
        catch (InvalidOperationException found)
        {
            throw new SimulationException($"seed {_seed}, {NowMs} ms: {found.Message}", found);
        }
    }

    /// <summary>One millisecond of a server that believes to lead.</summary>
    protected abstract void Lead(SimulatedServer server, bool hasClients);

    /// <summary>Sees each state once, in the order of the log.</summary>
    protected abstract void Observe(StateRoot root);

    protected virtual void CheckEnd()
    {
    }

    /// <summary>Proposes a command. The first server that applies it answers.</summary>
    protected void Propose(SimulatedServer server, CommandBuffer command, Action<CommandResult>? answer = null)
    {
        _open[++_lastId] = answer;
        using (command)
            _cluster.Propose(server, new SimulatedCommand(_lastId, 0, 0, null, command.Span.ToArray()));
    }

    private void OnApplied(SimulatedServer server, SimulatedCommand command)
    {
        if (!_open.Remove(command.Id, out Action<CommandResult>? answer))
            return;
        Observe(server.State.Product.Root);
        answer?.Invoke(server.State.Product.Result);
    }
}
