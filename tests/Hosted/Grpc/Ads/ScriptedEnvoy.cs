using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Serving;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>A client of the incremental method that asks and answers as Envoy does, while a test waits for something.</summary>
internal sealed class ScriptedEnvoy(
    string address, string id, string token, string node = "", uint minor = 35, SocketsHttpHandler? handler = null) : IAsyncDisposable
{
    public const string Method = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";

    private readonly GrpcCall _call = GrpcCall.Open(address, Method, token, handler);
    private readonly HashSet<(XdsType Type, string Name)> _subscribed = [];
    private readonly HashSet<(XdsType Type, string Name)> _awaited = [];
    private bool _hasStarted;
    private bool _asksForListeners;

    /// <summary>All responses so far.</summary>
    public List<DeltaDiscoveryResponse> Responses { get; } = [];

    /// <summary>All requests so far.</summary>
    public List<DeltaDiscoveryRequest> Requests { get; } = [];

    /// <summary>What it has accepted.</summary>
    public Dictionary<(XdsType Type, string Name), NamedResource> Held { get; init; } = [];

    /// <summary>Gives the words with which a response is refused, or null.</summary>
    public Func<DeltaDiscoveryResponse, string?> Refuse { get; set; } = static _ => null;

    /// <summary>Says which responses get no answer, as those with a cluster that warms.</summary>
    public Func<DeltaDiscoveryResponse, bool> Ignore { get; set; } = static _ => false;

    public GrpcCall Call => _call;

    public static string TextOf(NamedResource resource) => Encoding.Latin1.GetString(resource.Resource.Value.Span);

    public static ByteString NodeOf(string id, string node, uint minor) => new ClientNode
    {
        Id = id,
        UserAgentName = "envoy",
        UserAgentBuildVersion = new() { Version = new() { MajorNumber = 1, MinorNumber = minor, Patch = 2 } },
        Metadata = node.Length == 0 ? null
            : new() { Fields = { new MetadataField { Key = "node_name", Value = new() { StringValue = node } } } },
    }.ToByteString();

    public string[] Names(XdsType type) => [.. Held.Keys.Where(key => key.Type == type).Select(static key => key.Name).Order()];

    /// <summary>The bytes of the resources of a type, as text to search in.</summary>
    public string Text(XdsType type, string prefix = "") => string.Concat(
        Held.Where(each => each.Key.Type == type && each.Key.Name.StartsWith(prefix, StringComparison.Ordinal))
            .Select(static each => TextOf(each.Value)));

    public Task SendAsync(DeltaDiscoveryRequest request)
    {
        _hasStarted = true;
        request.Node = NodeOf(id, node, minor);
        Requests.Add(request);
        return _call.SendAsync(request);
    }

    public Task SubscribeAsync(XdsType type, params string[] names) => SendAsync(new DeltaDiscoveryRequest
    {
        TypeUrl = type.Url(),
        ResourceNamesSubscribe = { names },
        InitialResourceVersions =
        {
            Held.Where(each => each.Key.Type == type)
                .Select(static each => new HeldVersion { Name = each.Key.Name, Version = each.Value.Version }),
        },
    });

    /// <summary>Takes responses until it has listeners, or an empty response for them, and all that it has asked for.</summary>
    public Task StartAsync() =>
        UntilAsync(() => _awaited.Count == 0 && Responses.Exists(static each => each.TypeUrl == XdsType.Listener.Url()));

    /// <summary>Takes responses until a condition holds, and returns them.</summary>
    public async Task<List<DeltaDiscoveryResponse>> UntilAsync(Func<bool> isDone)
    {
        int before = Responses.Count;
        while (!isDone())
        {
            if (!await TakeAsync())
                Assert.Fail($"the stream has ended: {await _call.EndAsync()}");
        }

        return Responses[before..];
    }

    /// <summary>Takes responses until the stream ends.</summary>
    public async Task<(StatusCode Code, string Text)> EndAsync()
    {
        while (await TakeAsync())
            continue;
        GrpcReply end = await _call.EndAsync();
        return (end.Code, end.Text);
    }

    public ValueTask DisposeAsync() => _call.DisposeAsync();

    private async Task<bool> TakeAsync()
    {
        if (!_hasStarted)
            await SubscribeAsync(XdsType.Cluster);
        if (await _call.ReceiveAsync() is not { } bytes)
            return false;
        DeltaDiscoveryResponse response = DeltaDiscoveryResponse.Parser.ParseFrom(bytes);
        Responses.Add(response);
        XdsType type = XdsTypes.Of(response.TypeUrl)!.Value;
        foreach (string name in response.Resources.Select(static each => each.Name).Concat(response.RemovedResources))
            _awaited.Remove((type, name));
        if (Ignore(response))
            return true;
        var answer = new DeltaDiscoveryRequest { TypeUrl = response.TypeUrl, ResponseNonce = response.Nonce };
        if (Refuse(response) is { } words)
            answer.ErrorDetail = new ErrorDetail { Message = words };
        else
            await AcceptAsync(type, response);
        await SendAsync(answer);
        if (type == XdsType.Cluster && !_asksForListeners)
        {
            _asksForListeners = true;
            await SubscribeAsync(XdsType.Listener);
        }

        return true;
    }

    private async Task AcceptAsync(XdsType type, DeltaDiscoveryResponse response)
    {
        foreach (NamedResource resource in response.Resources)
            Held[(type, resource.Name)] = resource;
        foreach (string name in response.RemovedResources)
            Held.Remove((type, name));
        (XdsType Type, string Name)[] lacking = [.. Held.Keys.SelectMany(ReferencesOf).Where(_subscribed.Add)];
        _awaited.UnionWith(lacking);
        foreach (IGrouping<XdsType, string> names in lacking.GroupBy(static each => each.Type, static each => each.Name))
            await SubscribeAsync(names.Key, [.. names]);
    }

    private IEnumerable<(XdsType Type, string Name)> ReferencesOf((XdsType Type, string Name) key) =>
        key.Type is not (XdsType.Cluster or XdsType.Listener) ? []
        : key.Type == XdsType.Cluster && AdsReferences.EndpointsOf(Held[key].Resource.Value) is { } endpoints
        ? [(XdsType.Endpoints, endpoints), .. AdsReferences.In(Held[key].Resource.Value, key.Type)]
        : AdsReferences.In(Held[key].Resource.Value, key.Type);
}
