using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Ads;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Grpc.Simulation;
using Praetor.Tests.Simulation.Xds;

namespace Praetor.Tests.Host.Refusals;

/// <summary>The model of Envoy at the gRPC port of a running agent. It reconnects by itself, and cannot replace its token.</summary>
internal sealed class LiveEnvoy : IAsyncDisposable
{
    private static readonly TimeSpan s_reconnect = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly ModelEnvoy _model = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<DeltaDiscoveryResponse> _responses = [];
    private readonly List<StatusCode> _ends = [];
    private readonly Task _running;
    private volatile GrpcCall? _call;

    public LiveEnvoy(string address, string id, string token, string node = "")
    {
        Address = address;
        _running = Task.Run(() => RunAsync(id, token, node));
    }

    /// <summary>Where its next stream goes.</summary>
    public string Address { get; set; }

    /// <summary>True to list its versions as if it had them from Consul.</summary>
    public bool HidesMarks { get; set; }

    public DeltaDiscoveryResponse[] Responses => Locked(_responses.ToArray);

    /// <summary>The status of each stream that has ended.</summary>
    public StatusCode[] Ends => Locked(_ends.ToArray);

    /// <summary>Judges a call of a service under the default policy deny, as the status that it would get; 0 for no listener.</summary>
    /// <param name="caller">The service.</param>
    /// <param name="isPooled">True for a connection that was open before its listener was removed.</param>
    public int Call(string caller, bool isPooled = false) => Locked(() =>
    {
        IEnumerable<ModelParent> draining = isPooled ? _model.Proxy.Draining.AsEnumerable().Reverse() : [];
        IEnumerable<ModelParent> listeners = _model.Proxy.Active.Values.Concat(draining);
        if (listeners.FirstOrDefault(static each => each.Resource.Name.Split(':')[0] is "public_listener" or "default") is not { } listener)
            return 0;
        // The rules of routes replace those of the filter.
        JsonObject rules = (Array.Find(listener.Children, static each => each.Type == XdsType.Route)?.Value ?? listener.Resource).Content!;
        if (rules.ToJsonString().Contains("\"name\":\"closed\"", StringComparison.Ordinal))
            return 503;
        return rules.ToJsonString().Contains($"svc/{caller}", StringComparison.Ordinal) ? 200 : 403;
    });

    /// <summary>Returns the resources of a type that are at work, as JSON.</summary>
    public string Text(XdsType type) => Locked(() => string.Concat(_model.Proxy.Active.Values
        .Select(each => type == XdsType.Endpoints ? each.Endpoints : each.Resource).Where(each => each?.Type == type)
        .Select(static each => each!.Content!.ToJsonString()).Order(StringComparer.Ordinal)));

    /// <summary>Breaks its stream.</summary>
    public Task BreakAsync() => _call!.CompleteAsync();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        Assert.Null(_running.Exception);
    }

    private static XdsResponse ResponseOf(DeltaDiscoveryResponse message)
    {
        XdsType type = XdsTypes.Of(message.TypeUrl)!.Value;
        XdsResource[] resources =
            [.. message.Resources.Select(each => new XdsResource(type, each.Name, each.Resource.Value.Memory) { Version = each.Version })];
        Array.ForEach(resources, static each => RealForms.Read(each));
        return new(type, message.Nonce, "", resources, [.. message.RemovedResources]);
    }

    private T Locked<T>(Func<T> read)
    {
        lock (_gate)
            return read();
    }

    private async Task RunAsync(string id, string token, string node)
    {
        ByteString identity = ScriptedEnvoy.NodeOf(id, node, minor: 36);
        for (; ; await Task.Delay(s_reconnect, _stopping.Token))
        {
            await using GrpcCall call = _call = GrpcCall.Open(Address, ScriptedEnvoy.Method, token);
            Step(call, identity, _model.Connect);
            while (await call.AwaitAsync(_stopping.Token) is { } bytes)
            {
                DeltaDiscoveryResponse message = DeltaDiscoveryResponse.Parser.ParseFrom(bytes);
                Step(call, identity, () => Take(message));
            }

            StatusCode code = (await call.EndAsync()).Code;
            lock (_gate)
                _ends.Add(code);
        }
    }

    private void Take(DeltaDiscoveryResponse message)
    {
        _responses.Add(message);
        _model.Receive(ResponseOf(message));
    }

    private void Step(GrpcCall call, ByteString identity, Action act)
    {
        lock (_gate)
        {
            act();
            while (_model.Outbox.TryDequeue(out DeltaRequest? request))
            {
                _ = call.SendAsync(new DeltaDiscoveryRequest
                {
                    Node = identity,
                    TypeUrl = request.TypeUrl,
                    ResponseNonce = request.Nonce,
                    ErrorDetail = request.Error is null ? null : new ErrorDetail { Message = request.Error },
                    ResourceNamesSubscribe = { request.Subscribe },
                    ResourceNamesUnsubscribe = { request.Unsubscribe },
                    InitialResourceVersions = { request.InitialVersions.Select(each => VersionOf(each.Key, each.Value)) },
                });
            }
        }
    }

    private HeldVersion VersionOf(string name, string version) =>
        new() { Name = name, Version = HidesMarks ? version.Split('/')[^1] : version };
}
