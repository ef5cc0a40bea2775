using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// Composes the snapshot of one proxy, built-in or Envoy, from its config and the inputs that this names. It never waits: getting an input
/// subscribes to it. For one caller at a time.
/// </summary>
internal sealed class SnapshotComposer : IDisposable
{
    private readonly ProxySource _source;
    private readonly SubscriptionGroup _inputs;
    private readonly RemoteEndpoints _endpoints;
    private readonly NamedCertificates _certificates;
    private (IReadOnlyList<PlanListener>? Planned, NodeFacts? Facts, IReadOnlyList<PlanListener> All) _exposed = (null, null, []);
    private (IReadOnlyList<PlanListener>? Planned, IReadOnlyList<PlanListener> All) _closed = (null, []);

    /// <summary>Subscribes to the config. Both callbacks are called on any thread. The fence limits the proxy's files.</summary>
    public SnapshotComposer(ProxySource source, ProxyFence fence, SubscriptionHub hub, Action configChanged, Action inputChanged)
    {
        _source = source;
        _inputs = new SubscriptionGroup(hub, source.Token, inputChanged, source.Permissions);
        _endpoints = new RemoteEndpoints(_inputs);
        _certificates = new NamedCertificates(source, _inputs, fence);
        Config = new ConfigSubscription(source, hub, configChanged);
    }

    public ConfigSubscription Config { get; }

    /// <summary>True if an input beside the config has changed since the last snapshot.</summary>
    public bool HasChanged => _inputs.HasChanged;

    /// <summary>Why inputs beside the config are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => _inputs.Failures;

    /// <summary>Returns null while an input is missing. The caller tells <see cref="Config"/> when the proxy has the snapshot.</summary>
    /// <param name="offer">The newest result of <see cref="ConfigSubscription.Offer"/>.</param>
    /// <param name="inUse">The snapshot that the proxy has. Only its certificates and its remote clusters count. Optional.</param>
    /// <param name="otherwise">The config to go on with if none is offered, so that certificates are still renewed. Optional.</param>
    /// <param name="presence">Gets a step with the news whether the proxy is still registered. Optional.</param>
    /// <param name="isRegistered">True if it is known to be, whatever its token sees.</param>
    public ProxySetup? Compose(ShownOffer offer, ProxySetup? inUse, ProxyPlan? otherwise = null,
        ProxyPresence? presence = null, bool isRegistered = false)
    {
        _inputs.BeginRound();
        presence?.Step(isRegistered ? true : IsRegistered(offer, presence.State), _inputs.Alarm.NowMs);
        _inputs.WakeAt(presence?.WakeAtMs);
        ProxySetup? snapshot = Complete(offer.Plan ?? otherwise, inUse, Config.IsOverdue, isCurrent: offer.Failure is null);
        if (snapshot is null && offer.Plan is { } plan)
            Config.Tell(new PlanEvent.Postponed(plan));
        _inputs.EndRound();
        return snapshot;
    }

    public void Dispose()
    {
        Config.Dispose();
        _inputs.Dispose();
    }

    /// <summary>Returns what only the proxy's agent knows; null until that has arrived.</summary>
    private NodeFacts? Facts() => _inputs.Get("agent", _source.Agent?.Facts?.Invoke() ?? NodeFacts.TopicOf(_source.Id))
        .Match(unknown: null, current: static facts => facts, stale: static facts => facts, refused: null);

    /// <summary>Tells whether the proxy is registered. If the catalog lacks it, its agent decides, which outlasts a restore.</summary>
    private bool? IsRegistered(ShownOffer offer, Presence before)
    {
        if (offer is { Plan: not null, Failure: null })
            return true;
        bool isInDoubt = offer.Failure?.Rejection == Rejection.NotFound || before != Presence.Registered;
        return isInDoubt && Facts() is { } facts ? !facts.IsUnregistered : null;
    }

    /// <summary>An overdue config may have a deny that can wait no longer, and goes without the inputs that are missing.</summary>
    private ProxySetup? Complete(ProxyPlan? plan, ProxySetup? inUse, bool isOverdue, bool isCurrent)
    {
        TrustedRoots? roots = _inputs.Get("roots", TrustedRoots.Topic)
            .Match(unknown: null, current: static all => all, stale: static all => all, refused: null);
        if (plan is null || roots?.TrustDomain != plan.TrustDomain)
            return null;
        if (_source.DeniesByDefault)
            plan = Close(plan);
        IReadOnlyList<string> hosts = [];
        bool namesHosts = NodeFacts.NamesHosts(plan);
        if (plan.ExposesChecks || namesHosts)
        {
            // A deny does not wait for the listeners of exposed checks.
            if (Facts() is { } facts)
                (plan, hosts) = namesHosts ? (plan, facts.HostsOf(plan)) : (Expose(plan, facts), hosts);
            else if (namesHosts || !isOverdue)
                return null;
        }

        ProxyPlan complete = plan with
        {
            // A proxy that only calls others has no public port.
            Listeners = [.. plan.Listeners.Where(static listener => listener.Port > 0 || listener.SocketPath.Length > 0)],
            Clusters = _endpoints.Complete(plan, inUse?.Plan ?? _source.Predecessor, isCurrent),
        };
        SortedList<string, ProxyCertificate> certificates = _certificates.Of(complete, roots, hosts, inUse, out bool isPending);
        // An open port passes the proxy's check, so it must not open before it can take calls.
        bool isEarly = (_inputs.IsWaiting && !isOverdue) || (isPending && inUse is null);
        return isEarly ? null : new ProxySetup(complete, roots.Pems, certificates);
    }

    /// <summary>Equal listeners stay the same objects, so that a changed instance is seen as only that.</summary>
    private ProxyPlan Expose(ProxyPlan plan, NodeFacts facts)
    {
        ProxyPlan exposed = facts.Expose(plan);
        if (!ReferenceEquals(_exposed.Planned, plan.Listeners) || !ReferenceEquals(_exposed.Facts, facts))
            _exposed = (plan.Listeners, facts, exposed.Listeners);
        return exposed with { Listeners = _exposed.All };
    }

    private ProxyPlan Close(ProxyPlan plan)
    {
        static PlanEntrance Closed(PlanEntrance entrance) =>
            entrance.Access is { AllowsByDefault: true } open ? entrance with { Access = open with { AllowsByDefault = false } } : entrance;

        static PlanListener ClosedListener(PlanListener listener) => listener with { Entrances = [.. listener.Entrances.Select(Closed)] };

        if (!ReferenceEquals(_closed.Planned, plan.Listeners))
            _closed = (plan.Listeners, [.. plan.Listeners.Select(ClosedListener)]);
        return plan with { Listeners = _closed.All };
    }
}
