using Microsoft.AspNetCore.Server.Kestrel.Core;
using Praetor.Api.Config;
using Praetor.Api.Http.Connections;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Settings and limits of the gRPC ports (dataplane 1).</summary>
internal sealed record GrpcOptions(AgentConfig Config)
{
    private const int MaxStreams = 2048;
    private const int MaxHeaderBytes = 32 * 1024;

    /// <summary>The limit of the heap. Callers need no token to fill the next four bounds, so a small heap lowers them.</summary>
    public long HeapBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Longest message that is received. Decoding needs no token, and can take over 20 times its size.</summary>
    public int MaxMessageBytes => (int)Math.Min(8 << 20, HeapBytes / 64);

    /// <summary>Most bytes that all long messages may hold while they arrive.</summary>
    public int MaxArrivingBytes => (int)Math.Min(128 << 20, HeapBytes / 16);

    /// <summary>Most calls that wait for their request. Each may hold 64 KB in headers and bytes that do not count.</summary>
    public int MaxUnbegunCalls => (int)Math.Min(int.MaxValue, HeapBytes / 16 / (64 * 1024));

    /// <summary>Most connections without a successful request. Each takes about 30 KB, and what its window allows.</summary>
    public int MaxUnprovenConnections => (int)Math.Min(int.MaxValue, HeapBytes / (512 * 1024));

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
        limits.Http2.InitialConnectionWindowSize = (int)Math.Clamp(HeapBytes / 2048, 64 * 1024, 1024 * 1024);
        limits.Http2.KeepAlivePingDelay = KeepAliveInterval;
        limits.Http2.KeepAlivePingTimeout = KeepAliveTimeout;
    }
}
