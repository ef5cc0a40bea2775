using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>One life of a simulated server, as the product's replication sees it. Waits are conditions that each millisecond checks; what awaits them continues on the same thread.</summary>
internal sealed class SimulatedHost(SimulatedDatacenter datacenter, SimulatedServer server, WanSabotage sabotage) : IReplicaHost
{
    /// <summary>The hold time of seven seconds.</summary>
    private const int HoldMs = 7000 / SimulatedFederation.Haste;

    private readonly Raft _life = server.Core;
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private readonly List<(Func<bool> IsOver, TaskCompletionSource Done)> _waits = [];
    private readonly Dictionary<long, CommandResult> _results = [];

    public string Id => server.Id;

    public bool IsAlive => server.IsUp && server.Core == _life;

    public bool Runs => IsAlive && server.PausedUntilMs <= datacenter.NowMs;

    public string ClusterId => datacenter.Name;

    public bool IsReadyLeader => IsAlive && server.ReadyTerm is not null;

    public StateRoot Root => server.State.Product.Root;

    public Task NextRestart
    {
        get
        {
            long? term = server.ReadyTerm;
            return UntilAsync(() => server.ReadyTerm != term);
        }
    }

    /// <summary>Ends the waits that are over.</summary>
    public void Pass()
    {
        for (int i = 0, left = _waits.Count; left > 0; left--)
        {
            (Func<bool> isOver, TaskCompletionSource done) = _waits[i++];
            if (!isOver())
                continue;
            _waits.RemoveAt(--i);
            done.SetResult();
        }
    }

    public void Applied(SimulatedCommand command) => _results[command.Id] = server.State.Product.Result;

    /// <summary>Completes in a later millisecond, and never after a crash.</summary>
    public Task UntilAsync(Func<bool> isOver)
    {
        Assert.True(_thread == Environment.CurrentManagedThreadId, "the product has left the thread of the simulation, so the seed does not determine the run");
        _waits.Add((isOver, new TaskCompletionSource()));
        return _waits[^1].Done.Task;
    }

    public async ValueTask<StateRoot> ReadAsync(CancellationToken cancellation)
    {
        if (sabotage == WanSabotage.StalePrimary && datacenter.IsPrimary)
            return Root;
        for (long endMs = datacenter.NowMs + HoldMs; datacenter.NowMs < endMs;)
        {
            Task<long>? asked = server.Reads.IndexAsync(ReadConsistency.Default, server.ClockOf(datacenter.NowMs));
            await UntilAsync(() => asked is not { IsCompleted: false } || datacenter.NowMs >= endMs);
            if (asked is null || !SimulatedReads.TryResult(asked, out long index))
                continue;
            await UntilAsync(() => server.Applied >= index || datacenter.NowMs >= endMs);
            if (server.Applied >= index)
                return Root;
        }

        throw new NoLeaderException();
    }

    public Task<CommandResult> WriteAsync(CommandBuffer command, CancellationToken cancellation)
    {
        using (command)
        {
            cancellation.ThrowIfCancellationRequested();
            var reader = new FieldReader(command.Span);
            if (sabotage == WanSabotage.DeletedForItsName && reader.Byte() == (byte)SetPolicy.Kind && SetPolicy.Read(ref reader).Policy is var policy && policy.Name == policy.Id)
                return WriteAsync(new DeletePolicy(policy.Id).Encode(), cancellation);
            return WriteAsync(datacenter.NewCommand(command));
        }
    }

    public async Task<CommandResult> WriteAsync(SimulatedCommand command)
    {
        if (server.ReadyTerm is not { } term || !IsAlive)
            throw new NotLeaderException();
        datacenter.Cluster.Propose(server, command);
        // A leader that hands over drops proposals.
        long endMs = datacenter.NowMs + (2 * HoldMs);
        await UntilAsync(() => _results.ContainsKey(command.Id) || server.ReadyTerm != term || datacenter.NowMs >= endMs);
        if (_results.TryGetValue(command.Id, out CommandResult result))
            return result;
        if (sabotage != WanSabotage.DeposedLeaderCopies || datacenter.IsPrimary)
            throw new LeadershipLostException();
        endMs = datacenter.NowMs + HoldMs;
        await UntilAsync(() => datacenter.NowMs >= endMs && datacenter.Leader is not null);
        return await datacenter.Leader!.WriteAsync(command);
    }

    /// <summary>The limit of minutes is longer than a run: copies must not depend on it.</summary>
    public Task WaitAsync(ReplicatedTable table, long index, TimeSpan limit, CancellationToken cancellation) => UntilAsync(() => table.IndexOf(Root) != index);
}
