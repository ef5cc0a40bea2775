using System.Buffers;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Forwarding;

/// <summary>Which requests a server without a leader gives back to the agent that has forwarded them.</summary>
public sealed class LeaderlessForwardingTests
{
    [Theory]
    [InlineData("GET")]
    [InlineData("PUT")]
    [InlineData("DELETE")]
    public async Task A_request_that_has_changed_nothing_may_go_to_the_next_server(string method)
    {
        await using TestServer server = await TestServer.StartAsync(new() { HasLeader = false });
        var routes = new RouteTable();
        KvEndpoints.Map(routes);

        ServerErrorException refusal = await Assert.ThrowsAsync<ServerErrorException>(() => AskAsync(server, routes, method));

        Assert.Equal((ServerError.NotLeader, "No cluster leader"), ((ServerError)refusal.Code, refusal.Message));
    }

    [Fact]
    public async Task A_request_that_loses_the_leader_after_its_first_write_fails()
    {
        await using TestServer server = await TestServer.StartAsync();
        var routes = new RouteTable();
        routes.Map("PUT", KvEndpoints.Path, async _ =>
        {
            await server.Runtime.ProposeAsync(new SetKey("a"u8, 0, null).Encode(), default);
            throw new NoLeaderException();
        }, RouteRules.State);

        Assert.Equal(500, await AskAsync(server, routes, "PUT"));
    }

    private static async Task<int> AskAsync(TestServer server, RouteTable routes, string method)
    {
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "c1", null, method, "/v1/kv/a", null, []);
        var loss = new LeaderLoss(server.Runtime, TimeSpan.Zero, TimeProvider.System);
        var http = new ForwardedHttp(new ApiApplication(server.Services, routes));
        return ForwardedCodec.ReadAnswer((await http.AnswerAsync(request.WrittenMemory, loss, default)).Span).Status;
    }
}
