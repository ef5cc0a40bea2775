using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Txn;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Forwarding;

/// <summary>Which requests a client agent may send to the next server when one dies before it answers (gossip-raft 8).</summary>
public sealed class RepeatedRequestTests
{
    private const string Get = """{"KV": {"Verb": "get", "Key": "a"}}""";

    [Theory]
    [InlineData("GET", "/v1/kv/a", "", true)]
    [InlineData("PUT", "/v1/kv/a", "1", false)]
    [InlineData("PUT", "/v1/session/renew/id", "", true)]
    [InlineData("PUT", "/v1/session/create", "", false)]
    [InlineData("POST", "/v1/discovery-chain/web", "{}", true)]
    [InlineData("PUT", "/v1/txn", $"[{Get}]", true)]
    [InlineData("PUT", "/v1/txn", $$$"""[{{{Get}}}, {"KV": {"Verb": "set", "Key": "a"}}]""", false)]
    [InlineData("PUT", "/v1/txn", """[{"KV": {"Verb": "of-a-later-release", "Key": "a"}}]""", false)]
    [InlineData("PUT", "/v1/txn", $"[{Get}", false)]
    public async Task The_route_decides(string method, string path, string body, bool expected)
    {
        bool? mayRepeat = null;
        var forwarder = new RequestForwarder((_, isRead, _, _) =>
        {
            mayRepeat = isRead;
            return new(ForwardedCodec.EncodeAnswer(200, new(), []));
        }, static _ => { });
        RouteTable state = new(), routes = new();
        KvEndpoints.Map(state);
        TxnEndpoints.Map(state);
        DiscoveryChainEndpoints.Map(state);
        new SessionEndpoints(TimeSpan.Zero, Guid.NewGuid).Map(state);
        routes.AddAll(state, route => route with { Handler = forwarder.ForwardAsync, Rules = route.Rules.Forwarded() });
        var services = new ApiServices(null, new HttpOptions(), new ManualTime(), NullLoggerFactory.Instance);
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "c1", null, method, path, null, Encoding.UTF8.GetBytes(body));

        await new ForwardedHttp(new ApiApplication(services, routes)).AnswerAsync(request.WrittenMemory, default);

        Assert.Equal(expected, mayRepeat);
    }
}
