using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Ports;
using Praetor.Transport.Rpc;
using Praetor.Transport.Tls;

namespace Praetor.Tests.Transport;

/// <summary>Settings of an <see cref="RpcPair"/> that differ from the default.</summary>
internal sealed record RpcPairOptions
{
    public RpcOptions Server { get; init; } = new();

    public RpcOptions Client { get; init; } = new();

    public TlsContext? ServerTls { get; init; }

    public TlsContext? ClientTls { get; init; }

    public NodeIdentity ClientIdentity { get; init; } = new("id-2", "n2", "dc1", IsServer: true);

    public string ServerId { get; init; } = "id-1";

    public TimeProvider Time { get; init; } = TimeProvider.System;
}

/// <summary>A server with a scripted handler and a client, connected over loopback.</summary>
internal sealed class RpcPair : IAsyncDisposable
{
    private RpcPair(RpcServer server, RpcClient client, ScriptedCallee callee, RpcPairOptions options)
    {
        ClientIdentity = options.ClientIdentity;
        ClientTls = options.ClientTls;
        Server = server;
        Client = client;
        Callee = callee;
        To = new ServerAddress(options.ServerId, server.EndPoint.ToString());
    }

    public RpcServer Server { get; }

    public RpcClient Client { get; }

    public ScriptedCallee Callee { get; }

    public ServerAddress To { get; }

    public NodeIdentity ClientIdentity { get; }

    public TlsContext? ClientTls { get; }

    public static Task<RpcPair> StartAsync(RpcPairOptions? options = null, ScriptedCallee? callee = null)
    {
        options ??= new RpcPairOptions();
        callee ??= new ScriptedCallee();
        RpcServer server = NewServer(options, callee);
        server.Start(new IPEndPoint(IPAddress.Loopback, 0));
        var client = new RpcClient(options.ClientIdentity, options.Client, options.ClientTls, options.Time, NullLogger.Instance);
        return Task.FromResult(new RpcPair(server, client, callee, options));
    }

    public static RpcServer NewServer(RpcPairOptions options, ScriptedCallee callee) =>
        new(new NodeIdentity(options.ServerId, "n1", "dc1", IsServer: true), callee, options.Server, options.ServerTls, options.Time,
            NullLogger.Instance);

    /// <summary>Calls with a timeout that no working test reaches.</summary>
    public async Task<byte[]> CallAsync(byte[] request, CancellationToken cancellation = default) =>
        (await Client.CallAsync(To, ServerMethod.Http, request, TimeSpan.FromSeconds(30), cancellation)).ToArray();

    /// <summary>Opens a connection on which the test writes raw bytes.</summary>
    public async Task<NetworkStream> ConnectRawAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(Server.EndPoint);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }
}
