using Microsoft.AspNetCore.Server.Kestrel.Core;
using Praetor.Api.Config;
using Praetor.Api.Http.Connections;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Settings and limits of the gRPC ports (dataplane 1).</summary>
internal sealed record GrpcOptions(AgentConfig Config)
{
    private const int MaxStreams = 2048;
    private const int MaxHeaderBytes = 32 * 1024;

    /// <summary>Gives the bounds that callers can fill without a token. A small heap lowers them.</summary>
    public HostShape Host { get; init; } = HostShape.Current;

    /// <summary>A connection without traffic is pinged after this time.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = Config.Raft.GrpcKeepaliveInterval;

    /// <summary>It is closed if the answer takes longer than this.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = Config.Raft.GrpcKeepaliveTimeout;

    /// <summary>Time for TLS and the first bytes of HTTP/2.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>False to use the runtime's sockets even where event loops are available.</summary>
    public bool UseEventLoops { get; init; } = Config.Http.UseEventLoops;

    /// <summary>Owner and mode of Unix sockets.</summary>
    public UnixSocketFile UnixSockets { get; init; } = Config.Addresses.SocketFile;

    /// <summary>Sets Kestrel's limits.</summary>
    public void Limit(KestrelServerLimits limits)
    {
        Http2Connection.Limit(limits, MaxHeaderBytes);
        limits.Http2.MaxStreamsPerConnection = MaxStreams;
        limits.Http2.InitialConnectionWindowSize = Host.GrpcWindowBytes;
        limits.Http2.KeepAlivePingDelay = KeepAliveInterval;
        limits.Http2.KeepAlivePingTimeout = KeepAliveTimeout;
    }
}
