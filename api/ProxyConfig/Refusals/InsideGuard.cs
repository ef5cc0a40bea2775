using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>The guard of a proxy inside the agent. Names cannot leak from there, so it gets the intentions that the agent reads.</summary>
/// <param name="source">Has an agent.</param>
/// <param name="time">Clock.</param>
/// <param name="changed">Called on any thread.</param>
internal sealed class InsideGuard(ProxySource source, TimeProvider time, Action changed) : IRefusalGuard
{
    private AccessWatch? _watch;

    /// <summary>The last intentions that were read during this refusal. They outlast an outage.</summary>
    private ProxyAccess? _access;

    /// <summary>Equal listeners stay the same objects, so that an idle round changes nothing.</summary>
    private (ProxyAccess? Access, IReadOnlyList<PlanListener>? Given, IReadOnlyList<PlanListener> Used) _applied = (null, null, []);

    public ProxyRefusal Refusal { get; } = new();

    public bool IsRegistered => false;

    public ProxySetup Step(SupplyAnswer answer, ProxySetup given)
    {
        // The agent runs only registered proxies. So one that the servers do not find is hidden from its token, or not yet restored.
        Refusal.Hear(answer == SupplyAnswer.Deregistered ? SupplyAnswer.Refused : answer, time.GetUtcNow());
        if (!Refusal.IsRefused)
        {
            Stop();
            return given;
        }

        if (AccessSubject.Of(given.Plan.Kind, given.Plan.Service) is not { } subject)
        {
            Refusal.Protect(Protection.Callees);
            return given;
        }

        FeedingAgent agent = source.Agent!;
        _watch ??= new AccessWatch(agent.Subscriptions, agent.OwnToken, subject, changed) { DeniesByDefault = source.DeniesByDefault };
        ProxyAccess? read = _watch.Read(out bool isPending);
        _access = read ?? _access;
        Refusal.Protect(isPending || read?.Covers(given.Plan) == true ? Protection.Followed : Protection.None);
        if (_access is null)
            return given;
        if (_applied.Access != _access || !given.Plan.Listeners.SequenceEqual(_applied.Given!))
            _applied = (_access, given.Plan.Listeners, _access.AppliedTo(given.Plan).Listeners);
        return given with { Plan = given.Plan with { Listeners = _applied.Used } };
    }

    public void Dispose() => Stop();

    private void Stop()
    {
        _watch?.Dispose();
        _watch = null;
        _access = null;
        _applied = (null, null, []);
    }
}
