using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Session;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Sessions;
using Praetor.Tests.Agent;
using Praetor.Tests.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Session;

public sealed class FollowerRenewalTests
{
    [Theory]
    [InlineData("write", HttpStatusCode.OK)]
    [InlineData("deny", HttpStatusCode.Forbidden)]
    public async Task A_follower_that_lacks_a_session_answers_its_renewal_by_the_right(string policy, HttpStatusCode status)
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();
        await AgentHarness.UntilAsync(() => cluster.Next.LeaderId == "s1", "the follower knows no leader");
        // It hears nothing more, and can still call the leader.
        cluster.Network.Join("s2", new Deaf());
        var session = new SessionRecord { Id = Guid.NewGuid().ToString(), Node = "n" };
        await cluster.Old.ProposeAsync(new RegisterRequest { Node = new() { Name = "n" } }.Encode(), CancellationToken.None);
        await cluster.Old.ProposeAsync(new CreateSession(session).Encode(), CancellationToken.None);
        var callers = new RuledCallers(new Dictionary<string, string> { ["t"] = $$"""session "n" { policy = "{{policy}}" }""" });
        var routes = new RouteTable();
        new SessionEndpoints(TimeSpan.Zero, Guid.NewGuid).Map(routes);
        await using var http = new HttpServer(
            new ApiServices(cluster.Next, new(), TimeProvider.System, NullLoggerFactory.Instance) { Callers = callers }, routes);
        http.Start([new IPEndPoint(IPAddress.Loopback, 0)]);
        using var client = new HttpClient();

        using HttpResponseMessage renewed = await client.PutAsync(
            $"http://{http.EndPoints[0]}/v1/session/renew/{session.Id}?token=t", null, TestContext.Current.CancellationToken);

        Assert.Null(cluster.Next.Root.Sessions.Find(session.Id));
        Assert.Equal(status, renewed.StatusCode);
    }

    private sealed class Deaf : IRpcHandler
    {
        public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message)
        {
        }

        public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
            Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) => throw new IOException();

        public Task TakeStreamAsync(
            Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) =>
            throw new IOException();
    }
}
