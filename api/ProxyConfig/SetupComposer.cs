using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.ProxyConfig;

/// <summary>Makes the setup of a proxy from its plan and all that the plan refers to. It never waits: getting an input subscribes to it.</summary>
internal sealed class SetupComposer(ProxySource source, SubscriptionGroup inputs, ProxyFence fence)
{
    private readonly RemoteEndpoints _endpoints = new(inputs);
    private readonly NamedCertificates _certificates = new(source, inputs, fence);
    private (IReadOnlyList<PlanListener>? Planned, NodeFacts? Facts, IReadOnlyList<PlanListener> All) _exposed = (null, null, []);
    private (IReadOnlyList<PlanListener>? Planned, IReadOnlyList<PlanListener> All) _closed = (null, []);

    /// <summary>Returns what only the proxy's agent knows; null until it has answered.</summary>
    public NodeFacts? Facts() => inputs.Get("agent", source.Agent?.Facts?.Invoke() ?? NodeFacts.TopicOf(source.Id))
        .Match(unknown: null, current: static facts => facts, stale: static facts => facts, refused: null);

    /// <summary>Returns the setup; null while an input is missing that it cannot do without.</summary>
    /// <param name="plan">Null while there is none.</param>
    /// <param name="inUse">Only its certificates and its far clusters count. Optional.</param>
    /// <param name="isOverdue">True if the plan may have a deny that can wait no longer. It then goes without missing inputs.</param>
    /// <param name="isCurrent">False while the source of the plan fails.</param>
    public ProxySetup? Complete(ProxyPlan? plan, ProxySetup? inUse, bool isOverdue = false, bool isCurrent = true)
    {
        TrustedRoots? roots = inputs.Get("roots", TrustedRoots.Topic)
            .Match(unknown: null, current: static all => all, stale: static all => all, refused: null);
        if (plan is null || roots?.TrustDomain != plan.TrustDomain)
            return null;
        if (source.DeniesByDefault)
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
            Clusters = _endpoints.Complete(plan, inUse?.Plan ?? source.Predecessor, isCurrent),
        };
        SortedList<string, ProxyCertificate> certificates = _certificates.Of(complete, roots, hosts, inUse, out bool isPending);
        // An open port passes the proxy's check, so it must not open before it can take calls.
        bool isEarly = (inputs.IsWaiting && !isOverdue) || (isPending && inUse is null);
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
