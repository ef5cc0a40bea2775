using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>A port of a Service or an EndpointSlice.</summary>
internal sealed record KubePort(string Name, int Port, int NodePort)
{
    /// <summary>The number or name of the pods' port to which that of a Service leads.</summary>
    public string Target { get; init; } = "";

    /// <summary>False for UDP and SCTP, which pass no sidecar.</summary>
    public bool IsTcp { get; private init; } = true;

    public static KubePort[] ListIn(JsonElement owner) => [.. owner.Field("ports").Elements()
        .Select(static port => new KubePort(port.Text("name"), (int)port.Number("port"), (int)port.Number("nodePort"))
        {
            Target = port.Text("targetPort"),
            IsTcp = port.Text("protocol") is "TCP" or "",
        })];
}

/// <summary>What the sync needs of a Service.</summary>
/// <param name="Namespace">Its namespace.</param>
/// <param name="Name">Its name.</param>
/// <param name="Type">ClusterIP, NodePort, LoadBalancer or ExternalName.</param>
/// <param name="Ports">Its ports.</param>
/// <param name="ExternalIps">spec.externalIPs.</param>
/// <param name="Ingress">The addresses or host names of its load balancer.</param>
/// <param name="Annotations">See <see cref="Kubernetes.Annotations.In"/>.</param>
internal sealed record KubeService(
    string Namespace, string Name, string Type, KubePort[] Ports, string[] ExternalIps, string[] Ingress,
    SortedList<string, string> Annotations)
{
    public string Key => $"{Namespace}/{Name}";

    /// <summary>Empty if it is headless.</summary>
    public string ClusterIp => ClusterIps.FirstOrDefault("");

    /// <summary>One for each of its families.</summary>
    public string[] ClusterIps { get; private init; } = [];

    /// <summary>The addresses of its load balancer that kube-proxy serves by itself.</summary>
    public string[] VirtualIngress { get; private init; } = [];

    /// <summary>True with sessionAffinity.</summary>
    public bool IsSticky { get; private init; }

    /// <summary>True if its cluster IP leads only to pods on the caller's node.</summary>
    public bool IsNodeLocal { get; private init; }

    /// <summary>True if it prefers near pods, or also leads to those that are not ready.</summary>
    public bool HasPreference { get; private init; }

    private Dictionary<string, string> Selector { get; init; } = [];

    public bool Selects(KubePod pod) => pod.Namespace == Namespace && Selector.Count > 0
        && Selector.All(label => pod.Labels.GetValueOrDefault(label.Key) == label.Value);

    public static KubeService Read(JsonElement item)
    {
        (JsonElement metadata, JsonElement spec) = (item.Field("metadata"), item.Field("spec"));
        JsonElement[] balancers = [.. item.Field("status").Field("loadBalancer").Field("ingress").Elements()];
        return new(metadata.Text("namespace"), metadata.Text("name"), spec.Text("type"), KubePort.ListIn(spec),
            [.. spec.Field("externalIPs").Elements().Select(JsonFields.AsText)],
            [.. balancers.Select(static each => each.Text("ip") is [_, ..] ip ? ip : each.Text("hostname"))],
            Kubernetes.Annotations.In(metadata))
        {
            ClusterIps = [.. spec.Field("clusterIPs").Elements().Select(JsonFields.AsText).Prepend(spec.Text("clusterIP"))
                .Where(static address => address is not ("" or "None")).Distinct()],
            VirtualIngress = [.. balancers.Where(static each => each.Text("ipMode") != "Proxy").Select(static each => each.Text("ip"))],
            IsSticky = spec.Text("sessionAffinity") == "ClientIP",
            IsNodeLocal = spec.Text("internalTrafficPolicy") == "Local",
            HasPreference = spec.Text("trafficDistribution").Length > 0 || spec.IsSet("publishNotReadyAddresses")
                || metadata.Field("annotations").Members().Any(AsksForHints),
            Selector = KubePod.LabelsIn(spec.Field("selector")),
        };
    }

    private static bool AsksForHints(JsonMember annotation) =>
        annotation.Name is "service.kubernetes.io/topology-mode" or "service.kubernetes.io/topology-aware-hints"
        && annotation.Value.AsText() is "auto" or "Auto";
}

/// <summary>An endpoint of a slice, usually a pod. Unknown fields are empty.</summary>
internal sealed record KubeEndpoint(string Address, bool IsReady, string Node, string Zone, string Kind, string Name)
{
    /// <summary>The UID of its pod, or else its address. A slice may have a new pod's address before the list of pods does.</summary>
    public string Reference { get; private init; } = "";

    public bool IsServing { get; private init; }

    public bool IsTerminating { get; private init; }

    /// <summary>By the API's rules, only the first address of an endpoint counts, and one without a condition is ready.</summary>
    public static KubeEndpoint Read(JsonElement item)
    {
        JsonElement conditions = item.Field("conditions");
        JsonElement target = item.Field("targetRef");
        string address = item.Field("addresses").Elements().FirstOrDefault().AsText();
        bool isReady = conditions.Text("ready") != "false";
        return new(address, isReady, item.Text("nodeName"), item.Text("zone"), target.Text("kind"), target.Text("name"))
        {
            Reference = target.Text("kind") == "Pod" && target.Text("uid") is [_, ..] uid ? uid : address,
            IsServing = conditions.Text("serving") != "false",
            IsTerminating = conditions.IsSet("terminating"),
        };
    }
}

/// <summary>What the sync needs of an EndpointSlice.</summary>
/// <param name="Service">The <see cref="KubeService.Key"/> of its Service.</param>
/// <param name="Name">Its own name.</param>
/// <param name="Ports">The ports of all its endpoints.</param>
/// <param name="Endpoints">Its endpoints.</param>
internal sealed record KubeSlice(string Service, string Name, KubePort[] Ports, KubeEndpoint[] Endpoints)
{
    public static KubeSlice Read(JsonElement item)
    {
        JsonElement metadata = item.Field("metadata");
        return new($"{metadata.Text("namespace")}/{metadata.Field("labels").Text("kubernetes.io/service-name")}",
            $"{metadata.Text("namespace")}/{metadata.Text("name")}", KubePort.ListIn(item),
            [.. item.Field("endpoints").Elements().Select(KubeEndpoint.Read)]);
    }
}

/// <summary>The first address of each kind that a Node has; empty if it has none.</summary>
internal sealed record KubeNode(string Name, string External, string Internal)
{
    public static KubeNode Read(JsonElement item)
    {
        string Of(string type) =>
            item.Field("status").Field("addresses").Elements().FirstOrDefault(each => each.Text("type") == type).Text("address");
        return new(item.Field("metadata").Text("name"), Of("ExternalIP"), Of("InternalIP"));
    }
}
