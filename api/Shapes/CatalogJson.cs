using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Leases;

namespace Praetor.Api.Shapes;

/// <summary>
/// Catalog records as JSON objects, with the field order and the choice between null, empty and absent that clients know
/// (http-agent 5.1). Shared by every room that shows catalog records. No state; allocates nothing.
/// </summary>
public static partial class CatalogJson
{
    private const string LeaseLast = "* Lease CreateIndex ModifyIndex";

    /// <summary>A node.</summary>
    [Mapping(Order = LeaseLast)]
    public static partial void Node(GoJsonWriter json, NodeRecord node);

    /// <summary>A service as node lists and health answers show it.</summary>
    public static void NodeService(GoJsonWriter json, ServiceRecord service) =>
        NodeService(json, service, service.Tags ?? [], service.Port);

    /// <summary>The same as it can be registered again: without <c>Port</c> if it has named ports.</summary>
    public static void RegisteredService(GoJsonWriter json, ServiceRecord service) =>
        NodeService(json, service, service.Tags ?? [], service.GivenPort);

    /// <summary>
    /// Returns the <c>Port</c> of answers that leave it out beside named ports. Instances of the Kubernetes sync keep it, because readers
    /// knew them before they had named ports.
    /// </summary>
    public static int ListedPort(ServiceRecord service) =>
        service.Ports is not null && service.Meta?.ContainsKey("external-k8s-owner") == true ? service.Port : service.GivenPort;

    /// <summary>A service with this port and these tags, which transactions show as null if none were given.</summary>
    [Mapping(Except = "Node", Order = LeaseLast)]
    public static partial void NodeService(GoJsonWriter json, ServiceRecord service, string[]? tags, int port);

    /// <summary>A check of a node or service.</summary>
    public static void HealthCheck(GoJsonWriter json, CheckRecord check) => HealthCheck(json, check, check.ServiceTags ?? []);

    /// <summary>The same with these tags of its service, which transactions show as null if none were given.</summary>
    [Mapping]
    public static partial void HealthCheck(GoJsonWriter json, CheckRecord check, string[]? serviceTags);

    /// <summary>The definition given with a check: what is not zero; <c>{}</c> if there is none.</summary>
    [Mapping]
    public static partial void Definition(GoJsonWriter json, CheckDefinitionRecord? definition);

    /// <summary>The Proxy block; at least <c>{"Mode":"","MeshGateway":{},"Expose":{}}</c>.</summary>
    [Mapping]
    public static partial void Proxy(GoJsonWriter json, ServiceProxy? proxy);

    /// <summary>An instance with its node, flattened, as catalog/service and catalog/connect show it.</summary>
    public static void ServiceNode(GoJsonWriter json, NodeRecord node, ServiceRecord service)
    {
        json.BeginObject();
        json.Member("ID"u8, node.Id);
        json.Member("Node"u8, node.Name);
        json.Member("Address"u8, node.Address);
        json.Member("Datacenter"u8, node.Datacenter);
        json.Name("TaggedAddresses"u8);
        json.StringMap(node.TaggedAddresses);
        json.Name("NodeMeta"u8);
        json.StringMap(node.Meta);
        json.Member("ServiceKind"u8, service.Kind);
        json.Member("ServiceID"u8, service.Id);
        json.Member("ServiceName"u8, service.Name);
        json.Name("ServiceTags"u8);
        json.StringListOrEmpty(service.Tags);
        json.Member("ServiceAddress"u8, service.Address);
        if (service.TaggedAddresses is { Count: > 0 })
        {
            json.Name("ServiceTaggedAddresses"u8);
            TaggedAddresses(json, service.TaggedAddresses);
        }

        json.Name("ServiceWeights"u8);
        Weights(json, service.Weights);
        json.Name("ServiceMeta"u8);
        json.StringMapOrEmpty(service.Meta);
        json.Member("ServicePort"u8, service.Port);
        if (service.Ports is not null)
        {
            json.Name("ServicePorts"u8);
            Ports(json, service.Ports);
        }

        json.Member("ServiceSocketPath"u8, service.SocketPath);
        json.Member("ServiceEnableTagOverride"u8, service.EnableTagOverride);
        json.Name("ServiceProxy"u8);
        Proxy(json, service.Proxy);
        json.Name("ServiceConnect"u8);
        Connect(json, service);
        json.Name("ServiceLocality"u8);
        if (service.Locality is null)
            json.Null();
        else
            Locality(json, service.Locality);
        json.MemberIfNotEmpty("PeerName"u8, service.PeerName);
        json.MemberIfNotEmpty("ServiceLease"u8, Lease.Format(service.LeaseMs));
        json.Member("CreateIndex"u8, service.CreateIndex);
        json.Member("ModifyIndex"u8, service.ModifyIndex);
        json.EndObject();
    }

    /// <summary>An instance with its node and checks, as health/service and health/connect show it.</summary>
    public static void CheckServiceNode(GoJsonWriter json, ServiceInstance instance)
    {
        json.BeginObject();
        json.Name("Node"u8);
        Node(json, instance.Node);
        json.Name("Service"u8);
        NodeService(json, instance.Service);
        json.Name("Checks"u8);
        json.BeginArray();
        foreach (CheckRecord check in instance.Checks)
            HealthCheck(json, check);
        json.EndArray();
        json.EndObject();
    }

    /// <summary>Tagged addresses of a service, by tag.</summary>
    public static void TaggedAddresses(GoJsonWriter json, IReadOnlyDictionary<string, ServiceAddress> addresses)
    {
        json.BeginObject();
        foreach ((string tag, ServiceAddress address) in addresses)
        {
            json.Name(tag);
            Address(json, address);
        }

        json.EndObject();
    }

    /// <summary>Named ports as a list.</summary>
    public static void Ports(GoJsonWriter json, ServicePort[] ports)
    {
        json.BeginArray();
        foreach (ServicePort port in ports)
            Port(json, port);
        json.EndArray();
    }

    /// <summary><c>{"Native":true}</c>, <c>{}</c>, or how the proxy of a peer is called (mesh 10).</summary>
    public static void Connect(GoJsonWriter json, ServiceRecord service)
    {
        json.BeginObject();
        json.MemberIfTrue("Native"u8, service.ConnectNative);
        if (service.Proxy?.PeerMeta is { } meta)
        {
            json.Name("PeerMeta"u8);
            json.BeginObject();
            json.Name("SNI"u8);
            json.StringList([meta.Sni]);
            json.Name("SpiffeID"u8);
            json.StringList(meta.SpiffeIds);
            json.Member("Protocol"u8, meta.Protocol);
            json.EndObject();
        }

        json.EndObject();
    }

    [Mapping]
    internal static partial void Weights(GoJsonWriter json, ServiceWeights weights);

    [Mapping]
    internal static partial void Locality(GoJsonWriter json, Locality locality);

    [Mapping]
    internal static partial void Address(GoJsonWriter json, ServiceAddress address);

    [Mapping]
    internal static partial void Port(GoJsonWriter json, ServicePort port);

    [Mapping(Order = "* CentrallyConfigured")]
    private static partial void Upstream(GoJsonWriter json, ServiceUpstream upstream);

    private static void LeaseOfNode(GoJsonWriter json, NodeRecord node) => json.MemberIfNotEmpty("Lease"u8, Lease.Format(node.LeaseMs));

    private static void LeaseOfNodeService(GoJsonWriter json, ServiceRecord service) =>
        json.MemberIfNotEmpty("Lease"u8, Lease.Format(service.LeaseMs));

    private static void ConnectNativeOfNodeService(GoJsonWriter json, ServiceRecord service)
    {
        json.Name("Connect"u8);
        Connect(json, service);
    }

    private static void CentrallyConfiguredOfUpstream(GoJsonWriter json, ServiceUpstream upstream) =>
        json.MemberIfTrue("CentrallyConfigured"u8, upstream.IsCentral);
}
