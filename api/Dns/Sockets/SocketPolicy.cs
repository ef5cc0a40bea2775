namespace Praetor.Api.Dns.Sockets;

/// <summary>Limits of the listeners, with their reasons.</summary>
internal static class SocketPolicy
{
    /// <summary>
    /// Kernel buffer of a UDP socket. It must hold a burst of a few thousand requests while the loop is not scheduled. The kernel may
    /// provide less.
    /// </summary>
    public const int UdpBufferBytes = 4 * 1024 * 1024;

    /// <summary>Number of consecutive receive errors after which a socket pauses for <see cref="RetryPause"/>.</summary>
    public const int MaxReceiveFailures = 1000;

    /// <summary>Pause before using a failing socket again, for example while no file handle is free.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    /// <summary>Maximum number of datagrams per system call. More gain nothing and delay the first reply.</summary>
    public const int UdpBatch = 32;

    /// <summary>Maximum time until the first query of a connection (dns 1).</summary>
    public static readonly TimeSpan FirstQueryTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Maximum time between two queries of a connection, and for sending a reply (dns 1).</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(8);

    /// <summary>Number of queries after which a connection is closed (dns 1).</summary>
    public const int MaxQueriesPerConnection = 128;

    /// <summary>Maximum number of connections per listener. Further ones wait in the kernel's backlog.</summary>
    public const int MaxConnections = 1024;

    /// <summary>
    /// Maximum number of connections per client address and listener, so that one client cannot lock out the others. Further ones are
    /// closed.
    /// </summary>
    public const int MaxConnectionsPerClient = MaxConnections / 4;

    /// <summary>Maximum number of connections waiting to be accepted.</summary>
    public const int Backlog = 512;

    /// <summary>Read buffer of a connection; grows only for a longer query.</summary>
    public const int ConnectionBufferBytes = 1024;

    /// <summary>With port 0: maximum number of TCP ports to try until the same UDP port is free.</summary>
    public const int MaxPortAttempts = 64;

    /// <summary>Maximum number of answers of one loop that wait for recursors or the leader.</summary>
    public const int MaxLaterAnswers = 4096;

    /// <summary>A loop that finds no more datagrams at a time keeps up with its clients.</summary>
    public const int CalmUdpBatch = 4;

    /// <summary>When its batches have exceeded that by so many datagrams, a further loop starts. A short burst starts none.</summary>
    public const int UdpBacklog = 4096;
}
