using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Txn;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Routing;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

/// <summary>An older server would plan proxies without named ports, so they are not stored while one remains.</summary>
public sealed class NamedPortLevelTests
{
    private const string Service = """{"Service":"web","Ports":[{"Name":"a","Port":1,"Default":true}]}""";

    [Theory]
    [InlineData("catalog/register", $$"""{"Node":"n","Address":"a","Service":{{Service}} }""")]
    [InlineData("catalog/register", $$"""{"Node":"n","Address":"a","Lease":"1m","Service":{{Service}} }""")]
    [InlineData("txn", $$"""[{"Service":{"Verb":"set","Node":"n","Service":{{Service}} } }]""")]
    public async Task Ports_are_refused_while_an_older_server_remains(string path, string body)
    {
        var time = new ManualTime();
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Time = time,
            Map = static (routes, _) =>
            {
                CatalogEndpoints.Map(routes);
                TxnEndpoints.Map(routes);
            },
        });
        await server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Leases).Encode(), CancellationToken.None);

        Task<Reply> reply = server.SendAsync("PUT", $"/v1/{path}", body);
        for (; !reply.IsCompleted; await Task.Yield())
            time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.Contains(FeatureLevel.Refusal(FeatureLevel.Consul2, FeatureLevel.Leases), (await reply).Body);
    }

    [Fact]
    public async Task A_client_agent_sends_no_ports_to_older_servers()
    {
        var tags = new SortedList<string, string>(StringComparer.Ordinal)
        {
            ["role"] = "consul",
            ["id"] = "old",
            ["port"] = "8300",
            ["vsn"] = "2",
            ["build"] = "1.21.4:",
            [FeatureLevel.Tag] = "6",
        };
        Member[] members = [new() { Name = "old", Addr = "127.0.0.2", Port = 8301, Tags = tags, Status = MemberStatus.Alive }];
        var catalog = new RemoteCatalogAccess(servers: null!, static () => default, hasTokens: false)
        {
            Directory = new ServerDirectory(() => members),
        };
        var request = new RegisterRequest
        {
            Node = new NodeRecord { Name = "n" },
            Service = new ServiceRecord { Proxy = new ServiceProxy { Upstreams = [new() { DestinationPort = "a" }] } },
        };

        Assert.Equal(FeatureLevel.Refusal(FeatureLevel.Consul2, 6),
            (await catalog.RegisterAsync(request, "", CancellationToken.None))?.Text);
    }
}
