using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Grpc.Proxyless;
using Praetor.Core.Mesh.Chains;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>What the gRPC clients of one agent share (dataplane 2.6). The clock stands still, so each query is asked once.</summary>
public sealed class ServiceSubscriptionsTests
{
    private readonly ConcurrentQueue<string> _asked = new();
    private readonly ServiceSubscriptions _services;

    public ServiceSubscriptionsTests() =>
        _services = new ServiceSubscriptions(new(AskAsync, new ManualTime()), NullLogger.Instance) { MaxForToken = 1 };

    [Fact]
    public async Task The_streams_of_one_token_share_their_queries()
    {
        using User first = new(_services, "a", "web"), second = new(_services, "a", "web");
        Assert.Same(await first.ResourcesAsync(), await second.ResourcesAsync());
        Assert.Equal(["a /v1/discovery-chain/web", "a /v1/health/service/web"], _asked);
    }

    [Fact]
    public async Task Tokens_ask_for_themselves_and_share_equal_resources()
    {
        using User first = new(_services, "a", "web"), second = new(_services, "b", "web");
        (ServiceResources one, ServiceResources other) = (await first.ResourcesAsync(), await second.ResourcesAsync());
        Assert.All(one.Layout.Concat(one.Endpoints).Zip(other.Layout.Concat(other.Endpoints)), static p => Assert.Same(p.First, p.Second));
        Assert.Contains("b /v1/health/service/web", _asked);
    }

    [Fact]
    public async Task A_refusal_of_the_server_closes_the_service()
    {
        using User user = new(_services, "denied", "web");
        Assert.Equal(_services.Closed("web").Layout, (await user.ResourcesAsync()).Layout);
    }

    [Fact]
    public async Task A_token_follows_a_bounded_number_of_services_at_a_time()
    {
        using (new User(_services, "a", "web"))
            Assert.Equal(StatusCode.ResourceExhausted, Assert.Throws<RpcException>(() => new User(_services, "a", "db")).StatusCode);
        using User later = new(_services, "a", "db");
        Assert.NotNull(await later.ResourcesAsync());
    }

    private ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        _asked.Enqueue($"{request.Token} {request.Target}");
        if (request.Token == "denied")
            return new(new DatacenterAnswer(403, 0, "Permission denied"u8.ToArray()));
        byte[] body = request.Target.Split('/') is [_, _, "discovery-chain", string service]
            ? ServiceLayoutTests.AnswerOf(new MeshState().Root.ConfigEntries.Compile(new ChainRequest(service, "dc1", "td")).Chain!)
            : """[{"Service":{"Address":"10.0.0.1","Port":80,"Weights":{"Passing":1}}}]"""u8.ToArray();
        return new(new DatacenterAnswer(200, 1, body));
    }

    private sealed class User : IDisposable
    {
        private readonly SemaphoreSlim _changes = new(0);
        private readonly Subscriber<ServiceResources> _subscriber;

        public User(ServiceSubscriptions services, string token, string service) =>
            _subscriber = services.Subscribe(token, service, () => _changes.Release());

        private ServiceResources? Resources => _subscriber.Latest.Match(null, static all => all, static all => all, null);

        public async Task<ServiceResources> ResourcesAsync()
        {
            while (Resources is null)
                Assert.True(await _changes.WaitAsync(TimeSpan.FromMinutes(1)));
            return Resources;
        }

        public void Dispose() => _subscriber.Dispose();
    }
}
