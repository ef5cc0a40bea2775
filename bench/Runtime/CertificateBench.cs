using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;

namespace Praetor.Bench.Runtime;

/// <summary>A certificate for a service: its request is checked and signed. After a change of the root, a server does this for all services of the datacenter.</summary>
[MemoryDiagnoser]
[ShortRunJob]
public class CertificateBench
{
    private ServerRuntime _server = null!;
    private SerialNumbers _serials = null!;
    private BuiltInAuthority _authority = null!;
    private AuthorityControl _control = null!;
    private CertificateIssuer _issuer = null!;
    private byte[] _request = [];

    [GlobalSetup]
    public async Task StartAsync()
    {
        _server = ServerRuntime.Start(new ServerOptions { ServerId = "s1", RpcAddress = "127.0.0.1:8300", Bootstrap = true },
            new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore()), TimeProvider.System, NullLogger.Instance);
        await _server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        _serials = new SerialNumbers(_server);
        _authority = new BuiltInAuthority(_serials, TimeProvider.System);
        var providers = new Dictionary<string, IAuthorityProvider> { [BuiltInAuthority.Name] = _authority };
        _control = new AuthorityControl(_server, providers, TimeProvider.System, NullLogger.Instance);
        _issuer = new CertificateIssuer(() => _server.Root, "dc1", providers, TimeProvider.System);
        await _control.ConfigureAsync(static _ => new AuthorityConfiguration(BuiltInAuthority.Name, "{\"CSRMaxPerSecond\":0}"u8.ToArray()), "", CancellationToken.None);
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(CertificateForm.Identity(SpiffeId.OfService(_server.Root.CertificateAuthority.TrustDomain, "dc1", "web").ToString()));
        _request = request.CreateSigningRequest();
    }

    [GlobalCleanup]
    public async Task StopAsync()
    {
        _control.Dispose();
        _authority.Dispose();
        _serials.Dispose();
        await _server.DisposeAsync();
    }

    [Benchmark]
    public Task<IssuedCertificate> Sign() => _issuer.SignAsync(_request, Caller.Unrestricted, CancellationToken.None);
}
