using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Http.Agent.Connect;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Mesh.Local;
using Praetor.Tests.Runtime.Mesh.Local;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Agent.Connect;

/// <summary>The endpoints of an agent for the services of the mesh, in front of a <see cref="SigningDatacenter"/>.</summary>
internal sealed class MeshAgent : IAsyncDisposable
{
    private readonly LocalMesh _mesh;

    private MeshAgent(TestServer server, SigningDatacenter datacenter, LocalMesh mesh) => (Server, Datacenter, _mesh) = (server, datacenter, mesh);

    public TestServer Server { get; }

    public SigningDatacenter Datacenter { get; }

    /// <summary>Starts an agent.</summary>
    /// <param name="tokens">Rules by token; null without access control.</param>
    /// <param name="withoutIntention">The decision without an intention.</param>
    public static async Task<MeshAgent> StartAsync(Dictionary<string, string>? tokens = null, IntentionDecision? withoutIntention = null)
    {
        var datacenter = new SigningDatacenter(TimeProvider.System);
        var mesh = new LocalMesh(new(datacenter.AskAsync, TimeProvider.System), "dc1",
            withoutIntention ?? IntentionDecision.Default("", aclAllows: true), seed: 1, NullLogger.Instance);
        TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Callers = tokens is null ? null : new RuledCallers(tokens),
            Map = (routes, _) => ConnectEndpoints.Map(routes, mesh),
        });
        return new MeshAgent(server, datacenter, mesh);
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        await _mesh.DisposeAsync();
    }
}
