using Praetor.Core.Move;
using Praetor.Core.State.Move;

namespace Praetor.Tests.Simulation.Move;

/// <summary>A host in front of its Consul. It stores a revision, carries it out and confirms it, each in another tick.</summary>
internal sealed class ModelHost(MoveScenario world, ModelDatacenter datacenter, int number)
{
    private MoveState? _stored;
    private long _storedMs;
    private long _connectedMs;
    private long _doneMs;
    private long _done;
    private long _heldSinceMs;
    private bool _isUp = true;

    public int Number => number;

    public string Id { get; } = $"{datacenter.Name}-{number}";

    /// <summary>Null at a client, whose Consul has no part in the protocol.</summary>
    public ModelConsul? Consul { get; set; }

    public HostDuty Duty { get; private set; }

    public long StartedMs { get; private set; }

    public long LongestHoldMs { get; private set; }

    public long DownUntilMs { get; set; }

    public long ConsulDownUntilMs { get; set; }

    public long ConsulCutUntilMs { get; set; }

    public long CutUntilMs { get; set; }

    /// <summary>True if its check takes some seconds, and finds a difference.</summary>
    public bool Objects { get; set; }

    public bool IsUp => world.NowMs >= DownUntilMs;

    /// <summary>Hosts that are cut off reach each other. Consul's ports and Praetor's fail apart.</summary>
    public bool IsConsulCut => world.NowMs < ConsulCutUntilMs;

    public bool Reaches(ModelHost other) => IsUp && other.IsUp && (world.NowMs < CutUntilMs) == (world.NowMs < other.CutUntilMs);

    public void Tick()
    {
        if (IsUp != _isUp)
        {
            (_isUp, _done, _storedMs, StartedMs, Duty) = (IsUp, 0, world.NowMs, world.NowMs, default);
            _connectedMs = world.NowMs + world.Random.Next(2_000);
            if (world.Sabotage == MoveSabotage.FenceNotStored && _stored is { IsCopy: true })
                _stored = null;
        }

        if (!IsUp)
        {
            Consul?.Run(false);
            return;
        }

        foreach (ModelLeader leader in datacenter.Leaders)
        {
            if (world.NowMs >= _connectedMs && Reaches(leader.Host) && !world.OneIn(4))
                Report(leader);
        }

        if (world.NowMs >= _doneMs)
            CarryOut();
        Consul?.Tick();
    }

    private void Report(ModelLeader leader)
    {
        if (!leader.Hear(this, _done) || leader.Move.Revision <= _stored?.Revision || !leader.Serve())
            return;
        (_stored, _storedMs) = (leader.Move, world.NowMs);
        _doneMs = world.NowMs + 1 + (Consul is not null && _stored.Phase == MovePhase.Saving ? world.Random.Next(1_000) : 0)
            + (Objects && _stored.Phase == MovePhase.Saving ? 5_000 : 0);
    }

    private void CarryOut()
    {
        long silentMs = world.NowMs - _storedMs;
        HostDuty duty = HostDuty.Of(_stored, Id, silentMs);
        if (world.Sabotage == MoveSabotage.FenceTimesOut && !duty.IsSwitched && silentMs > 2_000)
            duty = duty with { RunsConsul = true };
        if (duty.Holds && duty.RunsConsul && silentMs > HostDuty.HoldLimitMs)
            throw new InvalidOperationException($"endless hold: {Id} has heard nothing for {silentMs} ms");
        if (Duty.Holds)
            LongestHoldMs = Math.Max(LongestHoldMs, world.NowMs - _heldSinceMs);
        else
            _heldSinceMs = world.NowMs;
        (Duty, _done) = (duty, _stored?.Revision ?? 0);
        Consul?.Run(duty.RunsConsul && world.NowMs >= ConsulDownUntilMs);
    }
}
