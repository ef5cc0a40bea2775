using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>A port of a Service or an EndpointSlice.</summary>
internal sealed record KubePort(string Name, int Port, int NodePort)
{
    public static KubePort[] ListIn(JsonElement owner) => [.. owner.Field("ports").Elements()
        .Select(static port => new KubePort(port.Text("name"), (int)port.Number("port"), (int)port.Number("nodePort")))];
}

/// <summary>What the sync needs of a Service.</summary>
/// <param name="Namespace">Its namespace.</param>
/// <param name="Name">Its name.</param>
/// <param name="Type">ClusterIP, NodePort, LoadBalancer or ExternalName.</param>
/// <param name="Ports">Its ports.</param>
/// <param name="ExternalIps">spec.externalIPs.</param>
/// <param name="Ingress">The addresses or host names of its load balancer.</param>
/// <param name="Annotations">Those that begin with <see cref="Prefix"/>, without it.</param>
internal sealed record KubeService(
    string Namespace, string Name, string Type, KubePort[] Ports, string[] ExternalIps, string[] Ingress,
    SortedList<string, string> Annotations)
{
    public const string Prefix = "consul.hashicorp.com/service-";

    public string Key => $"{Namespace}/{Name}";

    public static KubeService Read(JsonElement item)
    {
        (JsonElement metadata, JsonElement spec) = (item.Field("metadata"), item.Field("spec"));
        SortedList<string, string> annotations = new(StringComparer.Ordinal);
        foreach ((string name, JsonElement value) in metadata.Field("annotations").Members())
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal))
                annotations[name[Prefix.Length..]] = value.AsText();
        }

        return new(metadata.Text("namespace"), metadata.Text("name"), spec.Text("type"), KubePort.ListIn(spec),
            [.. spec.Field("externalIPs").Elements().Select(JsonFields.AsText)],
            [.. item.Field("status").Field("loadBalancer").Field("ingress").Elements()
                .Select(static each => each.Text("ip") is [_, ..] ip ? ip : each.Text("hostname"))],
            annotations);
    }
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
