using Praetor.Core.Move;

namespace Praetor.Tests.Simulation.Move;

/// <summary>
/// Two holders of locks at a client, during a hold. One relies on its last renewal for a TTL. The other relies on its blocking read: any
/// write may have ended its session, and a lock-delay later the lock is free.
/// </summary>
internal sealed class ModelHolders(MoveScenario world, ModelDatacenter datacenter)
{
    /// <summary>Safety does not depend on the length, and a short one ends within a run.</summary>
    private const long TtlMs = 500;

    private const long LockDelayMs = 15_000;

    private long _reliesUntilMs;
    private long _checkedMs;
    private long _heardMs;
    private long _currentMs;
    private ModelEntry? _seen;

    public void Tick()
    {
        ModelHost host = datacenter.Hosts[^1];
        ModelLeader? leader = host.Duty.Holds ? datacenter.Leaders.Find(each => host.Reaches(each.Host) && each.Move.IsSwitching) : null;
        ModelConsul? survivor = leader?.Survivor();
        _heardMs = leader is null ? _heardMs : world.NowMs;
        if (survivor is not null && !survivor.Applied.Contains(datacenter.Clients.Acknowledged))
            throw new InvalidOperationException($"two holders: {host.Id} has read a lock as it was before an acknowledged write");
        Renew(survivor);
        Watch(host, survivor);
    }

    private void Renew(ModelConsul? survivor)
    {
        if (survivor is not null)
        {
            world.Count(survivor.IsLeader ? "the survivor renews" : "the survivor confirms a session");
            _reliesUntilMs = world.NowMs + TtlMs;
            if (survivor.IsLeader && world.Sabotage != MoveSabotage.RenewsWithoutTimer)
                survivor.RenewedMs = world.NowMs;
        }

        if (world.NowMs < _reliesUntilMs && Array.Exists(datacenter.Servers,
            server => server.Consul is { IsLeader: true } consul && world.NowMs >= consul.RenewedMs + TtlMs && consul.Read()))
            throw new InvalidOperationException($"two holders: {datacenter.Name} ends a session that was renewed in the hold");
    }

    private void Watch(ModelHost host, ModelConsul? survivor)
    {
        if (!host.Duty.Holds)
            (_seen, _checkedMs) = (datacenter.Clients.Acknowledged, world.NowMs);
        else if (survivor is not null && world.NowMs - _checkedMs >= HostDuty.RecheckMs)
            (_seen, _checkedMs) = (survivor.Applied, world.NowMs);
        else if (HostDuty.PatienceMs(watchesLock: true, world.NowMs - _checkedMs, world.NowMs - _heardMs) <= 0
            && world.Sabotage != MoveSabotage.WatchOutlastsContact)
        {
            world.Count("a holder gives up");
            _seen = null;
        }

        if (_seen?.Contains(datacenter.Clients.Acknowledged) != false)
            _currentMs = world.NowMs;
        else if (world.NowMs - _currentMs >= LockDelayMs)
            throw new InvalidOperationException($"two holders: {host.Id} has watched its lock without news for a whole lock-delay");
    }
}
