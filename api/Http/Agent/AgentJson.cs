using Praetor.Api.Shapes;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Http.Agent;

/// <summary>Objects of the agent's endpoints as JSON, with the field order clients know (http-agent 2.3, 2.7, 2.8). No state.</summary>
internal static partial class AgentJson
{
    private static readonly ServiceProxy s_noProxy = new();
    private static readonly SortedList<string, string> s_noMeta = new(StringComparer.Ordinal);

    /// <summary>A local service.</summary>
    /// <param name="json">Output.</param>
    /// <param name="service">The service.</param>
    /// <param name="datacenter">Own datacenter.</param>
    /// <param name="contentHash">Shown only where one service is asked for.</param>
    public static void Service(GoJsonWriter json, LocalService service, string datacenter, string contentHash = "")
    {
        ServiceRecord record = service.Record;
        ServiceWeights weights = record.Weights.Passing == 0 ? record.Weights with { Passing = 1 } : record.Weights;
        bool isProxy = record.Kind == ServiceKinds.ConnectProxy || ServiceKinds.IsGateway(record.Kind);
        Record(json, record, record.Tags ?? [], record.Meta ?? s_noMeta, weights, isProxy ? record.Proxy ?? s_noProxy : null,
            datacenter, contentHash);
    }

    /// <summary>A check as health/service shows it: the type is not filled in, the definition is one of zeros.</summary>
    public static void ServiceCheck(GoJsonWriter json, CheckRecord check)
    {
        json.BeginObject();
        json.Member("Node"u8, check.Node);
        json.Member("CheckID"u8, check.CheckId);
        json.Member("Name"u8, check.Name);
        json.Member("Status"u8, check.Status);
        json.Member("Notes"u8, check.Notes);
        json.Member("Output"u8, check.Output);
        json.Member("ServiceID"u8, check.ServiceId);
        json.Member("ServiceName"u8, check.ServiceName);
        json.Name("ServiceTags"u8);
        json.StringList(check.ServiceTags is { Length: > 0 } tags ? tags : null);
        json.Member("Type"u8, "");
        json.Member("ExposedPort"u8, 0);
        json.Name("Definition"u8);
        json.Raw(ZeroDefinition);
        json.Member("CreateIndex"u8, 0);
        json.Member("ModifyIndex"u8, 0);
        json.EndObject();
    }

    /// <summary>A member of a pool.</summary>
    [Mapping(Shown = "Name Addr Port Tags ProtocolMin ProtocolMax ProtocolCur DelegateMin DelegateMax DelegateCur")]
    public static partial void Member(GoJsonWriter json, Member member);

    private static void StatusOfMember(GoJsonWriter json, Member member) => json.Member("Status"u8, (int)member.Status);

    private static ReadOnlySpan<byte> ZeroDefinition =>
        """{"Interval":"0s","Timeout":"0s","DeregisterCriticalServiceAfter":"0s","HTTP":"","Header":null,"Method":"","Body":"","TLSServerName":"","TLSSkipVerify":false,"TCP":"","TCPUseTLS":false,"UDP":"","GRPC":"","OSService":"","GRPCUseTLS":false}"""u8;

    [Mapping(
        Except = "Node PeerName CreateIndex ModifyIndex",
        Order = "Kind ID Service Tags Meta Port Ports Address SocketPath * ContentHash Proxy Connect Datacenter Locality",
        Shown = "ID Service Tags Meta Port Address Weights EnableTagOverride")]
    private static partial void Record(GoJsonWriter json, ServiceRecord record, string[] tags, IReadOnlyDictionary<string, string> meta,
        ServiceWeights weights, ServiceProxy? proxy, string datacenter, string contentHash);

    [Mapping(Order = "EnvoyExtensions * TransparentProxy Config Upstreams MeshGateway Expose AccessLogs", Shown = "")]
    private static partial void Proxy(GoJsonWriter json, ServiceProxy proxy);

    [Mapping(Order = "DestinationType DestinationPartition", Shown = "DestinationName")]
    private static partial void Upstream(GoJsonWriter json, ServiceUpstream upstream);

    private static void ContentHashOfRecord(GoJsonWriter json, string contentHash) => json.MemberIfNotEmpty("ContentHash"u8, contentHash);

    private static void DatacenterOfRecord(GoJsonWriter json, string datacenter) => json.MemberIfNotEmpty("Datacenter"u8, datacenter);

    private static void ConnectNativeOfRecord(GoJsonWriter json, ServiceRecord record)
    {
        if (!record.ConnectNative)
            return;
        json.Name("Connect"u8);
        CatalogJson.Connect(json, record);
    }
}
