using Praetor.Api.Http;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog;

/// <summary>What an endpoint keeps of the requests that it has answered.</summary>
public sealed class KeptQueryTests
{
    [Fact]
    public async Task Queries_with_regular_expressions_are_not_kept_alive()
    {
        var made = new List<WeakReference>();
        BlockingQuery Make(ApiRequest request, out Refusal refusal)
        {
            (BlockingQuery query, refusal) = (new EmptyQuery(), default);
            made.Add(new WeakReference(query));
            return query;
        }

        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Map = (routes, _) => routes.Map("GET", "/v1/sample", new ReadEndpoint(Make).HandleAsync, RouteRules.Read),
        });
        for (int i = 0; i < 20; i++)
            Assert.Equal(200, (await server.GetAsync($"/v1/sample?filter=Name+matches+a{i}")).Status);

        GC.Collect();

        // The last request may not have ended.
        Assert.InRange(made.Count(static query => query.IsAlive), 0, 1);
    }

    private sealed class EmptyQuery : BlockingQuery
    {
        public override WatchTopic Topic => WatchTopic.Table(WatchTable.Nodes);

        public override long IndexOf(StateRoot root) => 1;

        public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
        {
            json.Null();
            return ReadOutcome.Found;
        }
    }
}
