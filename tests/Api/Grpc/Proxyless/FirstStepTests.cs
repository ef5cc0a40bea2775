using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Proxyless;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>How a gRPC client is moved from the service a to others (dataplane 2.6). Queries and the stream have a clock each.</summary>
public sealed class FirstStepTests : IAsyncLifetime
{
    private const string ToB = "'Splits':[{'Weight':0,'Service':'a'},{'Weight':100,'Service':'b'}]";
    private const string ToBoth = "'Splits':[{'Weight':90,'Service':'a'},{'Weight':10,'Service':'b'}]";
    private const string ToC = "'Splits':[{'Weight':100,'Service':'c'}]";
    private const string Splitter = "service-splitter";

    private static readonly TimeSpan s_limit = TimeSpan.FromMicroseconds(FirstStep.LimitUs);

    private readonly MeshState _mesh = new(Scene.Json("{'Kind':'proxy-defaults','Name':'global','Config':{'protocol':'grpc'}}"));
    private readonly ManualTime _time = new();
    private readonly ManualTime _timeOfQueries = new();
    private readonly Dictionary<XdsType, string[]> _names = [];
    private readonly Dictionary<XdsType, XdsResponse> _last = [];
    private readonly HashSet<XdsType> _unanswered = [];
    private readonly AdsClient _client;
    private readonly ProxylessFeed _feed;
    private volatile byte[] _chain = [];

    public FirstStepTests()
    {
        _client = new AdsClient(new WorldWire(null!, null!), "", _time) { Caller = Caller.Unrestricted };
        _feed = new ProxylessFeed(_client, new ServiceSubscriptions(new(AnswerAsync, _timeOfQueries), NullLogger.Instance));
    }

    /// <summary>The services that the last routes name. One that no call reaches has "never" before it.</summary>
    private string Routes => string.Join(' ', Regex.Matches(
            Encoding.Latin1.GetString(_last[XdsType.Route].Resources[0].Bytes.Span), @"(?<=/never/)never|(?<=web/)([abc](?=\.)|none)")
        .Select(static match => match.Value));

    public async ValueTask InitializeAsync()
    {
        Write(Splitter, "'Splits':[{'Weight':100,'Service':'a'}]");
        await SendAsync(XdsType.Listener, ["web"]);
        await UntilWokenAsync();
        await SendAsync(XdsType.Route, ["web"]);
        await FetchAsync(XdsType.Cluster, "a");
        await FetchAsync(XdsType.Endpoints, "a");
    }

    public async ValueTask DisposeAsync()
    {
        await _feed.DisposeAsync();
        _client.Dispose();
    }

    [Theory]
    [InlineData(Splitter, ToB, "b")]
    [InlineData(Splitter, ToBoth, "a b")]
    [InlineData("service-router", "'Routes':[{'Match':{'HTTP':{'PathPrefix':'/x'}},'Destination':{'Service':'b'}}]", "b a")]
    [InlineData("service-resolver", "'Redirect':{'Service':'b'}", "b", "a")]
    public async Task Calls_are_led_to_a_new_cluster_only_once_the_client_has_its_endpoints(
        string kind, string members, string expected, string name = "web")
    {
        await ChangeAsync(kind, members, name);
        Assert.Equal("a never b", Routes);

        await FetchAsync(XdsType.Cluster, "a", "b");
        Assert.Equal(("a never b", 2), (Routes, _last[XdsType.Cluster].Resources.Count));

        _unanswered.Add(XdsType.Endpoints);
        await FetchAsync(XdsType.Endpoints, "a", "b");
        Assert.Equal("a never b", Routes);

        _unanswered.Clear();
        await FetchAsync(XdsType.Endpoints, "a", "b");
        Assert.Equal(expected, Routes);
    }

    [Fact]
    public async Task A_client_that_never_asks_for_the_cluster_gets_the_routes_after_the_limit()
    {
        await ChangeAsync(Splitter, ToB);
        _time.Advance(s_limit);
        await UntilWokenAsync();
        Assert.Equal("b", Routes);
    }

    [Fact]
    public async Task A_further_change_keeps_the_former_routes_and_the_limit()
    {
        await ChangeAsync(Splitter, ToB);
        _time.Advance(s_limit / 2);
        await ChangeAsync(Splitter, ToC);
        Assert.Equal("a never c", Routes);

        _time.Advance(s_limit / 2);
        await UntilWokenAsync();
        Assert.Equal("c", Routes);
    }

    [Fact]
    public async Task A_change_that_adds_no_cluster_takes_one_step()
    {
        await ChangeAsync(Splitter, ToBoth);
        await FetchAsync(XdsType.Cluster, "a", "b");
        await FetchAsync(XdsType.Endpoints, "a", "b");
        await ChangeAsync(Splitter, ToB);
        Assert.Equal("b", Routes);
    }

    [Fact]
    public async Task A_lost_right_closes_the_service_at_once()
    {
        await ChangeAsync(Splitter, ToB);
        _client.Caller = Caller.None;
        _client.Wake();
        await UntilWokenAsync();
        Assert.Equal("none", Routes);
    }

    private ValueTask<DatacenterAnswer> AnswerAsync(DatacenterRequest request, CancellationToken cancellation) =>
        new(new DatacenterAnswer(200, 1, request.Target.Contains("discovery-chain", StringComparison.Ordinal)
            ? _chain
            : """[{"Service":{"Address":"10.0.0.1","Port":80,"Weights":{"Passing":1}}}]"""u8.ToArray()));

    private void Write(string kind, string members, string name = "web")
    {
        _mesh.Write(Scene.Json($"{{'Kind':'{kind}','Name':'{name}',{members}}}"));
        _chain = ServiceLayoutTests.AnswerOf(_mesh.Root.ConfigEntries.Compile(new ChainRequest("web", "dc1", "td")).Chain!);
    }

    private async Task ChangeAsync(string kind, string members, string name = "web")
    {
        Write(kind, members, name);
        await UntilWokenAsync();
    }

    /// <summary>Lets the queries run until the feed is woken, and then does what the pump does.</summary>
    private async Task UntilWokenAsync()
    {
        Task woken = _client.WaitAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        while (await Task.WhenAny(woken, Task.Delay(1, TestContext.Current.CancellationToken)) != woken)
            _timeOfQueries.Advance(TimeSpan.FromMilliseconds(10));
        await woken;
        _client.ForgetWakes();
        await _feed.UpdateAsync(default);
        await AcceptAsync();
    }

    private Task FetchAsync(XdsType type, params string[] services) =>
        SendAsync(type, [.. services.Select(static service => $"web/{service}.default.default.dc1")]);

    private async Task SendAsync(XdsType type, string[] names)
    {
        var request = new WorldRequest(type.Url())
        {
            Node = new XdsNode("test", "gRPC", null),
            Names = _names[type] = names,
            Nonce = _last.GetValueOrDefault(type)?.Nonce ?? "",
        };
        _client.Receive(request);
        if (_feed.Receive(request))
            await _feed.UpdateAsync(default);
        await AcceptAsync();
    }

    private async Task AcceptAsync()
    {
        while (_client.TakeResponse() is { } response)
        {
            _last[response.Type] = response;
            if (!_unanswered.Contains(response.Type))
                await SendAsync(response.Type, _names[response.Type]);
        }
    }
}
