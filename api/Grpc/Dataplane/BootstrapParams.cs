using System.Text.Json;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Praetor.Api.Grpc.Protos;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Http;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Server;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>Serves the supported features, and the parameters for the bootstrap of a proxy (dataplane 1.1). Thread-safe.</summary>
internal sealed class BootstrapParams(ApiCalls api, GrpcCaller callers) : DataplaneService.DataplaneServiceBase
{
    private const string DefaultScope = "default";

    public override Task<FeaturesResponse> GetSupportedDataplaneFeatures(FeaturesRequest request, ServerCallContext context) =>
        api.ReadAsync(context, async _ =>
        {
            await callers.AnyValidAsync(context).ConfigureAwait(false);
            var all = new FeaturesResponse();
            for (DataplaneFeature each = DataplaneFeature.WatchServers; each <= DataplaneFeature.Fips; each++)
                all.SupportedDataplaneFeatures.Add(new FeatureSupport { FeatureName = each, Supported = each != DataplaneFeature.Fips });
            return all;
        });

    public override Task<BootstrapParamsResponse> GetEnvoyBootstrapParams(BootstrapParamsRequest request, ServerCallContext context) =>
        api.ReadAsync(context, http => ReadAsync(request, http), ApiCalls.ScopeQuery(request.Namespace, request.Partition));

    private static async Task<BootstrapParamsResponse> ReadAsync(BootstrapParamsRequest request, ApiRequest http)
    {
        if (request is { NodeId: "", NodeName: "" })
            throw GrpcStatus.Of(StatusCode.InvalidArgument, "Node ID or name required to lookup the service");
        // The proxy may just have been registered through another server. Without a leader it must still be able to start.
        ServerRuntime server = http.Services.Runtime;
        StateRoot root = await server.ReadAsync(server.LeaderId is null ? ReadConsistency.Stale : ReadConsistency.Default, http.Aborted)
            .ConfigureAwait(false);
        NodeRecord node = (request.NodeId.Length > 0 ? root.Catalog.FindNodeById(request.NodeId) : root.Catalog.FindNode(request.NodeName))
            ?? throw GrpcStatus.Of(StatusCode.NotFound, "node not found");
        ServiceRecord service = root.Catalog.FindService(node.Name, Texts.FirstOf(request.ServiceId, request.ProxyId))
            ?? throw GrpcStatus.Of(StatusCode.NotFound, "Service not found");
        http.Require(new AclRight(AclResource.Service, AclLevel.Read, service.Name));

        ServiceProxy proxy = CentralConfig.Merge(service, root.ConfigEntries).Proxy ?? new ServiceProxy();
        string identity = service.Kind == ServiceKinds.ConnectProxy ? proxy.DestinationServiceName : service.Name;
        var found = new BootstrapParamsResponse
        {
            Service = identity,
            Identity = identity,
            Namespace = DefaultScope,
            Partition = DefaultScope,
            Datacenter = http.Options.Datacenter,
            NodeName = node.Name,
            Config = StructOf(proxy.ConfigJson),
        };
        // The proxy's stream of ADS reports settings that give no logger.
        if (proxy.AccessLogs is { Enabled: true } logs && AccessLoggers.Of(logs, AccessLoggers.FilterLog, static _ => { }) is { } logger)
            found.AccessLogs.Add(logger.ToJsonString());
        return found;
    }

    private static Struct StructOf(string? configJson)
    {
        try
        {
            using JsonDocument config = JsonDocument.Parse(configJson ?? "{}");
            return ValueOf(config.RootElement).StructValue;
        }
        catch (JsonException)
        {
            throw GrpcStatus.Of(StatusCode.FailedPrecondition, "the Config of the proxy is nested too deeply");
        }
    }

    private static Value ValueOf(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.Object:
                var members = new Struct();
                foreach (JsonProperty member in json.EnumerateObject())
                    members.Fields[member.Name] = ValueOf(member.Value);
                return Value.ForStruct(members);
            case JsonValueKind.Array:
                var items = new ListValue();
                foreach (JsonElement item in json.EnumerateArray())
                    items.Values.Add(ValueOf(item));
                return new Value { ListValue = items };
            case JsonValueKind.String:
                return Value.ForString(json.GetString());
            case JsonValueKind.Number:
                return Value.ForNumber(json.GetDouble());
            default:
                return json.ValueKind == JsonValueKind.Null ? Value.ForNull() : Value.ForBool(json.GetBoolean());
        }
    }
}
