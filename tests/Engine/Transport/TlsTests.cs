using System.Text;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Transport;

public sealed class TlsTests : IDisposable
{
    private readonly TlsFiles _files = new();

    public void Dispose() => _files.Dispose();

    /// <summary>Columns: the server's settings, the caller's, and whether the call succeeds (gossip-raft 8.1).</summary>
    [Slow]
    [Theory]
    [InlineData("", "", true)]
    [InlineData("ca server", "", true)]
    [InlineData("ca server", "ca client", true)]
    [InlineData("ca server", "ca outgoing", true)]
    [InlineData("ca server 1.3", "ca outgoing 1.3", true)]
    [InlineData("ca server", "ca client outgoing", true)]
    [InlineData("", "ca outgoing", false)]
    [InlineData("ca other", "ca outgoing", false)]
    [InlineData("ca server", "other-ca outgoing", false)]
    [InlineData("ca server incoming", "", false)]
    [InlineData("ca server incoming", "ca client", false)]
    [InlineData("ca server incoming", "ca outgoing", false)]
    [InlineData("ca server incoming", "ca client outgoing", true)]
    [InlineData("ca server incoming", "ca other outgoing", false)]
    [InlineData("ca client", "ca outgoing", true)]
    [InlineData("ca client", "ca hostname", false)]
    [InlineData("ca server", "ca hostname", true)]
    [InlineData("ca server incoming hostname", "ca server hostname", true)]
    [InlineData("ca server incoming hostname", "ca client hostname", true)]
    public async Task A_call_is_answered_if_both_sides_settings_allow_it(string server, string client, bool isAllowed)
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf(server, "s"), ClientTls = _files.ContextOf(client, "c") });
        if (isAllowed)
        {
            Assert.Equal([1], await pair.CallAsync([1]));
            return;
        }

        ServerCallException failed = await Assert.ThrowsAsync<ServerCallException>(() => pair.CallAsync([1]));
        Assert.False(failed.MayHaveRun);
    }

    [Theory]
    [InlineData("ca server incoming hostname", "ca server hostname", true)]
    [InlineData("ca server incoming hostname", "ca client hostname", false)]
    [InlineData("ca server incoming", "ca client outgoing", true)]
    [InlineData("ca server hostname", "ca client hostname", true)]
    public async Task Raft_connections_need_a_server_certificate_if_both_verifications_are_on(string server, string client, bool isAllowed)
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf(server, "s"), ClientTls = _files.ContextOf(client, "c") });
        Task sent = pair.Client.SendStreamAsync(pair.To, ServerMethod.Snapshot, default, new MemoryStream(new byte[10]), reply: null, default);
        if (isAllowed)
        {
            await sent;
            pair.Client.Send(pair.To, ServerMethod.Raft, [1]);
            await pair.Callee.Received.WaitAsync();
            return;
        }

        ServerCallException failed = await Assert.ThrowsAsync<ServerCallException>(() => sent);
        Assert.EndsWith("the caller's certificate is not valid for server.dc1.consul", failed.Message, StringComparison.Ordinal);
        Assert.Equal(1, pair.Server.Drops[RpcDrop.NotAServer]);
    }

    [Fact]
    public async Task Large_bodies_and_streams_pass_through_tls()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf("ca server", "s"), ClientTls = _files.ContextOf("ca outgoing", "c") });
        byte[] body = new byte[500_000];
        new Random(5).NextBytes(body);
        byte[][] answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => pair.CallAsync(body)));
        Assert.All(answers, answer => Assert.Equal(body, answer));
        await pair.Client.SendStreamAsync(pair.To, ServerMethod.Snapshot, default, new MemoryStream(body), reply: null, default);
    }

    [Fact]
    public async Task A_plain_connection_to_a_server_that_verifies_is_closed_and_counted()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf("ca server incoming", "s") });
        await using Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Wire.Opening(Wire.NewHello()));
        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[RpcDrop.Plaintext]);
    }

    [Theory]
    [InlineData("ca server")]
    [InlineData("")]
    public async Task A_broken_tls_handshake_is_closed_and_counted(string server)
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf(server, "s") });
        await using Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Encoding.Latin1.GetBytes("\x16\x03\x01\0\x05hello and more"));
        while (!await Wire.IsClosedAsync(raw))
        {
            // A TLS alert may arrive before the end of the connection.
        }

        Assert.Equal(1, pair.Server.Drops[RpcDrop.TlsFailed]);
        Assert.Equal(0, pair.Server.Drops[RpcDrop.NotThisProtocol]);
    }

    [Fact]
    public async Task Agents_trust_the_issuing_CA_that_they_list_and_a_caller_of_another_one_learns_why_it_is_refused()
    {
        using Certificates issuing = new("Issuing", _files.Ca), sibling = new("Sibling", _files.Ca);
        await using RpcPair trusted = await PairAsync(issuing), refused = await PairAsync(sibling);

        await CallAsync(trusted);
        Exception failed = await Assert.ThrowsAsync<ServerCallException>(() => CallAsync(refused));

        const string Reason = "the certificate of the caller is refused: x509: certificate signed by unknown authority \"CN=Sibling\"";
        Assert.EndsWith(Reason, failed.Message, StringComparison.Ordinal);

        Task<RpcPair> PairAsync(Certificates caller) =>
            RpcPair.StartAsync(new RpcPairOptions { ServerTls = ContextOf(issuing), ClientTls = ContextOf(caller) });

        static async Task CallAsync(RpcPair pair) =>
            await pair.Client.CallAsync(pair.To, ServerMethod.Http, default, TimeSpan.FromSeconds(30), default);

        TlsContext ContextOf(Certificates issuer)
        {
            (string certificate, string key) = issuer.Issue("server.dc1.consul");
            var files = new TlsSettings { CaFile = issuing.CaFile, CertFile = certificate, KeyFile = key };
            return TlsContext.Load(files with { VerifyIncoming = true, VerifyOutgoing = true });
        }
    }

    [Fact]
    public async Task New_connections_use_reloaded_certificates()
    {
        TlsContext serverTls = _files.ContextOf("ca server", "s")!;
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = serverTls, ClientTls = _files.ContextOf("ca outgoing", "c") });
        Assert.Equal([1], await pair.CallAsync([1]));

        (string cert, string key) = _files.OtherCa.Issue("server.dc1.consul");
        serverTls.Reload(serverTls.Settings with { CertFile = cert, KeyFile = key });
        Assert.Equal([2], await pair.CallAsync([2]));
        await using var other = new RpcClient(new NodeIdentity("id-3", "n3", "dc1", IsServer: true), new RpcOptions(), _files.ContextOf("other-ca outgoing", "c"),
            TimeProvider.System, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        Assert.True((await other.CallAsync(pair.To, ServerMethod.Http, new byte[] { 3 }, TimeSpan.FromSeconds(30), default)).Span.SequenceEqual((ReadOnlySpan<byte>)[3]));
    }

    [Fact]
    public void A_failed_reload_changes_nothing()
    {
        TlsContext context = _files.ContextOf("ca server", "s")!;
        TlsSettings before = context.Settings;
        Assert.Throws<TlsSettingsException>(() => context.Reload(before with { CertFile = "/nonexistent/file" }));
        Assert.Same(before, context.Settings);
        Assert.True(context.HasCertificate);
    }

    [Theory]
    [InlineData("incoming", "VerifyIncoming set but no CA certificates were provided")]
    [InlineData("ca incoming", "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled")]
    [InlineData("outgoing", "VerifyOutgoing set but no CA certificates were provided")]
    [InlineData("hostname", "VerifyOutgoing set but no CA certificates were provided")]
    public void Contradictory_settings_are_refused(string words, string text) =>
        Assert.Equal(text, Assert.Throws<TlsSettingsException>(() => _files.ContextOf(words, "s")).Message);

    [Fact]
    public void Invalid_files_are_named_in_the_error()
    {
        string empty = Path.Combine(_files.Ca.Folder, "empty");
        Directory.CreateDirectory(empty);
        Assert.Equal("Error loading from CAPath: no CAs found",
            Assert.Throws<TlsSettingsException>(() => TlsContext.Load(new TlsSettings { CaPath = empty })).Message);
        string text = Path.Combine(empty, "text.pem");
        File.WriteAllText(text, "no certificate");
        Assert.Equal($"Error loading from CAPath: {text}: no certificates in it",
            Assert.Throws<TlsSettingsException>(() => TlsContext.Load(new TlsSettings { CaPath = empty })).Message);
        Assert.StartsWith("Failed to load cert/key pair: ",
            Assert.Throws<TlsSettingsException>(() => TlsContext.Load(new TlsSettings { CertFile = _files.Ca.CaFile, KeyFile = text })).Message, StringComparison.Ordinal);
        Assert.StartsWith("no matching TLS version found for x",
            Assert.Throws<TlsSettingsException>(() => TlsContext.Load(new TlsSettings { MinVersion = "x" })).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_of_CA_certificates_works_like_a_single_file()
    {
        string folder = Path.Combine(_files.Ca.Folder, "cas");
        Directory.CreateDirectory(folder);
        File.Copy(_files.Ca.CaFile, Path.Combine(folder, "a.pem"));
        File.Copy(_files.OtherCa.CaFile, Path.Combine(folder, "b.pem"));
        TlsContext client = TlsContext.Load(new TlsSettings { CaPath = folder, VerifyOutgoing = true });
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { ServerTls = _files.ContextOf("ca server", "s"), ClientTls = client });
        Assert.Equal([1], await pair.CallAsync([1]));
    }
}
