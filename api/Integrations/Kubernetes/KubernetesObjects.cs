using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>A port of a Service or an EndpointSlice.</summary>
internal sealed record KubePort(string Name, int Port, int NodePort)
{
    /// <summary>The number or name of the pods' port to which that of a Service leads.</summary>
    public string Target { get; init; } = "";

    public static KubePort[] ListIn(JsonElement owner) => [.. owner.Field("ports").Elements()
        .Select(static port => new KubePort(port.Text("name"), (int)port.Number("port"), (int)port.Number("nodePort"))
        {
            Target = port.Text("targetPort"),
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
    public string ClusterIp { get; private init; } = "";

    private Dictionary<string, string> Selector { get; init; } = [];

    public bool Selects(KubePod pod) => pod.Namespace == Namespace && Selector.Count > 0
        && Selector.All(label => pod.Labels.GetValueOrDefault(label.Key) == label.Value);

    public static KubeService Read(JsonElement item)
    {
        (JsonElement metadata, JsonElement spec) = (item.Field("metadata"), item.Field("spec"));
        return new(metadata.Text("namespace"), metadata.Text("name"), spec.Text("type"), KubePort.ListIn(spec),
            [.. spec.Field("externalIPs").Elements().Select(JsonFields.AsText)],
            [.. item.Field("status").Field("loadBalancer").Field("ingress").Elements()
                .Select(static each => each.Text("ip") is [_, ..] ip ? ip : each.Text("hostname"))],
            Kubernetes.Annotations.In(metadata))
        {
            ClusterIp = spec.Text("clusterIP") is not "None" and var address ? address : "",
            Selector = KubePod.LabelsIn(spec.Field("selector")),
        };
    }
}

/// <summary>What the sync needs of a pod with a sidecar.</summary>
internal sealed record KubePod
{
    /// <summary>The label of all pods with a sidecar, as a URL has it.</summary>
    public const string InjectedLabel = "consul.hashicorp.com%2Fconnect-inject-status";

    /// <summary>The init container that leads all connections through the sidecar.</summary>
    private const string Redirector = "praetor-redirect";

    public required string Namespace { get; init; }

    public required string Name { get; init; }

    public string Key => $"{Namespace}/{Name}";

    /// <summary>The name of its service account.</summary>
    public required string Account { get; init; }

    /// <summary>Empty until it has one.</summary>
    public required string Address { get; init; }

    /// <summary>True if all its containers are ready, the sidecar among them, and it is not being deleted.</summary>
    public required bool IsReady { get; init; }

    public required bool IsOnHostNetwork { get; init; }

    public required bool IsRedirected { get; init; }

    /// <summary>The user of each container; 0 where the image decides.</summary>
    public required long[] Users { get; init; }

    /// <summary>The TCP ports that its containers declare.</summary>
    public required KubePort[] Ports { get; init; }

    public required Dictionary<string, string> Labels { get; init; }

    /// <summary>See <see cref="Kubernetes.Annotations.In"/>.</summary>
    public required SortedList<string, string> Annotations { get; init; }

    public static Dictionary<string, string> LabelsIn(JsonElement labels) =>
        labels.Members().ToDictionary(static label => label.Name, static label => label.Value.AsText());

    public static KubePod Read(JsonElement item)
    {
        (JsonElement metadata, JsonElement spec, JsonElement status) = (item.Field("metadata"), item.Field("spec"), item.Field("status"));
        JsonElement ready = status.Field("conditions").Elements().FirstOrDefault(static each => each.Text("type") == "Ready");
        return new()
        {
            Namespace = metadata.Text("namespace"),
            Name = metadata.Text("name"),
            Account = spec.Text("serviceAccountName"),
            Address = status.Text("podIP"),
            IsReady = ready.Text("status") == "True" && metadata.Text("deletionTimestamp").Length == 0,
            IsOnHostNetwork = spec.IsSet("hostNetwork"),
            IsRedirected = spec.Field("initContainers").Elements().Any(static each => each.Text("name") == Redirector),
            Users = [.. spec.Field("containers").Elements().Select(container => UserOf(container) is > 0 and var own ? own : UserOf(spec))],
            Ports = [.. spec.Field("containers").Elements().SelectMany(static container => container.Field("ports").Elements())
                .Where(static port => port.Text("protocol") is "TCP" or "")
                .Select(static port => new KubePort(port.Text("name"), (int)port.Number("containerPort"), 0))],
            Labels = LabelsIn(metadata.Field("labels")),
            Annotations = Kubernetes.Annotations.In(metadata),
        };
    }

    private static long UserOf(JsonElement owner) => owner.Field("securityContext").Number("runAsUser");
}

/// <summary>An endpoint of a slice, usually a pod. Unknown fields are empty.</summary>
internal sealed record KubeEndpoint(string Address, bool IsReady, string Node, string Zone, string Kind, string Name);

/// <summary>What the sync needs of an EndpointSlice.</summary>
/// <param name="Service">The <see cref="KubeService.Key"/> of its Service.</param>
/// <param name="Name">Its own name.</param>
/// <param name="Ports">The ports of all its endpoints.</param>
/// <param name="Endpoints">Its endpoints.</param>
internal sealed record KubeSlice(string Service, string Name, KubePort[] Ports, KubeEndpoint[] Endpoints)
{
    /// <summary>By the API's rules, only the first address of an endpoint counts, and one without a condition is ready.</summary>
    public static KubeSlice Read(JsonElement item)
    {
        JsonElement metadata = item.Field("metadata");
        return new($"{metadata.Text("namespace")}/{metadata.Field("labels").Text("kubernetes.io/service-name")}",
            $"{metadata.Text("namespace")}/{metadata.Text("name")}", KubePort.ListIn(item),
            [.. item.Field("endpoints").Elements().Select(static each => new KubeEndpoint(
                each.Field("addresses").Elements().FirstOrDefault().AsText(), each.Field("conditions").Text("ready") != "false",
                each.Text("nodeName"), each.Text("zone"), each.Field("targetRef").Text("kind"), each.Field("targetRef").Text("name")))]);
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
