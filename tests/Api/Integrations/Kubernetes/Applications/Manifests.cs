using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>An application as the objects of Kubernetes, and as config entries.</summary>
internal static class Manifests
{
    private const string Prefix = "consul.hashicorp.com/";

    /// <summary>The program of all containers: tests/Kubernetes/stand-in.c.</summary>
    private const string StandIn = "/drawn/stand-in";

    /// <summary>The stand-in answers probes at the first. It opens the second only while it is ready.</summary>
    private const int HealthPort = 7000, OpenWhileReady = 7001;

    private static readonly JsonSerializerOptions s_options = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    public static string Json(object value) => JsonSerializer.Serialize(value, s_options);

    /// <param name="pod">The pod.</param>
    /// <param name="isAdmitted">True for what the API server has after the chart's policy; false for what its owner sends.</param>
    public static object Of(Pod pod, bool isAdmitted)
    {
        bool isInjected = isAdmitted && pod.Sidecar != Sidecar.None;
        PodPort[] ofInit = Array.FindAll(pod.Ports, static port => port.IsOfInitContainer);
        object[] own = ofInit.Length > 0 ? [Container(pod, "helper", ofInit)] : [];
        return new
        {
            apiVersion = "v1",
            kind = "Pod",
            metadata = new
            {
                @namespace = pod.Namespace,
                name = pod.Name,
                uid = pod.Uid,
                labels = isInjected ? pod.Labels.Add(Prefix + "connect-inject-status", "injected") : pod.Labels,
                annotations = AnnotationsOf(pod),
                deletionTimestamp = pod.IsTerminating ? "2027-01-01T00:00:00Z" : null,
            },
            spec = new
            {
                serviceAccountName = pod.Account,
                nodeName = pod.Node,
                initContainers = isInjected ? [.. Injected(pod), .. own] : own,
                containers = new[] { Container(pod, "app", [.. pod.Ports.Except(ofInit)]) },
            },
            status = new
            {
                phase = pod.Address.Length > 0 ? "Running" : "Pending",
                hostIP = Application.Nodes[pod.Node],
                podIP = Optional(pod.Address),
                podIPs = pod.Address.Length > 0 ? new[] { new { ip = pod.Address } } : null,
                conditions = new[] { new { type = "Ready", status = pod is { IsReady: true, Address.Length: > 0 } ? "True" : "False" } },
            },
        };
    }

    public static object Of(Front front) => new
    {
        apiVersion = "v1",
        kind = "Service",
        metadata = new { @namespace = front.Namespace, name = front.Name },
        spec = new
        {
            type = front.Type,
            clusterIP = Optional(front.ClusterIp) ?? "None",
            clusterIPs = new[] { Optional(front.ClusterIp) ?? "None" },
            selector = front.Selector.Count > 0 ? front.Selector : null,
            ports = front.Ports.Select(static port => new
            {
                name = Optional(port.Name),
                port = port.Number,
                protocol = Protocol(port.IsUdp),
                targetPort = int.TryParse(port.Target, CultureInfo.InvariantCulture, out int number) ? number : (object)port.Target,
                nodePort = Optional(port.NodePort),
            }),
            externalIPs = front.ExternalIp.Length > 0 ? new[] { front.ExternalIp } : null,
            sessionAffinity = front.HasAffinity ? "ClientIP" : "None",
            internalTrafficPolicy = Policy(front.IsInternallyLocal),
            externalTrafficPolicy = front.Type == "ClusterIP" ? null : Policy(front.IsExternallyLocal),
            trafficDistribution = front.PrefersSameNode ? "PreferSameNode" : null,
            publishNotReadyAddresses = front.PublishesUnready,
        },
        status = new
        {
            loadBalancer = new { ingress = front.BalancerIp.Length > 0 ? new[] { new { ip = front.BalancerIp, ipMode = "VIP" } } : null },
        },
    };

    public static object Of(Front front, Slice slice) => new
    {
        apiVersion = "discovery.k8s.io/v1",
        kind = "EndpointSlice",
        metadata = new
        {
            @namespace = front.Namespace,
            name = slice.Name,
            labels = new Dictionary<string, string> { ["kubernetes.io/service-name"] = front.Name },
        },
        addressType = "IPv4",
        ports = slice.Ports.Select(static port => new { name = port.Name, port = port.Number, protocol = Protocol(port.IsUdp) }),
        endpoints = slice.Endpoints.Select(each => new
        {
            addresses = new[] { each.Address },
            conditions = new { ready = each.IsReady, serving = each.IsServing, terminating = each.IsTerminating },
            nodeName = Optional(each.Node),
            hints = front.PrefersSameNode && each.IsReady ? new { forNodes = new[] { new { name = each.Node } } } : null,
            targetRef = each.Pod is { } pod ? new { kind = "Pod", @namespace = pod.Namespace, name = pod.Name, uid = pod.Uid } : null,
        }),
    };

    public static object OfNode(string name) => new
    {
        metadata = new { name },
        status = new { addresses = new[] { new { type = "InternalIP", address = Application.Nodes[name] } } },
    };

    /// <summary>Returns its entries in an order in which they can replace any others: permissions need an HTTP protocol.</summary>
    public static object[] Of(Account account)
    {
        object[] byPath =
        [
            new { Action = "deny", HTTP = new { PathPrefix = Call.GuardedPath } },
            new { Action = "allow", HTTP = new { PathPrefix = "/" } },
        ];
        object defaults = new
        {
            Kind = "service-defaults",
            Name = account.Identity,
            Protocol = account.IsHttp ? "http" : "tcp",
            MutualTLSMode = account.IsPermissive ? "permissive" : "strict",
        };
        object intentions = new
        {
            Kind = "service-intentions",
            Name = account.Identity,
            // An entry needs a source.
            Sources = account.Sources.Add("nobody", Grant.Deny).Select(source => source.Value == Grant.ByPath
                ? new { Name = source.Key, Permissions = byPath }
                : (object)new { Name = source.Key, Action = source.Value == Grant.Allow ? "allow" : "deny" }),
        };
        return account.IsHttp ? [defaults, intentions] : [intentions, defaults];
    }

    private static string? Optional(string text) => text.Length > 0 ? text : null;

    private static int? Optional(int number) => number > 0 ? number : null;

    private static string Protocol(bool isUdp) => isUdp ? "UDP" : "TCP";

    private static string Policy(bool isLocal) => isLocal ? "Local" : "Cluster";

    private static Dictionary<string, string> AnnotationsOf(Pod pod) => new Dictionary<string, string>
    {
        ["connect-inject"] = pod.Sidecar == Sidecar.None ? "" : "true",
        ["transparent-proxy"] = pod.Sidecar == Sidecar.Direct ? "false" : "",
        ["connect-service-port"] = $"{Optional(pod.AskedPort)}",
        ["transparent-proxy-exclude-inbound-ports"] = string.Join(',', pod.ExcludedInbound),
        ["transparent-proxy-exclude-outbound-ports"] = string.Join(',', pod.ExcludedOutbound),
    }.Where(static each => each.Value.Length > 0).ToDictionary(static each => Prefix + each.Key, static each => each.Value);

    private static object[] Injected(Pod pod)
    {
        object proxy = new { name = "praetor-proxy", restartPolicy = "Always", securityContext = new { runAsUser = 5995 } };
        IEnumerable<string> args = pod.ExcludedInbound.Select(static port => $"-exclude-inbound-port={port}")
            .Concat(pod.ExcludedOutbound.Select(static port => $"-exclude-outbound-port={port}"));
        return pod.Sidecar == Sidecar.Transparent ? [new { name = "praetor-redirect", args }, proxy] : [proxy];
    }

    private static object Container(Pod pod, string name, PodPort[] ports)
    {
        bool isMain = name == "app";
        IEnumerable<string> listeners = ports.Where(static port => !port.IsUdp).Select(static port => $"{HostOf(port)}:{port.Number}");
        return new
        {
            name,
            image = "localhost/pause:1",
            restartPolicy = isMain ? null : "Always",
            command = listeners.Prepend(pod.Name).Prepend(isMain ? "main" : "serve").Prepend(StandIn),
            env = new[] { new { name = "POD_IP", valueFrom = new { fieldRef = new { fieldPath = "status.podIP" } } } },
            ports = ports.Where(static port => port.Name.Length > 0).Select(static port => new
            {
                name = port.Name,
                containerPort = port.Number,
                protocol = Protocol(port.IsUdp),
                hostPort = Optional(port.HostPort),
            }),
            readinessProbe = isMain && pod.Probe != Probe.None ? ProbeOf(pod) : null,
        };
    }

    private static string HostOf(PodPort port) => port.Binding switch
    {
        Binding.Pod => "$(POD_IP)",
        Binding.Loopback => "127.0.0.1",
        _ => "0.0.0.0",
    };

    private static object ProbeOf(Pod pod) => new
    {
        exec = pod.Probe == Probe.Exec ? new { command = new[] { StandIn, "ready", pod.Name } } : null,
        tcpSocket = pod.Probe == Probe.Tcp ? new { port = OpenWhileReady } : null,
        httpGet = pod.Probe is Probe.Http or Probe.Redirect
            ? new { port = HealthPort, path = pod.Probe == Probe.Http ? "/ready" : "/moved" }
            : null,
        grpc = pod.Probe == Probe.Grpc ? new { port = HealthPort } : null,
        periodSeconds = 2,
        timeoutSeconds = 5,
        failureThreshold = 1,
    };
}
