using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Sockets;
using Praetor.Transport.Tls;

namespace Praetor.Transport.Rpc;

/// <summary>An established connection that the server has accepted.</summary>
internal sealed class DialedConnection(Stream stream, PipeReader input, Welcome welcome) : IDisposable
{
    /// <summary>Receives outgoing frames.</summary>
    public Stream Output { get; } = stream;

    /// <summary>Delivers incoming frames.</summary>
    public PipeReader Input { get; } = input;

    /// <summary>Identity and abilities of the server.</summary>
    public Welcome Welcome { get; } = welcome;

    /// <inheritdoc/>
    public void Dispose() => Output.Dispose();
}

/// <summary>Establishes connections to servers: TCP, TLS if configured, then the hello. Thread-safe.</summary>
internal sealed class Dialer(NodeIdentity identity, RpcOptions options, TlsContext? tls, TimeProvider time)
{
    private const int ReadBytes = 16 * 1024;
    private const int MaxRefusalBytes = 16 * 1024;

    /// <summary>Id of this server's cluster, as the next hello sends it.</summary>
    public string ClusterId => identity.ClusterId();

    /// <summary>Leads to the servers of other datacenters. Null: they are dialed directly.</summary>
    public IGatewayRoutes? Gateways { get; set; }

    /// <summary>True if connections use TLS.</summary>
    public bool UsesTls => tls is { Settings.IsOutgoing: true };

    /// <summary>Connects within <paramref name="timeout"/>.</summary>
    /// <exception cref="ServerCallException">The server cannot be reached; nothing has run.</exception>
    public Task<DialedConnection> DialAsync(ServerAddress to, Lane lane, TimeSpan timeout, CancellationToken cancellation) => Gateways is { } routes && to.Datacenter.Length > 0
        ? DialThroughGatewayAsync(routes, to, lane, timeout, cancellation)
        : DialAsync(to, serverName: null, lane, timeout, cancellation);

    /// <summary>Connects to exactly this address. A server name only changes the TLS hello, not what the certificate must prove.</summary>
    public async Task<DialedConnection> DialAsync(ServerAddress to, string? serverName, Lane lane, TimeSpan timeout, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            // A mesh gateway of another datacenter has no route back to the address that this server has in its LAN.
            Socket socket = await ConnectAsync(to.Address, serverName is null ? options.SourceAddress : null, either.Token).ConfigureAwait(false);
            return await GreetAsync(socket, to, serverName, lane, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timer.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw Failed(to, $"no connection within {timeout.TotalSeconds:0.#}s", null);
        }
        catch (Exception cause) when (cause is SocketException or IOException or AuthenticationException or InvalidDataException or FormatException)
        {
            throw Failed(to, cause.Message, cause);
        }
    }

    /// <summary>The exception for an unreachable server.</summary>
    public static ServerCallException Failed(ServerAddress to, string reason, Exception? cause) =>
        new($"failed to connect to server {to.Id}{(to.Id.Length > 0 ? " " : "")}at {to.Address}: {reason}", mayHaveRun: false, cause);

    /// <summary>Opens a TCP connection to host:port, from a source address if one is given.</summary>
    public static async Task<Socket> ConnectAsync(string address, IPAddress? source, CancellationToken cancellation)
    {
        IPEndPoint endPoint = await ResolveAsync(address, cancellation).ConfigureAwait(false);
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            SocketTuning.SetKeepAlive(socket);
            if (source?.AddressFamily == endPoint.AddressFamily)
                BoundSocket.SetSource(socket, source);
            await socket.ConnectAsync(endPoint, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Connects to a server of another datacenter through the first mesh gateway that leads there (datacenters 5).</summary>
    private async Task<DialedConnection> DialThroughGatewayAsync(
        IGatewayRoutes routes, ServerAddress to, Lane lane, TimeSpan timeout, CancellationToken cancellation)
    {
        if (!UsesTls)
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

    private static async ValueTask<IPEndPoint> ResolveAsync(string address, CancellationToken cancellation)
    {
        if (GoAddress.TryParseEndPoint(address, out IPEndPoint? endPoint))
            return endPoint;
        int colon = address.LastIndexOf(':');
        if (colon <= 0 || !ushort.TryParse(address.AsSpan(colon + 1), out ushort port))
            throw new FormatException($"{(address.Length == 0 ? "no address is known" : "the address is not host:port")}");
        if (GoAddress.Ambiguity(address) is { } reason)
            throw new FormatException(reason);
#pragma warning disable RS0030 // This project cannot see SystemResolver, and has just made its check.
        IPAddress[] found = await Dns.GetHostAddressesAsync(address[..colon], cancellation).ConfigureAwait(false);
#pragma warning restore RS0030
        return found.Length > 0 ? new IPEndPoint(found[0], port) : throw new FormatException("the name has no address");
    }

    private async Task<DialedConnection> GreetAsync(Socket socket, ServerAddress to, string? serverName, Lane lane, CancellationToken cancellation)
    {
        SocketTuning.SetUnacknowledgedTimeout(socket, options.UnacknowledgedTimeoutOf(lane));
        Stream stream = new NetworkStream(socket, ownsSocket: true);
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
            PipeReader input = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: ReadBytes, leaveOpen: true, useZeroByteReads: true));
            Welcome welcome = await ReadWelcomeAsync(input, cancellation).ConfigureAwait(false);
            // Each datacenter is a cluster of its own.
            return to.Datacenter.Length == 0 && identity.OtherCluster(to.Id, welcome.ClusterId) is { } reason ? throw new InvalidDataException(reason) : new DialedConnection(stream, input, welcome);
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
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
        var buffer = new FrameBuffer();
        buffer.AppendRaw(Hello.Preface);
        buffer.Append(FrameType.Hello, FrameFlags.None, 0, 0, hello.Encode());
        byte[] bytes = buffer.Memory.ToArray();
        buffer.Release();
        return bytes;
    }

    private static async Task<Welcome> ReadWelcomeAsync(PipeReader input, CancellationToken cancellation)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellation).ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            FrameRead found = FrameReader.TryRead(ref buffer, MaxRefusalBytes, out FrameHeader header, out ReadOnlySequence<byte> body);
            byte[] bytes = found == FrameRead.Frame ? body.ToArray() : [];
            input.AdvanceTo(buffer.Start, found == FrameRead.Frame ? buffer.Start : read.Buffer.End);
            switch (found)
            {
                case FrameRead.Frame when header.Type == FrameType.Welcome:
                    return Welcome.Decode(bytes);
                case FrameRead.Frame when header.Type == FrameType.Refused:
                    throw new InvalidDataException(System.Text.Encoding.UTF8.GetString(bytes));
                case FrameRead.Incomplete when !read.IsCompleted:
                    continue;
                case FrameRead.Incomplete:
                    throw new EndOfStreamException("the connection was closed during the handshake");
                default:
                    throw new InvalidDataException("the other side does not speak Praetor's server protocol");
            }
        }
    }
}
