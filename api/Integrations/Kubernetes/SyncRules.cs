namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Which address of a node the instances of a NodePort Service get.</summary>
public enum NodePortAddress
{
    /// <summary>The external one, or else the internal one.</summary>
    ExternalFirst,

    /// <summary>The external one. Pods on other nodes are left out.</summary>
    ExternalOnly,

    /// <summary>The internal one.</summary>
    InternalOnly,
}

/// <summary>The settings of the catalog sync (kubernetes 3.1).</summary>
public sealed record SyncRules
{
    /// <summary>The node of the catalog that has all instances.</summary>
    public string NodeName { get; init; } = "k8s-sync";

    /// <summary>Tells apart writers of one Kubernetes cluster that do not stand in for each other.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Adopts the node if HashiCorp's sync has made it.</summary>
    public bool TakesOver { get; init; }

    /// <summary>Whether a Service without the annotation is synced.</summary>
    public bool IsDefault { get; init; } = true;

    /// <summary>Begins each name.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Each name ends with its namespace.</summary>
    public bool AddsNamespace { get; init; } = true;

    /// <summary>The first tag of each instance.</summary>
    public string Tag { get; init; } = "k8s";

    /// <summary>The namespaces that are synced; * for all.</summary>
    public IReadOnlyList<string> Allowed { get; init; } = ["*"];

    /// <summary>Those that are not, even if they are allowed.</summary>
    public IReadOnlyList<string> Denied { get; init; } = ["kube-system", "kube-public"];

    /// <summary>Services of the type ClusterIP are synced.</summary>
    public bool HasClusterIps { get; init; } = true;

    /// <summary>A LoadBalancer Service gets the addresses of its pods, and not those of the load balancer.</summary>
    public bool HasLoadBalancerEndpoints { get; init; }

    /// <summary>The address of NodePort Services.</summary>
    public NodePortAddress NodePorts { get; init; }

    /// <summary>Pods with a sidecar get their entries in the mesh.</summary>
    public bool HasMesh { get; init; }

    /// <summary>The writers are the servers, so their node stays theirs in whichever cluster they run.</summary>
    internal bool IsInServers { get; init; }

    /// <summary>No other sync has this owner, so another node with it is a former one. Hand-made settings may share an owner.</summary>
    internal bool HasOneNode { get; init; }

    /// <summary>True if a namespace is synced.</summary>
    internal bool Covers(string @namespace) => !Denied.Contains(@namespace) && Allowed.Any(each => each == "*" || each == @namespace);
}
