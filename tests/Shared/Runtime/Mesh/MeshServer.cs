using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Acl;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>A server in memory with a certificate authority, whose clock a test moves.</summary>
internal sealed class MeshServer : IAsyncDisposable
{
    private MeshServer(ServerRuntime server)
    {
        Server = server;
        Authority = new TestAuthority(server, Time);
    }

    /// <summary>Clock of the authority.</summary>
    public ManualTime Time { get; } = new();

    public ServerRuntime Server { get; }

    public TestAuthority Authority { get; }

    public static async Task<MeshServer> StartAsync(bool isSetUp = true)
    {
        var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
        var server = ServerRuntime.Start(new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true }, stores, TimeProvider.System, NullLogger.Instance);
        Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
        var mesh = new MeshServer(server);
        if (isSetUp)
            await mesh.Authority.StartAsync();
        return mesh;
    }

    /// <summary>Has a request signed for a caller who may do everything.</summary>
    public Task<IssuedCertificate> SignAsync(byte[] csr, Caller? caller = null) => Authority.Issuer.SignAsync(csr, caller ?? Caller.Unrestricted, CancellationToken.None);

    /// <summary>A new certificate of a service, with what follows it.</summary>
    public async Task<X509Certificate2Collection> LeafAsync(string service = "web")
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem((await SignAsync(TestAuthority.Csr(Authority.UriOf(service)))).Chain);
        return chain;
    }

    public async ValueTask DisposeAsync()
    {
        Authority.Dispose();
        await Server.DisposeAsync();
    }
}
