using System.Text;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>Some reads wait until their content changes, not only their index.</summary>
public class ContentWaitTests
{
    [Fact]
    public async Task A_change_that_leaves_the_content_equal_does_not_end_the_wait()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Map = static (routes, _) => routes.Map("GET", "/v1/test", static request => new KeyCountQuery().AnswerAsync(request), RouteRules.Read),
        });
        await server.PutAsync("/v1/kv/a", "1");
        Task<Reply> waiting = server.GetAsync($"/v1/test?index={server.Runtime.Root.Index}");
        await server.WaitForWaitersAsync(1);
        await server.PutAsync("/v1/kv/a", "2");
        await server.PutAsync("/v1/kv/a", "3");
        await server.PutAsync("/v1/kv/b", "1");
        Reply reply = await waiting;
        Assert.Equal(("2", server.Runtime.Root.Index), (reply.Body, reply.Index));
    }

    /// <summary>The number of keys, which stays equal when one is replaced.</summary>
    private sealed class KeyCountQuery : BlockingQuery
    {
        public override WatchTopic Topic => WatchTopic.KvPrefix([]);

        public override long IndexOf(StateRoot root) => root.Kv.TableIndex;

        public override object ContentOf(StateRoot root) => root.Kv.Count;

        public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
        {
            json.Raw(Encoding.ASCII.GetBytes(root.Kv.Count.ToString(System.Globalization.CultureInfo.InvariantCulture)));
            return ReadOutcome.Found;
        }
    }
}
