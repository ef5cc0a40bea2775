using System.Text.Json.Nodes;
using Google.Protobuf;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Schema;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Host;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>A state-of-the-world stream whose bytes a test can see. Each resource must pass Envoy's schema.</summary>
internal sealed class ScriptedClient(HostedAgent agent, string nodeToken, string callToken = "", string userAgent = "gRPC")
    : IAsyncDisposable
{
    /// <summary>Envoy has deprecated these fields, but Debian's gRPC needs them.</summary>
    private static readonly string[] s_forOlderClients =
    [
        "HeaderMatcher.exact_match", "HeaderMatcher.prefix_match", "HeaderMatcher.suffix_match", "HeaderMatcher.safe_regex_match",
        "WeightedCluster.total_weight",
    ];

    private readonly Dictionary<XdsType, string[]> _names = [];
    private readonly Dictionary<XdsType, string> _nonces = [];

    public GrpcCall Call { get; } =
        GrpcCall.Open(GrpcCall.At(agent), "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources", callToken);

    /// <summary>The last version of each resource that has come.</summary>
    public Dictionary<(XdsType Type, string Name), JsonObject> Resources { get; } = [];

    public string Version { get; init; } = "";

    public static JsonObject Decode(XdsType type, ReadOnlyMemory<byte> bytes)
    {
        string name = type.Url().Split('/')[1];
        List<string> faults = [];
        var decoded = (JsonObject)new RealDecoder(RealSchema.Installed, faults).Message("." + name, ByteString.CopyFrom(bytes.Span), "$");
        faults.AddRange(RealEnvoy.Faults(name, decoded, bytes.ToArray()));
        faults.RemoveAll(static fault => s_forOlderClients.Any(field => fault.EndsWith($"{field})", StringComparison.Ordinal)));
        Assert.Empty(faults);
        return decoded;
    }

    public Task AskAsync(XdsType type, params string[] names)
    {
        var token = new MetadataField { Key = "x-consul-token", Value = new MetadataValue { StringValue = nodeToken } };
        var node = new ClientNode { Id = "scripted", UserAgentName = userAgent, UserAgentVersion = Version, Metadata = new() };
        node.Metadata.Fields.Add(token);
        var request = new DiscoveryRequest { Node = node, TypeUrl = type.Url(), ResponseNonce = _nonces.GetValueOrDefault(type, "") };
        request.ResourceNames.AddRange(_names[type] = names);
        return Call.SendAsync(request);
    }

    /// <summary>Reads and accepts one response.</summary>
    public async Task<(XdsType Type, JsonObject[] Resources)> NextAsync()
    {
        DiscoveryResponse response = await Call.NextAsync(DiscoveryResponse.Parser);
        XdsType type = XdsTypes.Of(response.TypeUrl)!.Value;
        JsonObject[] resources = [.. response.Resources.Select(packed => Decode(type, packed.Value.Memory))];
        foreach (JsonObject resource in resources)
            Resources[(type, Strict.NameOf(resource))] = resource;
        _nonces[type] = response.Nonce;
        await AskAsync(type, _names[type]);
        return (type, resources);
    }

    /// <summary>Goes from listeners to endpoints as a client does, and returns all that it has got as text.</summary>
    public async Task<string> ResolveAsync(params string[] services)
    {
        JsonObject[] listeners = await FetchAsync(XdsType.Listener, services);
        JsonObject[] routes = await FetchAsync(XdsType.Route, listeners.All("routeConfigName").Texts());
        IEnumerable<JsonNode> shares = routes.All("weightedClusters").SelectMany(static each => each.All("name"));
        string[] clusters = [.. routes.All("cluster").Concat(shares).Texts().Distinct()];
        await FetchAsync(XdsType.Cluster, clusters);
        await FetchAsync(XdsType.Endpoints, clusters);
        return string.Join('\n', Resources.Values.Select(static resource => resource.ToJsonString()));
    }

    public ValueTask DisposeAsync() => Call.DisposeAsync();

    private async Task<JsonObject[]> FetchAsync(XdsType type, string[] names)
    {
        await AskAsync(type, names);
        while (!names.All(name => Resources.ContainsKey((type, name))))
            await NextAsync();
        return [.. names.Select(name => Resources[(type, name)])];
    }
}
