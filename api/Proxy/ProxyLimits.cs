using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy;

/// <summary>The limits that hold unless a plan names others. Most are Envoy's defaults (dataplane 11.1, 12.1, 12.4, 12.7).</summary>
internal static class ProxyLimits
{
    /// <summary>Size of a read buffer. A connection holds one only while bytes are under way. The largest head fits in.</summary>
    public const int BufferBytes = 64 * 1024;

    /// <summary>HTTP/2 has the limits of HTTP/1.1.</summary>
    public static int MaxHeadBytes => Http1Policy.Strict.MaxHeadBytes;

    public static int MaxHeaders => Http1Policy.Strict.MaxHeaders;

    /// <summary>Of a request that may be retried, and of a gRPC response for an HTTP/1.1 client.</summary>
    public const int MaxKeptBodyBytes = 1024 * 1024;

    /// <summary>Connections, waiting requests and running requests of a cluster, each; also the streams of an HTTP/2 connection.</summary>
    public const int Concurrency = 1024;

    /// <summary>HTTP/1.1 connections that are opened at the same time to a near instance, and to a far one.</summary>
    public const int FewOpenings = 4, MaxOpenings = 32;

    /// <summary>What a client may send on an HTTP/2 stream that is not read. It is all that a stalled upload holds.</summary>
    public const int StreamWindowBytes = 768 * 1024;

    /// <summary>How many of these windows a connection to a gateway may fill. Any client on the network can open one.</summary>
    public const int StalledStreamsOfVisitor = 16;

    /// <summary>Per cluster, so that retries do not multiply the load of a failing service.</summary>
    public const int MaxConcurrentRetries = 3;

    /// <summary>For a client to finish its TLS handshake. Until then it is anonymous.</summary>
    public static readonly TimeSpan Handshake = TimeSpan.FromSeconds(15);

    /// <summary>From the first to the last byte of a request's head, so that a trickle cannot hold a buffer.</summary>
    public static readonly TimeSpan Head = TimeSpan.FromSeconds(60);

    public static readonly TimeSpan Connect = TimeSpan.FromSeconds(5);

    /// <summary>How long an instance is avoided whose host name has not resolved. Envoy resolves names as often.</summary>
    public static readonly TimeSpan Unresolved = TimeSpan.FromSeconds(5);

    /// <summary>Enough openings run at once for one to end in this time, so a pool grows by 125 connections a second or more.</summary>
    public static readonly TimeSpan OpeningPace = TimeSpan.FromMilliseconds(8);

    public static readonly TimeSpan IdleRequest = TimeSpan.FromTicks(RouteTimeout.DefaultIdleNs / TimeSpan.NanosecondsPerTick);

    /// <summary>For a service to ask for a body with status 100, or to refuse it. Then the proxy asks. curl waits as long.</summary>
    public static readonly TimeSpan Continue = TimeSpan.FromSeconds(1);

    /// <summary>A client of an HTTP listener that sends nothing for so long may be waiting for the greeting of another protocol.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan IdleConnection = TimeSpan.FromHours(1);

    /// <summary>A busy client sends its next request within this time. The response then announces the end, and no request meets a closed connection.</summary>
    public static readonly TimeSpan IdleWhileDraining = TimeSpan.FromMilliseconds(500);

    /// <summary>How long new HTTP/2 streams are served after a GOAWAY. Kestrel accepts them for as long as the client keeps one open.</summary>
    public static readonly TimeSpan StreamsWhileDraining = TimeSpan.FromSeconds(15);

    /// <summary>How long the connections of a removed listener may go on.</summary>
    public static readonly TimeSpan RemovedListener = TimeSpan.FromMinutes(10);

    /// <summary>For a client to read its last response. Closing a socket with unread bytes would reset the connection before that.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    /// <summary>Between two rounds of housekeeping, and between two looks at a client that waits for its response.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Stands for no limit, and can be added to a time without an overflow.</summary>
    public static readonly TimeSpan Never = TimeSpan.FromDays(100 * 365);

    /// <summary>Reads a duration of a plan: 0 is the default, negative is no limit.</summary>
    public static TimeSpan Of(long nanoseconds, TimeSpan otherwise) => nanoseconds == 0 ? otherwise : nanoseconds < 0 ? Never : TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
}
