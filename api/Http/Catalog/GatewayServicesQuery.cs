using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.State;
using Praetor.Core.State.Gateways;

namespace Praetor.Api.Http.Catalog;

/// <summary>catalog/gateway-services: the services that an ingress, terminating or API gateway leads to (mesh 4.7).</summary>
internal sealed class GatewayServicesQuery(string gateway, Authorizer rights) : BlockingQuery
{
    private static readonly EntryKind[] s_kinds =
    [
        IngressGateway.Description, TerminatingGateway.Description, ServiceDefaults.Description, ProxyDefaults.Description,
        ApiGateway.Description, BoundApiGateway.Description, HttpRoute.Description, TcpRoute.Description,
    ];

    public override WatchTopic Topic => WatchTopic.Table(WatchTable.ConfigEntries);

    /// <summary>The entry of a gateway can stand for all services.</summary>
    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => HasEntry(root) ? [WatchTopic.Table(WatchTable.Services)] : [];

    public override long IndexOf(StateRoot root) => Math.Max(HasEntry(root) ? root.Catalog.ServicesIndex : 0, s_kinds.Max(kind => root.ConfigEntries.IndexOf(kind.Name)));

    public override object ContentOf(StateRoot root) => HashOfBody(root.VisibleTo(rights));

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.List(GatewayServices.Of(root, gateway).Where(row => root.Viewer?.Sees(row) != false), Write);
        return ReadOutcome.Found;
    }

    private bool HasEntry(StateRoot root) =>
        root.ConfigEntries.Find(IngressGateway.Description.Name, gateway) is not null || root.ConfigEntries.Find(TerminatingGateway.Description.Name, gateway) is not null;

    private static void Write(GoJsonWriter json, GatewayService row)
    {
        json.BeginObject();
        WriteName(json, "Gateway"u8, row.Gateway);
        WriteName(json, "Service"u8, row.Service);
        json.Member("GatewayKind"u8, row.GatewayKind);
        json.MemberIfNotZero("Port"u8, row.Port);
        json.MemberIfNotEmpty("Protocol"u8, row.Protocol);
        if (row.Hosts is { Count: > 0 } hosts)
        {
            json.Name("Hosts"u8);
            json.StringList(hosts);
        }

        json.MemberIfNotEmpty("CAFile"u8, row.Link?.CaFile ?? "");
        json.MemberIfNotEmpty("CertFile"u8, row.Link?.CertFile ?? "");
        json.MemberIfNotEmpty("KeyFile"u8, row.Link?.KeyFile ?? "");
        json.MemberIfNotEmpty("SNI"u8, row.Link?.Sni ?? "");
        json.MemberIfTrue("FromWildcard"u8, row.IsFromWildcard);
        json.MemberIfNotEmpty("ServiceKind"u8, row.ServiceKind);
        json.Member("CreateIndex"u8, row.Entry.CreateIndex);
        json.Member("ModifyIndex"u8, row.Entry.ModifyIndex);
        json.MemberIfTrue("AutoHostRewrite"u8, row.Link is { DisableAutoHostRewrite: false });
        json.EndObject();
    }

    private static void WriteName(GoJsonWriter json, ReadOnlySpan<byte> member, string name)
    {
        json.Name(member);
        json.BeginObject();
        json.Member("Name"u8, name);
        json.EndObject();
    }
}
