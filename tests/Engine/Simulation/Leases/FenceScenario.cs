using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;

namespace Praetor.Tests.Simulation.Leases;

/// <summary>
/// Holders that go on writing while their lock is released, lost or deleted. A write must be applied exactly if the lock has had no other holder, and no time
/// without one, since its fence was taken.
/// </summary>
internal sealed class FenceScenario(int seed, LeaseSabotage sabotage) : Scenario(seed)
{
    private static readonly byte[] s_lock = [.. "lock"u8];

    private readonly List<(Fence Fence, int Tenure)> _fences = [];
    private string? _holder;
    private int _tenure;

    protected override void Lead(SimulatedServer server, bool hasClients)
    {
        if (!hasClients || Random.Next(12) != 0)
            return;
        string session = $"00000000-0000-0000-0000-00000000000{Random.Next(2)}";
        if (_fences.Count > 0 && Random.Next(2) == 0)
        {
            Write(server, _fences[^Math.Min(_fences.Count, Random.Next(1, 3))]);
            return;
        }

        Propose(server, Random.Next(8) switch
        {
            _ when server.State.Product.Root.Sessions.Find(session) is null => new CreateSession(new SessionRecord { Id = session, Node = ProductState.Node, LockDelayNs = 0 }).Encode(),
            0 => new DestroySession(session).Encode(),
            1 => new DeleteKey(s_lock, casIndex: null).Encode(),
            2 => new ReleaseKey(new LockFields(s_lock, 0, session)).Encode(),
            3 => new ReapTombstones(long.MaxValue).Encode(),
            _ => new AcquireKey(new LockFields(s_lock, 0, session)).Encode(),
        });
    }

    protected override void Observe(StateRoot root)
    {
        Fence? fence = FenceIn(root);
        if (fence?.Session == _holder)
            return;
        _holder = fence?.Session;
        _tenure++;
        if (fence is not null)
            _fences.Add((fence, _tenure));
    }

    private static Fence? FenceIn(StateRoot root) =>
        root.Kv.TryGet(s_lock, out KvEntry? entry) && entry.Session is { } holder ? new Fence(s_lock, entry.LockIndex, entry.CreateIndex, holder) : null;

    private void Write(SimulatedServer server, (Fence Fence, int Tenure) taken)
    {
        var write = new SetKey(sabotage == LeaseSabotage.None && Random.Next(4) == 0 ? s_lock : "data"u8, (ulong)NowMs, null);
        bool isChecked = sabotage == LeaseSabotage.FenceCheckedOnArrival && FenceIn(server.State.Product.Root) == taken.Fence;
        CommandBuffer command = isChecked ? new CommandBuffer() : new FencedWrite(sabotage == LeaseSabotage.OnlyLockIndexCompared ? taken.Fence with { Session = "" } : taken.Fence).Encode();
        command.Append(write);
        Propose(server, command, result =>
        {
            if (result.IsApplied && taken.Tenure != _tenure)
                throw new InvalidOperationException($"former holder: a write of tenure {taken.Tenure} is applied in tenure {_tenure}");
            if (!result.IsApplied && taken.Tenure == _tenure && sabotage == LeaseSabotage.None)
                throw new InvalidOperationException($"holder refused: {result.Refusal}");
            Events += result.IsApplied ? 0 : 1;
        });
    }
}
