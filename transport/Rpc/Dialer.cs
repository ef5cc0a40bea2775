using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;
using TlsContext = Praetor.Transport.Tls.TlsContext;

namespace Praetor.Transport.Rpc;

/// <summary>An established connection that the server has accepted.</summary>
/// <param name="Plain">The connection below TLS. Any thread may dispose it, which ends all waits.</param>
/// <param name="Output">Receives outgoing frames.</param>
/// <param name="Input">Delivers incoming frames.</param>
/// <param name="Welcome">Identity and abilities of the server.</param>
internal sealed record DialedConnection(Stream Plain, Stream Output, FrameInput Input, Welcome Welcome) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => Output.Dispose();
}

/// <summary>Establishes connections to servers: TCP, TLS if configured, then the hello. Thread-safe.</summary>
internal sealed class Dialer(NodeIdentity identity, RpcOptions options, TlsContext? tls, TimeProvider time)
{
    /// <summary>Id of this server's cluster, as the next hello sends it.</summary>
    public string ClusterId => identity.ClusterId();

    /// <summary>True if this node is a server.</summary>
    public bool IsServer => identity.IsServer;

    /// <summary>Leads to the servers of other datacenters. Null: they are dialed directly.</summary>
    public IGatewayRoutes? Gateways { get; set; }

    /// <inheritdoc cref="RpcClient.OnDialed"/>
    public Action<RequestFailure?>? OnDialed { get; set; }

    /// <summary>Connects within <paramref name="timeout"/>. A direct connection is read on <paramref name="loop"/>, if given.</summary>
    /// <exception cref="ServerCallException">The server cannot be reached; nothing has run.</exception>
    public Task<DialedConnection> DialAsync(
        ServerAddress to, Lane lane, TimeSpan timeout, CancellationToken cancellation, EpollLoop? loop = null) =>
        Gateways is { } routes && to.Datacenter.Length > 0
            ? DialThroughGatewayAsync(routes, to, lane, timeout, cancellation)
            : DialAsync(to, serverName: null, lane, timeout, cancellation, loop);

    /// <summary>Connects to exactly this address. A server name only changes the TLS hello, not what the certificate must prove.</summary>
    public async Task<DialedConnection> DialAsync(
        ServerAddress to, string? serverName, Lane lane, TimeSpan timeout, CancellationToken cancellation, EpollLoop? loop = null)
    {
        using var timer = time.Deadline(timeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            // A mesh gateway of another datacenter has no route back to the address that this server has in its LAN.
            IPAddress? source = serverName is null ? options.SourceAddress : null;
            IPEndPoint endPoint = await ResolveAsync(to.Address, options.LookUp, either.Token).ConfigureAwait(false);
            Stream plain = await ConnectAsync(endPoint, source, either.Token, options.UnacknowledgedTimeoutOf(lane), loop)
                .ConfigureAwait(false);
            using CancellationTokenRegistration ending = either.Token.Register(plain.Dispose);
            DialedConnection dialed = await GreetAsync(plain, to, serverName, lane, either.Token).ConfigureAwait(false);
            OnDialed?.Invoke(null);
            return dialed;
        }
        catch (Exception) when (either.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Failed(to, $"no connection within {timeout.TotalSeconds:0.#}s", null);
        }
        catch (Exception cause) when (cause is SocketException or IOException or AuthenticationException or InvalidDataException or FormatException)
        {
            OnDialed?.Invoke(RequestFailure.OfWire(cause.Message));
            throw Failed(to, cause.Message, cause);
        }
    }

    /// <summary>The exception for an unreachable server.</summary>
    public static ServerCallException Failed(ServerAddress to, string reason, Exception? cause) =>
        new($"failed to connect to server {to.Id}{(to.Id.Length > 0 ? " " : "")}at {to.Address}: {reason}", mayHaveRun: false, cause);

    /// <summary>Opens a TCP connection, from a source address if one is given.</summary>
    public static async Task<Stream> ConnectAsync(
        IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation, TimeSpan unacknowledged = default, EpollLoop? loop = null)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        LoopSocket? onLoop = loop is null ? null : new LoopSocket(socket);
        try
        {
            UnsentBytes.Limit(socket);
            if (source?.AddressFamily == endPoint.AddressFamily)
                BoundSocket.SetSource(socket, source);
            await (onLoop?.ConnectAsync(endPoint, loop!, cancellation) ?? socket.ConnectAsync(endPoint, cancellation).AsTask())
                .ConfigureAwait(false);
            KeepAlive.SetBetweenNodes(socket, unacknowledged);
            return onLoop is null ? new NetworkStream(socket, ownsSocket: true) : new NodeStream(onLoop);
        }
        catch
        {
            onLoop?.Dispose();
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to a server of another datacenter through the first mesh gateway that leads there (datacenters 5).</summary>
    private async Task<DialedConnection> DialThroughGatewayAsync(
        IGatewayRoutes routes, ServerAddress to, Lane lane, TimeSpan timeout, CancellationToken cancellation)
    {
        if (tls is not { Settings.IsOutgoing: true })
            throw Failed(to, "cannot dial via a mesh gateway when outgoing TLS is disabled", null);
        IReadOnlyList<GatewayRoute> ways = routes.To(to);
        // A silent gateway must leave time for the next one.
        TimeSpan timeoutOfEach = ways.Count > 1 ? timeout / 2 : timeout;
        ServerCallException? last = null;
        foreach (GatewayRoute way in ways)
        {
            try
            {
                ServerAddress gateway = to with { Address = way.Gateway };
                DialedConnection connection = await DialAsync(gateway, way.ServerName, lane, timeoutOfEach, cancellation)
                    .ConfigureAwait(false);
                routes.OnConnected(to, way);
                return connection;
            }
            catch (ServerCallException failed)
            {
                last = failed;
            }
        }

        throw last ?? new ServerCallException(
            "Remote DC has no server currently reachable: no mesh gateway is known that leads there", mayHaveRun: false);
    }

    public static async ValueTask<IPEndPoint> ResolveAsync(string address, NameLookup? lookUp, CancellationToken cancellation)
    {
        if (GoAddress.TryParseEndPoint(address, out IPEndPoint? endPoint))
            return endPoint;
        int colon = address.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(address.AsSpan(colon + 1), out ushort port))
            throw new FormatException($"{(address.Length == 0 ? "no address is known" : "the address is not host:port")}");
        if (GoAddress.Ambiguity(address) is { } reason)
            throw new FormatException(reason);
        IPAddress[] found = lookUp is null ? [] : await lookUp(address[..colon], cancellation).ConfigureAwait(false);
        return found.Length > 0 ? new IPEndPoint(found[0], port) : throw new FormatException("the name has no address");
    }

    private async Task<DialedConnection> GreetAsync(
        Stream plain, ServerAddress to, string? serverName, Lane lane, CancellationToken cancellation)
    {
        Stream stream = plain;
        try
        {
            if (tls is { Settings.IsOutgoing: true })
            {
                var secured = new SslStream(stream);
                stream = secured;
                SslClientAuthenticationOptions client = tls.ClientOptions(to.Datacenter);
                client.TargetHost = serverName ?? client.TargetHost;
                await secured.AuthenticateAsClientAsync(client, cancellation).ConfigureAwait(false);
            }

            await stream.WriteAsync(HelloBytes(to, lane), cancellation).ConfigureAwait(false);
            var input = new FrameInput(stream);
            Welcome welcome = await ReadWelcomeAsync(input, cancellation).ConfigureAwait(false);
            if (!welcome.Features.HasFlag(Features.Required))
                throw new InvalidDataException($"the server {Hello.TooOld}");
            (plain as NodeStream)?.ReadsOnLoop = true;
            // Each datacenter is a cluster of its own.
            return to.Datacenter.Length == 0 && identity.OtherCluster(to.Id, welcome.ClusterId) is { } reason
                ? throw new InvalidDataException(reason)
                : new DialedConnection(plain, stream, input, welcome);
        }
        catch (Exception failure)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            // SslStream wraps the reason for which this side has refused a certificate, in words that say nothing.
            if (CertificateFault.Behind(failure) is { } fault)
                throw fault.ToException();
            throw;
        }
    }

    private byte[] HelloBytes(ServerAddress to, Lane lane)
    {
        var hello = new Hello
        {
            Lane = lane,
            Features = options.Features,
            IsServer = identity.IsServer,
            NodeId = identity.NodeId,
            NodeName = identity.NodeName,
            Datacenter = identity.Datacenter,
            WantedDatacenter = to.Datacenter.Length > 0 ? to.Datacenter : identity.Datacenter,
            WantedServerId = to.Id,
            ClusterId = ClusterId,
        };
        return [.. Hello.Preface, .. FrameHeader.Frame(FrameType.Hello, 0, hello.Encode())];
    }

    private static async Task<Welcome> ReadWelcomeAsync(FrameInput input, CancellationToken cancellation)
    {
        try
        {
            if (!await input.NextAsync(FrameInput.MaxTextBytes, cancellation).ConfigureAwait(false))
                throw new EndOfStreamException("the connection was closed during the handshake");
            return input.Header.Type == FrameType.Welcome ? Welcome.Decode(input.Borrow(FrameInput.MaxTextBytes))
                : throw (input.Header.Type == FrameType.Refused ? new InvalidDataException(input.Text) : (Exception)input.Unexpected());
        }
        catch (RpcDropException wrong) when (wrong.Drop != RpcDrop.FrameCut)
        {
            throw new InvalidDataException("the other side does not speak Praetor's server protocol");
        }
    }
}
