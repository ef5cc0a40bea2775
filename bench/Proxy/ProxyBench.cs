using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using BenchmarkDotNet.Attributes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Mesh;

namespace Praetor.Bench.Proxy;

/// <summary>A request and its response through two hops with mutual TLS between them. Client and service allocate nothing, so all bytes are the proxy's and its runtime's.</summary>
[MemoryDiagnoser]
[ShortRunJob]
public class ProxyBench
{
    private const string Identity = "spiffe://td.consul/ns/default/dc/dc1/svc/db";

    private readonly byte[] _buffer = new byte[8192];
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly MeshProxy _proxy = new(TimeProvider.System, NullLoggerFactory.Instance, new Meter("bench"));
    private readonly TcpListener _service = new(IPAddress.Loopback, 0);
    private Socket? _served;

    /// <summary>What is spoken between the hops.</summary>
    [Params("tcp", "http", "http2")]
    public string Protocol { get; set; } = "";

    [GlobalSetup]
    public async Task StartAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=db", key, HashAlgorithmName.SHA256) { CertificateExtensions = { CertificateForm.Identity(Identity) } };
        string pem = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1)).ExportCertificatePem();
        var certificates = new Dictionary<string, ProxyCertificate> { ["leaf"] = new(pem, key.ExportECPrivateKeyPem()) };
        _service.Start();
        await _proxy.ApplyAsync(new(PlanWith(inboundPort: 1), [pem], certificates));
        await _proxy.ApplyAsync(new(PlanWith(IPEndPoint.Parse(_proxy.Status.Listeners[0].Address).Port), [pem], certificates));
        _client.Connect(IPEndPoint.Parse(_proxy.Status.Listeners[1].Address));
    }

    [GlobalCleanup]
    public Task StopAsync() => _proxy.DisposeAsync().AsTask();

    [Benchmark]
    public int RoundTrip()
    {
        _client.Send("GET /orders/7 HTTP/1.1\r\nHost: db\r\nUser-Agent: bench\r\nAccept: */*\r\n\r\n"u8);
        (_served ??= _service.AcceptSocket()).Receive(_buffer);
        _served.Send("HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\n!"u8);
        int count;
        do
            count = _client.Receive(_buffer);
        while (_buffer[count - 1] != '!');
        return count;
    }

    private ProxyPlan PlanWith(int inboundPort) => new()
    {
        Node = "n",
        Id = "db",
        Kind = "connect-proxy",
        Service = "db",
        Datacenter = "dc1",
        TrustDomain = "td.consul",
        Identity = Identity,
        Roots = [],
        Listeners =
        [
            new("in", "127.0.0.1", 0) { Entrances = [PlanEntrance.To("service", Protocol) with { Tls = new("leaf", true, null), Access = new(true, []) }] },
            new("out", "127.0.0.1", 0) { Entrances = [PlanEntrance.To("db", Protocol)] },
        ],
        Clusters =
        [
            new("service") { Endpoints = [new("127.0.0.1", ((IPEndPoint)_service.LocalEndpoint).Port, true, 1)] },
            new("db") { Protocol = Protocol, Endpoints = [new("127.0.0.1", inboundPort, true, 1)], Tls = new("db", "leaf", [Identity]) },
        ],
    };
}
