using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Tls;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Transport.Rpc;

/// <summary>An accepted connection after its handshake.</summary>
/// <param name="Hello">Identity of the caller and purpose of the connection.</param>
/// <param name="NotServer">Reason why the caller does not count as a server of this datacenter; null if it is one.</param>
/// <param name="Input">Delivers incoming frames.</param>
/// <param name="Output">Receives outgoing frames.</param>
internal sealed record AcceptedConnection(Hello Hello, string? NotServer, FrameInput Input, Stream Output)
{
    /// <summary>The role that the caller has proven.</summary>
    public CallerRole Role => Hello.IsNewcomer ? CallerRole.Newcomer : NotServer is null ? CallerRole.Server : CallerRole.Client;

    /// <summary>Returns null if the caller may use the method, otherwise the reason for the caller.</summary>
    public string? Refusal(MethodForm form, byte method) => CallerRights.Allow(Role, form, (ServerMethod)method) ? null
        : Role == CallerRole.Newcomer ? "a caller without a certificate may only ask for one"
        : CallerRights.Allow(CallerRole.Server, form, (ServerMethod)method) ? $"{(ServerMethod)method} is for servers only: {NotServer}"
        : $"method {method} is not known";
}

/// <summary>
/// Handshake of an accepted connection. The first byte tells TLS from plain; then the hello arrives and is accepted or refused with a
/// reason. It owns the connection's streams.
/// </summary>
internal sealed class ServerHandshake(NodeStream plain, NodeIdentity identity, TlsContext? tls) : IDisposable
{
    // First byte of a TLS handshake record.
    private const byte TlsHandshake = 0x16;

    // The highest role that the caller may claim. Without verify_incoming, claims need no proof.
    private CallerRole _proven = CallerRole.Newcomer;
    private SslStream? _secured;

    // What is known of a caller that is not accepted.
    private Hello? _hello;
    private RefusalCause _cause = RefusalCause.Hello;
    private bool _hasBegunTls;
    private bool _hasPreface;
    private bool _isAccepted;

    // The stream with the hello of a caller that was refused before it.
    private Stream? _unread;

    /// <summary>The stream on which the caller can be told of a refusal; null while there is none.</summary>
    public Stream? Output { get; private set; }

    /// <summary>Returns the connection, which is still owed its welcome.</summary>
    /// <exception cref="RpcDropException">The caller is refused.</exception>
    public async Task<AcceptedConnection> AcceptAsync()
    {
        if (await plain.PeekAsync().ConfigureAwait(false) == TlsHandshake)
            await SecureAsync().ConfigureAwait(false);
        else if (tls is { Settings.VerifyIncoming: true })
            throw RefuseBeforeHello(plain, RefusalCause.NoCertificate, new RpcDropException(RpcDrop.Plaintext));
        else
            (_proven, Output) = (CallerRole.Server, plain);
        FrameInput input = await ReadPrefaceAsync(Output!).ConfigureAwait(false);
        _hello = await ReadHelloAsync(input).ConfigureAwait(false);
        var accepted = new AcceptedConnection(_hello, Judge(_hello), input, Output!);
        _isAccepted = true;
        return accepted;
    }

    /// <summary>Reads the hello of a caller that was refused before it, for <see cref="RefusedAt"/>. Agents send it unasked.</summary>
    public async Task ReadNameAsync()
    {
        try
        {
            if (_unread is not null)
                _hello = await ReadHelloAsync(await ReadPrefaceAsync(_unread).ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // It stays without a name.
        }
    }

    /// <summary>Describes a caller that was not accepted. Null if nothing shows an agent, as with a port scan or a health check.</summary>
    public RefusedCaller? RefusedAt(IPAddress source)
    {
        if (_isAccepted)
            return null;
        if (_hello is not null)
            return _hello is { IsServer: false, NodeName.Length: > 0 } ? new(source, _hello.NodeName, _cause) : null;
        if (_hasPreface)
            return new(source, "", RefusalCause.Hello);
        // Without a certificate here, the name that the caller asks for is never read.
        bool wantsServer = _secured?.TargetHostName.StartsWith("server.", StringComparison.Ordinal) ?? _hasBegunTls;
        return wantsServer ? new(source, "", RefusalCause.Handshake) : null;
    }

    public void Dispose()
    {
        plain.Dispose();
        _secured?.Dispose();
    }

    private static RefusalCause CauseOf(CertificateFault fault) => fault.Alert switch
    {
        TlsAlert.HandshakeFailure => RefusalCause.NoCertificate,
        TlsAlert.CertificateExpired => RefusalCause.CertificateDates,
        _ => RefusalCause.UntrustedCertificate,
    };

    private RpcDropException RefuseBeforeHello(Stream input, RefusalCause cause, RpcDropException refusal)
    {
        _unread = input;
        _cause = cause;
        return refusal;
    }

    private async Task SecureAsync()
    {
        _hasBegunTls = true;
        if (tls is not { HasCertificate: true })
            throw new RpcDropException(RpcDrop.TlsFailed, "no certificate is configured here");
        _secured = new SslStream(plain);
        CertificateFault? fault = CertificateFault.Missing;
        try
        {
            await _secured.AuthenticateAsServerAsync(tls.NodeOptions(judged => (_proven, fault) = judged)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException)
        {
            // The alert of an agent that refuses a certificate says only "internal error".
            throw new RpcDropException(RpcDrop.TlsFailed, CertificateFault.AlertIn(failure) is { } alert
                ? $"{alert}. The caller may not trust this server's certificate; its log says why"
                : failure.GetBaseException().Message);
        }

        Output = _secured;
        if (fault is not null)
        {
            throw RefuseBeforeHello(_secured, CauseOf(fault),
                new RpcDropException(RpcDrop.TlsFailed, fault.Text) { ForCaller = $"{CertificateFault.CallerRefused}: {fault.Text}" });
        }
    }

    private async Task<FrameInput> ReadPrefaceAsync(Stream input)
    {
        byte[] next = new byte[1];
        for (int at = 0; at < Hello.Preface.Length; at++)
        {
            await input.ReadExactlyAsync(next).ConfigureAwait(false);
            if (next[0] != Hello.Preface[at])
                throw new RpcDropException(RpcDrop.NotThisProtocol, "this port speaks Praetor's server protocol");
        }

        _hasPreface = true;
        return new FrameInput(input);
    }

    private static async Task<Hello> ReadHelloAsync(FrameInput input)
    {
        try
        {
            if (!await input.NextAsync(Hello.MaxBytes).ConfigureAwait(false))
                throw new EndOfStreamException();
            if (input.Header is not { Type: FrameType.Hello, Flags: FrameFlags.None, StreamId: 0 })
                throw input.Unexpected();
            byte[] body = input.Copy(Hello.MaxBytes);
            byte version = Hello.VersionOf(body);
            return version == Hello.CurrentVersion ? Hello.Decode(body) : throw new RpcDropException(
                RpcDrop.WrongVersion, $"wrong protocol version: this server speaks {Hello.CurrentVersion}, the caller {version}");
        }
        catch (RpcDropException wrong) when (wrong.Drop is not (RpcDrop.WrongVersion or RpcDrop.FrameCut))
        {
            throw new RpcDropException(RpcDrop.MalformedHello, "the first frame is no hello");
        }
        catch (InvalidDataException malformed)
        {
            throw new RpcDropException(RpcDrop.MalformedHello, $"malformed hello: {malformed.Message}");
        }
    }

    /// <summary>Throws if a hello is refused. Returns <see cref="AcceptedConnection.NotServer"/>.</summary>
    private string? Judge(Hello hello)
    {
        if (!hello.Features.HasFlag(Features.Required))
            throw new RpcDropException(RpcDrop.WrongVersion, $"agent {Quoted(hello.NodeName)} {Hello.TooOld}");
        (RpcDrop whyNotServer, string? notServer) = JudgeRole(hello);
        (string id, string wanted) = (Quoted(identity.NodeId), Quoted(hello.WantedServerId));
        if (hello.IsNewcomer)
            return notServer;
        if (_proven == CallerRole.Newcomer)
        {
            _cause = RefusalCause.NoCertificate;
            throw new RpcDropException(RpcDrop.TlsFailed, "the caller has no certificate");
        }

        if (hello.WantedDatacenter != identity.Datacenter)
            throw new RpcDropException(RpcDrop.WrongDatacenter,
                $"wrong datacenter: this server is in {Quoted(identity.Datacenter)}, the caller wants {Quoted(hello.WantedDatacenter)}");
        if (hello.WantedServerId.Length > 0 && hello.WantedServerId != identity.NodeId)
            throw new RpcDropException(RpcDrop.WrongServer, $"wrong server: this is {id}, the caller wants {wanted}");
        if (hello.NodeId == identity.NodeId)
            throw new RpcDropException(RpcDrop.SameId, $"the caller has the node id of this server, {id} ({Quoted(identity.NodeName)})");
        return notServer is null || hello.Lane is Lane.Calls or Lane.AgentStream ? notServer
            : throw new RpcDropException(whyNotServer, notServer);
    }

    /// <summary>
    /// Returns the reason why the caller does not count as a server of this datacenter, or null. Where certificates are required, the hello
    /// alone is no proof.
    /// </summary>
    private (RpcDrop Drop, string? Reason) JudgeRole(Hello hello)
    {
        if (!hello.IsServer)
            return (RpcDrop.NotAServer, "the caller is no server");
        if (hello.Datacenter != identity.Datacenter)
            return (RpcDrop.WrongDatacenter, $"wrong datacenter: this server is in {Quoted(identity.Datacenter)}, the caller in {Quoted(hello.Datacenter)}");
        if (identity.OtherCluster(Quoted(hello.NodeName), hello.ClusterId) is { } otherCluster)
            return (RpcDrop.WrongCluster, otherCluster);
        return tls is null || _proven == CallerRole.Server
            ? (default, null)
            : (RpcDrop.NotAServer, $"the caller's certificate is not valid for {tls.Settings.ServerHostname}");
    }

    /// <summary>Escapes control characters, because names from outside appear in logs and terminals.</summary>
    private static string Quoted(string name)
    {
        const int maxCharacters = 128;
        return $"\"{new string([.. name.Take(maxCharacters).Select(static letter => char.IsControl(letter) ? '?' : letter)])}\"";
    }
}
