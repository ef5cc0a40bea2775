using System.Collections.Immutable;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

internal enum Sidecar
{
    None,
    Transparent,

    /// <summary>Not transparent.</summary>
    Direct,
}

/// <summary>The addresses on which a program listens.</summary>
internal enum Binding
{
    All,
    Pod,
    Loopback,
}

internal enum Probe
{
    None,
    Exec,
    Tcp,
    Http,

    /// <summary>HTTP, at a path that redirects to the one with the answer.</summary>
    Redirect,
    Grpc,
}

/// <summary>What an intention says.</summary>
internal enum Grant
{
    Allow,
    Deny,

    /// <summary>Permissions that allow every path but <see cref="Call.GuardedPath"/>.</summary>
    ByPath,
}

/// <summary>A port at which a pod listens. Its container declares it only if it has a name.</summary>
internal sealed record PodPort(int Number, string Name, Binding Binding)
{
    public bool IsUdp { get; init; }

    /// <summary>True if it belongs to a native sidecar: an init container that keeps running.</summary>
    public bool IsOfInitContainer { get; init; }

    public int HostPort { get; init; }
}

internal sealed record Pod(string Namespace, string Name, string Account)
{
    public string Key => $"{Namespace}/{Name}";

    /// <summary>Tells it from earlier pods of its name.</summary>
    public string Uid { get; init; } = "";

    /// <summary>Its name in the mesh.</summary>
    public string Identity => $"{Account}--{Namespace}";

    public ImmutableSortedDictionary<string, string> Labels { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    public string Node { get; init; } = "";

    /// <summary>Empty while it is pending.</summary>
    public string Address { get; init; } = "";

    public Sidecar Sidecar { get; init; }

    public PodPort[] Ports { get; init; } = [];

    /// <summary>The annotation connect-service-port; 0 for none.</summary>
    public int AskedPort { get; init; }

    public int[] ExcludedInbound { get; init; } = [];

    public int[] ExcludedOutbound { get; init; } = [];

    public Probe Probe { get; init; }

    /// <summary>True if its probe passes.</summary>
    public bool IsReady { get; init; }

    public bool IsTerminating { get; init; }

    /// <summary>Null if no program takes TCP connections at this port.</summary>
    public Binding? BindingOf(int port) => Array.Find(Ports, each => each.Number == port && !each.IsUdp)?.Binding;

    /// <summary>True if connections from other pods to this port are led to its sidecar.</summary>
    public bool Guards(int port) => Sidecar == Sidecar.Transparent && !ExcludedInbound.Contains(port);

    /// <summary>True if its own connections to this port are led to its sidecar.</summary>
    public bool Redirects(int port) => Sidecar == Sidecar.Transparent && !ExcludedOutbound.Contains(port);
}

/// <summary>A port of a Service. Its target is a number or a name.</summary>
internal sealed record FrontPort(string Name, int Number, string Target, bool IsUdp, int NodePort);

/// <summary>An endpoint of a slice. It has a pod only if the controller has written it.</summary>
internal sealed record SliceEndpoint(string Address, string Node, bool IsReady, bool IsServing, bool IsTerminating, Pod? Pod);

/// <summary>An EndpointSlice. Its ports have the names of the Service's, and the numbers of the pods'.</summary>
internal sealed record Slice(string Name, FrontPort[] Ports, SliceEndpoint[] Endpoints);

/// <summary>A Service.</summary>
internal sealed record Front(string Namespace, string Name, string Type)
{
    public string Key => $"{Namespace}/{Name}";

    /// <summary>Empty if it is headless.</summary>
    public string ClusterIp { get; init; } = "";

    public ImmutableSortedDictionary<string, string> Selector { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The slice that its owner has written, if it has no selector.</summary>
    public Slice? OwnSlice { get; init; }

    public FrontPort[] Ports { get; init; } = [];

    public string ExternalIp { get; init; } = "";

    public string BalancerIp { get; init; } = "";

    public bool HasAffinity { get; init; }

    public bool IsInternallyLocal { get; init; }

    public bool IsExternallyLocal { get; init; }

    /// <summary>True for the trafficDistribution PreferSameNode.</summary>
    public bool PrefersSameNode { get; init; }

    public bool PublishesUnready { get; init; }

    public bool Selects(Pod pod) => pod.Namespace == Namespace && Selector.Count > 0 && Selector.All(pod.Labels.Contains);
}

/// <summary>The config entries of one name in the mesh. A source of an intention is such a name, or *.</summary>
internal sealed record Account(string Identity, bool IsHttp, bool IsPermissive, ImmutableSortedDictionary<string, Grant> Sources)
{
    public Grant GrantOf(Pod caller) => Sources.GetValueOrDefault(caller.Identity, Sources.GetValueOrDefault("*", Grant.Deny));
}

/// <summary>All that the owners of an application have written, and what has become of their pods. Immutable.</summary>
internal sealed record Application(ImmutableList<Pod> Pods, ImmutableList<Front> Fronts, ImmutableList<Account> Accounts)
{
    public static readonly string[] Namespaces = ["gen-a", "gen-b"];

    public static readonly string[] AccountNames = ["default", "web", "db"];

    /// <summary>The address of each node.</summary>
    public static readonly ImmutableSortedDictionary<string, string> Nodes =
        ImmutableSortedDictionary<string, string>.Empty.Add("node1", "10.200.0.11").Add("node2", "10.200.0.12");

    public IEnumerable<Pod> Running => Pods.Where(static pod => pod.Address.Length > 0);

    public Account AccountOf(Pod pod) => Accounts.Find(account => account.Identity == pod.Identity)!;
}

/// <summary>An address and a TCP port.</summary>
internal readonly record struct Dial(string Address, int Port)
{
    public override string ToString() => $"{Address}:{Port}";
}

/// <summary>A port of a pod.</summary>
internal readonly record struct Place(Pod Pod, int Port)
{
    public bool Equals(Place other) => Pod.Uid == other.Pod.Uid && Port == other.Port;

    public override int GetHashCode() => HashCode.Combine(Pod.Uid, Port);

    public override string ToString() => $"{Pod.Name}:{Port}";
}

/// <summary>One HTTP request on a new connection.</summary>
internal sealed record Call(Pod Caller, Dial Dial, string Path)
{
    public const string GuardedPath = "/admin";

    public override string ToString() => $"{Caller.Name} -> {Dial}{Path}";
}
