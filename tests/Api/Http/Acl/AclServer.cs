using System.Text.Json;
using Praetor.Api.AuthMethods;
using Praetor.Api.Http;
using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>A server with access control. Ids of new objects are counted: the first one is <see cref="Id"/>(1).</summary>
internal sealed class AclServer : IAsyncDisposable
{
    private readonly TestServer _server;

    private AclServer(TestServer server) => _server = server;

    public TestServer Server => _server;

    public static async Task<AclServer> StartAsync(Caller? caller = null, string dataDirectory = "", TimeProvider? time = null)
    {
        int ids = 0;
        TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { JitterSeed = 1, NodeName = "n1", DefaultAclPolicy = "deny", HasAccessControl = true },
            Time = time ?? TimeProvider.System,
            Callers = caller is null ? null : new OneCaller(caller),
            Map = (routes, _) => new AclEndpoints("extend-cache", dataDirectory, () => Guid.Parse(Id(Interlocked.Increment(ref ids))), new LoginMethods(time ?? TimeProvider.System)).Map(routes),
        });
        AclPolicy management = AclBuiltIn.GlobalManagement;
        await server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        await server.Runtime.ProposeAsync(new SetPolicy(AclPolicyRecord.Of(management), AclWrite.Put).Encode(), CancellationToken.None);
        return new AclServer(server);
    }

    /// <summary>The id that the server gives to the n-th new object.</summary>
    public static string Id(int number) => $"11111111-1111-1111-1111-{number:D12}";

    /// <inheritdoc cref="TestServer.AssertAsync"/>
    public Task AssertAsync(string line) => _server.AssertAsync(line);

    /// <inheritdoc cref="TestServer.AssertAllAsync"/>
    public Task AssertAllAsync(string lines) => _server.AssertAllAsync(lines);

    /// <summary>Sends a request that succeeds, and reads its JSON.</summary>
    public async Task<JsonElement> JsonAsync(string method, string target, string? body = null)
    {
        Reply reply = await _server.SendAsync(method, target, body);
        Assert.True(reply.Status == 200, reply.Body);
        return JsonDocument.Parse(reply.Body).RootElement;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
