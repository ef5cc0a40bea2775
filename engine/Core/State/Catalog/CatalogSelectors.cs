using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Gossip;

namespace Praetor.Core.State.Catalog;

/// <summary>An instance with its node, as in catalog/service.</summary>
public readonly record struct ServiceNodeRow(NodeRecord Node, ServiceRecord Service);

/// <summary>
/// The selectable fields of catalog items in filters (http-core 4.4). Indexes, Locality, Namespace, Definition and Proxy.Config are never
/// selectable.
/// </summary>
public static partial class CatalogSelectors
{
    private static readonly ServiceProxy s_noProxy = new();

    private static readonly SelectorSchema<ServiceRecord> s_connect = new SelectorSchema<ServiceRecord>()
        .Bool("Native", static s => s.ConnectNative);

    /// <summary>catalog/nodes.</summary>
    public static SelectorSchema<NodeRecord> Node { get; } = NodeFields().String("Partition", static _ => "");

    /// <summary>catalog/node, catalog/node-services, agent/services.</summary>
    public static SelectorSchema<ServiceRecord> NodeService { get; } = ServiceFields();

    /// <summary>catalog/services, catalog/service, catalog/connect.</summary>
    public static SelectorSchema<ServiceNodeRow> ServiceNode { get; } = new SelectorSchema<ServiceNodeRow>()
        .String("ID", static r => r.Node.Id)
        .String("Node", static r => r.Node.Name)
        .String("Address", static r => r.Node.Address)
        .String("Datacenter", static r => r.Node.Datacenter)
        .String("PeerName", static r => r.Service.PeerName)
        .StringMap("TaggedAddresses", static r => r.Node.TaggedAddresses)
        .StringMap("NodeMeta", static r => r.Node.Meta)
        .String("ServiceKind", static r => r.Service.Kind)
        .String("ServiceID", static r => r.Service.Id)
        .String("ServiceName", static r => r.Service.Name)
        .String("ServiceAddress", static r => r.Service.Address)
        .String("ServiceSocketPath", static r => r.Service.SocketPath)
        .StringList("ServiceTags", static r => r.Service.Tags)
        .StringMap("ServiceMeta", static r => r.Service.Meta)
        .ObjectMap("ServiceTaggedAddresses", static r => r.Service.TaggedAddresses, AddressFields())
        .Int("ServicePort", static r => r.Service.Port)
        .Object("ServiceWeights", static r => r.Service.Weights, WeightFields())
        .Bool("ServiceEnableTagOverride", static r => r.Service.EnableTagOverride)
        .Object("ServiceConnect", static r => r.Service, s_connect)
        .Object("ServiceProxy", static r => r.Service.Proxy ?? s_noProxy, ProxyFields());

    /// <summary>health/node, health/checks, health/state, agent/checks.</summary>
    public static SelectorSchema<CheckRecord> HealthCheck { get; } = CheckFields();

    /// <summary>health/service, health/connect, health/ingress, internal/ui/services.</summary>
    public static SelectorSchema<ServiceInstance> CheckServiceNode { get; } = new SelectorSchema<ServiceInstance>()
        .Object("Node", static i => i.Node, Node)
        .Object("Service", static i => i.Service, NodeService)
        .ObjectList("Checks", static i => i.Checks, HealthCheck);

    /// <summary>internal/ui/nodes.</summary>
    public static SelectorSchema<NodeView> NodeInfo { get; } = new SelectorSchema<NodeView>()
        .String("ID", static v => v.Node.Id)
        .String("Node", static v => v.Node.Name)
        .String("Partition", static _ => "")
        .String("PeerName", static v => v.Node.PeerName)
        .String("Address", static v => v.Node.Address)
        .StringMap("TaggedAddresses", static v => v.Node.TaggedAddresses)
        .StringMap("Meta", static v => v.Node.Meta)
        .ObjectList("Services", static v => v.Services, NodeService)
        .ObjectList("Checks", static v => v.Checks, HealthCheck);

    /// <summary>agent/members.</summary>
    public static SelectorSchema<Member> AgentMember { get; } = new SelectorSchema<Member>()
        .String("Name", static m => m.Name)
        .String("Addr", static m => m.Addr)
        .Uint("Port", 16, static m => (ulong)m.Port)
        .StringMap("Tags", static m => m.Tags)
        .Int("Status", static m => (long)m.Status)
        .Uint("ProtocolMin", 8, static m => (ulong)m.ProtocolMin)
        .Uint("ProtocolMax", 8, static m => (ulong)m.ProtocolMax)
        .Uint("ProtocolCur", 8, static m => (ulong)m.ProtocolCur)
        .Uint("DelegateMin", 8, static m => (ulong)m.DelegateMin)
        .Uint("DelegateMax", 8, static m => (ulong)m.DelegateMax)
        .Uint("DelegateCur", 8, static m => (ulong)m.DelegateCur);

    [Mapping(Except = "Locality")]
    private static partial SelectorSchema<NodeRecord> NodeFields();

    [Mapping(Except = "Node Ports Locality")]
    private static partial SelectorSchema<ServiceRecord> ServiceFields();

    [Mapping(Except = "Definition")]
    private static partial SelectorSchema<CheckRecord> CheckFields();

    [Mapping]
    private static partial SelectorSchema<ServiceAddress> AddressFields();

    [Mapping]
    private static partial SelectorSchema<ServiceWeights> WeightFields();

    [Mapping]
    private static partial SelectorSchema<ServiceProxy> ProxyFields();

    [Mapping(Except = "Port Default")]
    private static partial SelectorSchema<ServicePort> PortFields();

    private static string NameOfPortFields(ServicePort value) => value.Name.ToLowerInvariant();
}
