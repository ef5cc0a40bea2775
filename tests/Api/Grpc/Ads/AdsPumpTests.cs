using System.Diagnostics.Metrics;
using Grpc.Core;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Mesh.Xds;
using Praetor.Tests.Grpc.Serving;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>The life of a call on a manual clock, with a feed of one cluster.</summary>
public sealed class AdsPumpTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly LogLines _log = new();
    private readonly Meter _meter = new("test");
    private readonly Dictionary<string, string> _tokens = new() { ["token"] = "" };
    private readonly RuledCallers _callers;
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public AdsPumpTests() => _callers = new RuledCallers(_tokens);

    /// <summary>Row 12 of the checklist (dataplane 14).</summary>
    [Fact]
    public async Task A_stream_at_rest_notices_a_deleted_token_within_a_minute()
    {
        await using GrpcRig rig = Start(bytes: 0);
        await using var envoy = new ScriptedEnvoy(rig.Address, "web", "token");
        await envoy.StartAsync();

        _tokens.Clear();
        _callers.Forget();
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal((StatusCode.Unauthenticated, "unauthenticated: ACL not found"), await envoy.EndAsync());
    }

    [Fact]
    public async Task A_proxy_that_reads_nothing_loses_its_stream()
    {
        await using GrpcRig rig = Start(bytes: 20 << 20);
        await using var envoy = new ScriptedEnvoy(rig.Address, "deaf", "token");
        await envoy.SubscribeAsync(XdsType.Cluster);

        for (DateTime end = DateTime.UtcNow.AddSeconds(60); !_disposed.Task.IsCompleted && DateTime.UtcNow < end;)
        {
            _time.Advance(AdsPump.WriteLimit);
            await Task.Delay(20, TestContext.Current.CancellationToken);
        }

        Assert.True(_disposed.Task.IsCompleted);
        Assert.Matches("proxy=deaf.*does not read", Assert.Single(_log.All));
    }

    [Fact]
    public async Task A_lost_connection_ends_the_feed_without_a_line()
    {
        await using GrpcRig rig = Start(bytes: 0);
        await using (var envoy = new ScriptedEnvoy(rig.Address, "web", "token"))
            await envoy.StartAsync();

        await _disposed.Task.WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);

        Assert.Empty(_log.All);
    }

    [Fact]
    public async Task A_node_with_an_endless_id_is_refused()
    {
        await using GrpcRig rig = Start(bytes: 0);
        await using var envoy = new ScriptedEnvoy(rig.Address, new string('x', 5000), "token");

        Assert.Equal((StatusCode.InvalidArgument, "a text in the node is longer than 4096 characters"), await envoy.EndAsync());
    }

    [Fact]
    public async Task Streams_without_a_token_share_a_bound_that_does_not_concern_the_others()
    {
        await using GrpcRig rig = Start(bytes: 0, new AnonymousStreams(maxBytes: 1 << 20));
        async Task<ScriptedEnvoy> OpenAsync(string token)
        {
            var envoy = new ScriptedEnvoy(rig.Address, "web", token);
            await envoy.SubscribeAsync(XdsType.Route, [.. Enumerable.Range(0, 1000).Select(static i => $"{i}")]);
            await envoy.SubscribeAsync(XdsType.Cluster);
            return envoy;
        }

        await using ScriptedEnvoy first = await OpenAsync("");
        await first.StartAsync();
        await using ScriptedEnvoy second = await OpenAsync(""), known = await OpenAsync("token");

        Assert.Equal((StatusCode.ResourceExhausted, "too many xDS streams without a token; send an ACL token"), await second.EndAsync());
        await known.StartAsync();
        await first.Call.CompleteAsync();
        Assert.Equal(StatusCode.OK, (await first.EndAsync()).Code);
        await using ScriptedEnvoy later = await OpenAsync("");
        await later.StartAsync();
    }

    [Fact]
    public async Task A_token_that_a_refusal_quotes_stays_out_of_the_log()
    {
        await using GrpcRig rig = Start(bytes: 0);
        await using var envoy = new ScriptedEnvoy(rig.Address, "web", "token")
        {
            Refuse = static response => response.Resources.Count > 0 ? "cannot use token here" : null,
        };

        await envoy.StartAsync();

        Assert.EndsWith("cannot use <hidden> here", Assert.Single(_log.All), StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _meter.Dispose();
        _log.Dispose();
    }

    private GrpcRig Start(int bytes, AnonymousStreams? anonymous = null) => GrpcRig.Start(AggregatedDiscoveryService.BindService(
        new AdsService(new GrpcCaller(_callers), new AdsLog(_log.CreateLogger("xds"), _time), _time, _meter)
        {
            DeltaFeeds = client => new OneCluster(client, new XdsResource(XdsType.Cluster, "c", new byte[bytes]), _disposed),
            WorldFeeds = static _ => throw new NotSupportedException(),
            Anonymous = anonymous ?? new(),
        }));

    private sealed class OneCluster(AdsClient client, XdsResource cluster, TaskCompletionSource disposed) : IAdsFeed
    {
        public bool Receive(XdsRequest request) => false;

        public ValueTask UpdateAsync(CancellationToken ending)
        {
            client.Configure([cluster]);
            return default;
        }

        public void Authorize()
        {
        }

        public ValueTask DisposeAsync()
        {
            disposed.TrySetResult();
            return default;
        }
    }
}
