using Praetor.Api.Proxy.Observing;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>What a fault does to the calls that it concerns.</summary>
internal enum Harm
{
    None,

    /// <summary>Something is broken, but no call is known to fail.</summary>
    Risk,
    Partial,
    Outage,
}

/// <summary>One thing that is wrong at one proxy. Immutable.</summary>
/// <param name="Cause">See <see cref="TroubleCause"/>.</param>
/// <param name="Text">Follows the name of the proxy.</param>
/// <param name="Harm">At this proxy.</param>
internal sealed record ProxyFault(string Cause, string Text, Harm Harm)
{
    /// <summary>Set if it concerns only the calls that the proxy passes to this service. Only its readers may learn of it.</summary>
    public string Called { get; init; } = "";

    /// <summary>Set if it concerns only the calls through this listener of a sidecar.</summary>
    public string Listener { get; init; } = "";

    /// <summary>Set if it was seen in the calls to this cluster. Proxies without such calls say nothing about it.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>True if it concerns only the calls to a sidecar's own service.</summary>
    public bool IsInbound { get; init; }

    /// <summary>True if it closes listeners of a gateway. The harm then depends on where they lead.</summary>
    public bool Closes { get; init; }

    /// <summary>True if the proxy has no certificate of the mesh because of it.</summary>
    public bool LacksLeaf { get; init; }

    /// <summary>True if the text is from a plan, and may name any service that the proxy's token may read.</summary>
    public bool MayNameOthers { get; init; }

    /// <summary>Follows the text, also where that is hidden, and says since when the proxy is behind. Optional.</summary>
    public string Since { get; init; } = "";

    /// <summary>True for failed calls whose cause may lie further on.</summary>
    public bool IsSymptom => Cluster.Length > 0 && !IsInbound && Cause is not (TroubleCause.Protocol or TroubleCause.Intention);

    /// <summary>The fault of a proxy that reports a problem.</summary>
    /// <param name="problem">The problem.</param>
    /// <param name="report">Where it is from.</param>
    /// <param name="holds">True for the name of a certificate that the proxy has, and that is valid.</param>
    public static ProxyFault OfProblem(ProxyProblem problem, ProxyReport report, Func<string, bool> holds)
    {
        (string text, ProblemKind kind, string subject) = problem;
        string cause = problem.IsOfToken ? TroubleCause.Token
            : kind is ProblemKind.Certificate or ProblemKind.ClosedListener ? TroubleCause.Certificate : TroubleCause.Configuration;
        return kind switch
        {
            ProblemKind.Calls => new(cause, $"reports that {text}", Harm.Outage) { Called = subject },
            ProblemKind.ClosedListener => new(cause, $"reports that {text}", Harm.Risk) { Closes = true },
            ProblemKind.Bind => OfListener(subject, text, report),
            ProblemKind.Certificate when holds(subject) =>
                new(cause, $"cannot renew the certificate {text}", Harm.Risk) { Called = OfCertificate(subject, cause, "", report).Called },
            ProblemKind.Certificate => OfCertificate(subject, cause, $"cannot get the certificate {text}", report),
            ProblemKind.Protocol => new(TroubleCause.Protocol, $"reports a {text}", Harm.Risk),
            _ => new(cause, $"reports a problem: {text}", Harm.Risk) { Closes = kind == ProblemKind.Plan, MayNameOthers = true },
        };
    }

    /// <summary>The fault of a proxy that lacks a valid certificate.</summary>
    public static ProxyFault OfCertificate(string name, string cause, string text, ProxyReport report) =>
        name.Split('/', 2) is ["leaf", string service]
            ? new(cause, text, Harm.Outage) { Called = service == report.Service ? "" : service, LacksLeaf = true }
            : new(cause, text, Harm.Risk) { Closes = true };

    /// <summary>The fault of a proxy whose calls to a cluster fail now.</summary>
    public static ProxyFault OfCalls(ReportedUpstream upstream, string cause, string error, ProxyReport report)
    {
        bool isLocal = MeshPorts.IsApplication(upstream.Name);
        string calls = upstream.Harm == Harm.Outage ? "all calls"
            : upstream.ErrorPercent >= 100 ? "the only recent call"
            : $"{Math.Max(1, Math.Round(upstream.ErrorPercent))}% of the calls";
        string port = isLocal && upstream.Name is not (MeshPorts.LocalApp or PodRoutes.OwnPortsCluster)
            ? upstream.Name[MeshPorts.LocalPrefix.Length..]
            : MeshPorts.Split(upstream.Name).Port;
        string called = (port.Length > 0 ? $"the port {port} of " : "") + upstream.Name switch
        {
            PodRoutes.OwnPortsCluster => "the other ports of its pod",
            PodRoutes.PodsCluster => "pods that it may not call, or to Services of several accounts,",
            PlanCluster.Passthrough => "addresses outside the mesh",
            _ => isLocal ? "its service" : upstream.Service,
        };
        string text = $"sees {calls} to {called} fail: ";
        (cause, text) = cause switch
        {
            TroubleCause.LocalService => (cause, $"cannot connect to its service {report.Service}, which seems to be down: {error}"),
            TroubleCause.Protocol => (cause, $"{text}the protocol is set to {upstream.Protocol}, but another one is spoken: {error}"),
            TroubleCause.Instances when SubsetOf(upstream) is { } subset =>
                (cause, $"sees {calls} to the subset {subset} of {upstream.Service} fail: nothing healthy matches the subset's filter"),
            TroubleCause.Instances => (cause, $"{text}there is no healthy instance"),
            TroubleCause.Connection => (isLocal ? TroubleCause.LocalService : cause, $"{text}cannot connect to {error}"),
            TroubleCause.Tls => (cause, $"{text}the TLS handshake fails with {error}"),
            TroubleCause.RateLimit => (cause, text + error),
            "" => (TroubleCause.Errors, $"{text}they are answered with a status of 500 or more"),
            _ => (TroubleCause.Errors, text + error),
        };
        // A rate limit lets calls pass again within a second. One caller that dials a closed port of a pod is no outage of that.
        bool isPartial = cause == TroubleCause.RateLimit || upstream.Name is PodRoutes.OwnPortsCluster or PodRoutes.PodsCluster;
        return new(cause, text, isPartial ? Harm.Partial : upstream.Harm)
        {
            Called = isLocal ? "" : upstream.Service,
            Cluster = upstream.Name,
            IsInbound = isLocal,
        };
    }

    /// <summary>The fault of a proxy whose recent calls to a cluster were all refused.</summary>
    public static ProxyFault OfForbidden(ReportedUpstream upstream) =>
        new(TroubleCause.Intention, $"gets status 403 for all calls to {upstream.Service}, whose intention tests each request", Harm.Outage)
        {
            Called = upstream.Service,
            Cluster = upstream.Name,
        };

    /// <summary>The fault of a proxy that cannot open a listener.</summary>
    public static ProxyFault OfListener(string name, string text, ProxyReport report)
    {
        var fault = new ProxyFault(TroubleCause.Port, $"cannot open the {text}", Harm.Outage);
        string id = name.Split(':')[0];
        if (id == "envoy_prometheus_metrics_listener" || id.StartsWith("exposed_path_", StringComparison.Ordinal))
            return fault with { Harm = Harm.Risk };
        return report.Kind != ServiceKinds.ConnectProxy ? fault with { Harm = Harm.Risk, Closes = true }
            : id == "public_listener" ? fault with { IsInbound = true }
            : fault with { Listener = id, Called = id == "outbound_listener" ? "" : id.Split('?')[0] };
    }

    /// <summary>Returns the subset that a cluster of a datacenter is for; null if it is for the whole service.</summary>
    private static string? SubsetOf(ReportedUpstream upstream) =>
        MeshPorts.Split(upstream.Name).Target.Split('.') is [string subset, string service, "default", _] && service == upstream.Service
            ? subset
            : null;
}
