using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Tests.Transport;

/// <summary>What both sides learn of a connection that a client agent does not get.</summary>
public sealed class RefusedCallerTests : IDisposable
{
    private static readonly NodeIdentity s_client = new("id-2", "c1", "dc1", IsServer: false);

    private readonly TlsFiles _files = new();
    private readonly RecordedLog _log = new();
    private readonly TaskCompletionSource<RefusedCaller> _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("ca server incoming", "ca other outgoing", "c1", RefusalCause.UntrustedCertificate)]
    [InlineData("ca server incoming 1.3", "ca other outgoing 1.3", "c1", RefusalCause.UntrustedCertificate)]
    [InlineData("ca server incoming", "ca outgoing", "c1", RefusalCause.NoCertificate)]
    [InlineData("ca server incoming", "", "c1", RefusalCause.NoCertificate)]
    [InlineData("ca server incoming", "other-ca client outgoing", "", RefusalCause.Handshake)]
    [InlineData("ca server", "other-ca outgoing", "", RefusalCause.Handshake)]
    [InlineData("", "ca outgoing", "", RefusalCause.Handshake)]
    public async Task The_server_notes_the_name_of_a_refused_caller_and_the_cause(
        string ofServer, string ofClient, string name, RefusalCause cause)
    {
        await using RpcServer server = Start(ofServer);

        await FailAsync(server, s_client, _files.ContextOf(ofClient, "c"));

        Assert.Equal(new RefusedCaller(IPAddress.Loopback, name, cause), await _refused.Task);
    }

    [Fact]
    public async Task An_expired_certificate_has_its_own_cause()
    {
        await using RpcServer server = Start("ca server incoming");
        (string cert, string key) = _files.Ca.Issue("client.dc1.consul", "old", isExpired: true);
        var settings = new TlsSettings { CaFile = _files.Ca.CaFile, CertFile = cert, KeyFile = key, VerifyOutgoing = true };

        await FailAsync(server, s_client, TlsContext.Load(settings));

        Assert.Equal(RefusalCause.CertificateDates, (await _refused.Task).Cause);
    }

    [Fact]
    public async Task The_server_logs_that_a_caller_may_not_trust_it()
    {
        await using RpcServer server = Start("ca server");

        await FailAsync(server, s_client, _files.ContextOf("other-ca outgoing", "c"));
        while (!_log.Contains("TLS handshake failed"))
            await Task.Delay(5, TestContext.Current.CancellationToken);

        Assert.True(_log.Contains("may not trust this server's certificate"));
    }

    [Fact]
    public async Task A_refused_hello_names_the_caller()
    {
        await using RpcServer server = Start("");

        await FailAsync(server, s_client with { Datacenter = "dc2" }, tls: null);

        Assert.Equal(new RefusedCaller(IPAddress.Loopback, "c1", RefusalCause.Hello), await _refused.Task);
    }

    [Fact]
    public async Task Health_checks_are_no_refused_agents()
    {
        await using RpcServer server = Start("ca server incoming");
        await CheckAsync(server, static _ => Task.CompletedTask);
        await CheckAsync(server, static stream => stream.WriteAsync("POST / HTTP/1.1\r\n\r\n"u8.ToArray()).AsTask());
        await CheckAsync(server, async stream =>
        {
            await using var secured = new SslStream(stream, false, static (_, certificate, _, _) => certificate is not null);
            await secured.AuthenticateAsClientAsync("localhost");
        });
        while (server.ConnectionCount > 0)
            await Task.Delay(5, TestContext.Current.CancellationToken);

        await FailAsync(server, s_client, tls: null);

        Assert.Equal("c1", (await _refused.Task).NodeName);
    }

    [Theory]
    [InlineData("dc1", false, 1)]
    [InlineData("dc1", true, 0)]
    [InlineData("", false, 0)]
    public async Task Only_accepted_client_agents_count_as_connected(string datacenter, bool isServer, int expected)
    {
        NodeIdentity caller = s_client with { Datacenter = datacenter, IsServer = isServer };
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ClientIdentity = caller });

        await Record.ExceptionAsync(() => pair.CallAsync([1]));

        Assert.Equal(expected, pair.Server.Clients.Count());
    }

    [Theory]
    [InlineData("ca other outgoing", FailureKind.AgentRefused)]
    [InlineData("other-ca client outgoing", FailureKind.Unspecified)]
    [InlineData("ca client outgoing", null)]
    public async Task The_caller_learns_whether_its_certificate_is_refused(string ofClient, FailureKind? expected)
    {
        var tls = new RpcPairOptions
        {
            ServerTls = _files.ContextOf("ca server incoming", "s"),
            ClientTls = _files.ContextOf(ofClient, "c"),
        };
        await using RpcPair pair = await RpcPair.StartAsync(tls);
        List<FailureKind?> dialed = [];
        pair.Client.OnDialed = failure => dialed.Add(failure?.Kind);

        await Record.ExceptionAsync(() => pair.CallAsync([1]));

        Assert.Equal([expected], dialed);
    }

    private static async Task CheckAsync(RpcServer server, Func<Stream, Task> check)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(server.EndPoint);
        await check(socket.GetStream());
    }

    private static async Task FailAsync(RpcServer server, NodeIdentity caller, TlsContext? tls)
    {
        await using var client = new RpcClient(caller, new RpcOptions(), tls, TimeProvider.System, NullLogger.Instance);
        var to = new ServerAddress("id-1", server.EndPoint.ToString());
        await Assert.ThrowsAsync<ServerCallException>(
            () => client.CallAsync(to, ServerMethod.Http, new byte[1], TimeSpan.FromSeconds(30), default).AsTask());
    }

    private RpcServer Start(string tls)
    {
        var identity = new NodeIdentity("id-1", "s1", "dc1", IsServer: true);
        var server = new RpcServer(
            identity, new ScriptedCallee(), new RpcOptions(), _files.ContextOf(tls, "s"), TimeProvider.System, _log)
        {
            OnRefused = caller => _refused.TrySetResult(caller),
        };
        server.Start(new IPEndPoint(IPAddress.Loopback, 0));
        return server;
    }
}
