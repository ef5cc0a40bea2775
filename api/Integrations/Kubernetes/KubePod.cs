using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Mesh.Plans.Pods;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>What the sync needs of a pod with a sidecar.</summary>
internal sealed record KubePod
{
    /// <summary>The label of all pods with a sidecar, as a URL has it.</summary>
    public const string InjectedLabel = "consul.hashicorp.com%2Fconnect-inject-status";

    /// <summary>The init container that leads all connections through the sidecar.</summary>
    private const string Redirector = "praetor-redirect";

    private const string Sidecar = "praetor-proxy";
    private const string ExcludesPort = "exclude-inbound-port";

    public required string Namespace { get; init; }

    public required string Name { get; init; }

    public string Key => $"{Namespace}/{Name}";

    public required string Uid { get; init; }

    /// <summary>Its node; empty until it has one.</summary>
    public required string Node { get; init; }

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

    /// <summary>The same for its init containers that keep running, but for our sidecar.</summary>
    public required KubePort[] SidePorts { get; init; }

    /// <summary>The ports of its node that lead to it.</summary>
    public required HostPort[] HostPorts { get; init; }

    /// <summary>The ranges of ports that are not redirected. They are read from the command, which a user may have written.</summary>
    public required (int First, int Last)[] OpenPorts { get; init; }

    public required Dictionary<string, string> Labels { get; init; }

    /// <summary>See <see cref="Kubernetes.Annotations.In"/>.</summary>
    public required SortedList<string, string> Annotations { get; init; }

    /// <summary>Returns a port by its name or number; 0 if it has none of that name.</summary>
    public int NumberOf(string port) =>
        Ports.Concat(SidePorts).FirstOrDefault(each => each.Name == port)?.Port ?? Kubernetes.Annotations.PortOf(port);

    /// <summary>True if connections to a port are led to its sidecar.</summary>
    public bool Guards(int port) => IsRedirected && port is not (SidecarPorts.Mesh or SidecarPorts.Status)
        && !Array.Exists(OpenPorts, open => open.First <= port && port <= open.Last);

    public static Dictionary<string, string> LabelsIn(JsonElement labels) =>
        labels.Members().ToDictionary(static label => label.Name, static label => label.Value.AsText());

    public static KubePod Read(JsonElement item)
    {
        JsonElement metadata = item.Field("metadata");
        JsonElement spec = item.Field("spec");
        JsonElement status = item.Field("status");
        JsonElement ready = status.Field("conditions").Elements().FirstOrDefault(static each => each.Text("type") == "Ready");
        JsonElement[] first = [.. spec.Field("initContainers").Elements()];
        JsonElement[] ports = PortsOf(spec.Field("containers").Elements());
        JsonElement[] sidePorts = PortsOf(first.Where(KeepsRunning));
        JsonElement redirector = Array.Find(first, static each => each.Text("name") == Redirector);
        return new()
        {
            Namespace = metadata.Text("namespace"),
            Name = metadata.Text("name"),
            Uid = metadata.Text("uid"),
            Node = spec.Text("nodeName"),
            Account = spec.Text("serviceAccountName"),
            Address = status.Text("podIP"),
            IsReady = ready.Text("status") == "True" && metadata.Text("deletionTimestamp").Length == 0,
            IsOnHostNetwork = spec.IsSet("hostNetwork"),
            IsRedirected = redirector.ValueKind == JsonValueKind.Object,
            Users = [.. spec.Field("containers").Elements().Select(container => UserOf(container) is > 0 and var own ? own : UserOf(spec))],
            Ports = Array.ConvertAll(ports, PortOf),
            SidePorts = Array.ConvertAll(sidePorts, PortOf),
            HostPorts = [.. ports.Concat(sidePorts).Select(port => HostPortOf(port, status.Text("hostIP"))).OfType<HostPort>()],
            OpenPorts = [.. OpenPortsOf(redirector)],
            Labels = LabelsIn(metadata.Field("labels")),
            Annotations = Kubernetes.Annotations.In(metadata),
        };
    }

    private static long UserOf(JsonElement owner) => owner.Field("securityContext").Number("runAsUser");

    private static bool KeepsRunning(JsonElement container) =>
        container.Text("restartPolicy") == "Always" && container.Text("name") != Sidecar;

    private static JsonElement[] PortsOf(IEnumerable<JsonElement> containers) =>
        [.. containers.SelectMany(static each => each.Field("ports").Elements()).Where(port => port.Text("protocol") is "TCP" or "")];

    private static KubePort PortOf(JsonElement port) => new(port.Text("name"), (int)port.Number("containerPort"), 0);

    /// <summary>Only the address of its node counts as a hostIP, or a pod could draw the calls of all sidecars to any address.</summary>
    private static HostPort? HostPortOf(JsonElement port, string ofNode)
    {
        bool isAtNode = ofNode.Length > 0 && (port.Text("hostIP") is "" or Hosts.Any4 or Hosts.Any6 || port.Text("hostIP") == ofNode);
        return isAtNode && port.Number("hostPort") is > 0 and long number ? new(ofNode, (int)number, PortOf(port).Port) : null;
    }

    /// <summary>A flag has one or two hyphens, and its value after = or in the next word.</summary>
    private static IEnumerable<(int First, int Last)> OpenPortsOf(JsonElement redirector)
    {
        string[] words = [.. redirector.Field("command").Elements().Concat(redirector.Field("args").Elements())
            .SelectMany(static word => word.AsText().Split(['=', ' '], StringSplitOptions.RemoveEmptyEntries))];
        foreach ((string flag, string value) in words.Zip(words.Skip(1)))
        {
            int[] range = Array.ConvertAll(value.Split(':', 2), Kubernetes.Annotations.PortOf);
            if (flag.TrimStart('-') == ExcludesPort && range[0] > 0 && range is not [SidecarPorts.Status])
                yield return (range[0], range[^1]);
        }
    }
}

/// <summary>An address and port of a node, and the port of the pod to which it leads.</summary>
internal sealed record HostPort(string Address, int Port, int Target);
