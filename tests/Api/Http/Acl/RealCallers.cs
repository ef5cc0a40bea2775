using Praetor.Api.AuthMethods;
using Praetor.Api.Http;
using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Txn;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Acl;

/// <summary>A server whose tokens, policies and roles are in the state. The secret of a token is <c>secret-of-NAME</c>, its accessor <see cref="Accessor"/>.</summary>
internal sealed class RealCallers : IAsyncDisposable
{
    private RealCallers(TestServer server) => Server = server;

    public TestServer Server { get; }

    public static async Task<RealCallers> StartAsync(LogLines? log = null)
    {
        TestServer? server = null;
        server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { JitterSeed = 1, NodeName = "n1", DefaultAclPolicy = "deny", HasAccessControl = true },
            Loggers = log ?? new LogLines(),
            Callers = new StateCallers(() => server!.Runtime.Root, "dc1", allowsByDefault: false, TimeProvider.System),
            Map = static (routes, _) =>
            {
                new AclEndpoints("extend-cache", "", Guid.NewGuid, new LoginMethods(TimeProvider.System)).Map(routes);
                TxnEndpoints.Map(routes);
                CatalogEndpoints.Map(routes);
            },
        });
        var callers = new RealCallers(server);
        await callers.ApplyAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode());
        return callers;
    }

    public static string Accessor(string name) => $"accessor-of-{name}";

    /// <summary>Stores a policy whose id is its name.</summary>
    public Task AddPolicyAsync(string name, string rules) => ApplyAsync(new SetPolicy(new AclPolicyRecord { Id = name, Name = name, Rules = rules }, AclWrite.Put).Encode());

    /// <summary>Stores a role whose id is its name.</summary>
    public Task AddRoleAsync(string name, params string[] policies) => ApplyAsync(new SetRole(new AclRole { Id = name, Name = name, PolicyIds = policies }, AclWrite.Put).Encode());

    public Task AddTokenAsync(string name, string[] policies, params string[] roles) => ApplyAsync(new SetToken(
        new AclToken { AccessorId = Accessor(name), SecretId = $"secret-of-{name}", PolicyIds = policies, RoleIds = roles }, AclWrite.Put).Encode());

    public Task<Reply> SendAsync(string token, string method, string target, string? body = null) => Server.SendAsync(method, target, body, ("X-Consul-Token", $"secret-of-{token}"));

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    private async Task ApplyAsync(CommandBuffer command) => Assert.True((await Server.Runtime.ProposeAsync(command, CancellationToken.None)).IsApplied);
}
