namespace Praetor.Core.Mesh.Xds;

/// <summary>How many streams of proxies from the catalog one server keeps (dataplane 2.5).</summary>
/// <param name="Proxies">All registered sidecars and gateways; 0 while that is not known.</param>
/// <param name="HealthyServers">0 while that is not known.</param>
/// <param name="Balances">The setting <c>performance.enable_xds_load_balancing</c>.</param>
public readonly record struct XdsCapacity(int Proxies, int HealthyServers, bool Balances = true)
{
    /// <summary>The message, with the status ResourceExhausted, for a stream that is refused or drained.</summary>
    public const string Exhausted = "this server has too many xDS streams open, please try another";

    /// <summary>An even share and a tenth, rounded up. Null for no limit.</summary>
    public long? Limit =>
        Balances && Proxies > 0 && HealthyServers > 0 ? ((11L * Proxies) + (10L * HealthyServers) - 1) / (10L * HealthyServers) : null;

    public int DrainsPerSecond => Math.Clamp((Proxies - 256) / 256, 1, 10);

    public bool Admits(int openStreams) => Limit is not { } limit || openStreams < limit;

    /// <summary>When the next stream is to be ended, in microseconds of a steady clock. Null if none is too many.</summary>
    /// <param name="openStreams">Those that count against the limit.</param>
    /// <param name="nowUs">The present.</param>
    /// <param name="lastUs">When the last one was drained, if one was.</param>
    public long? DrainAt(int openStreams, long nowUs, long? lastUs)
    {
        if (Limit is not { } limit || openStreams <= limit)
            return null;
        return lastUs is { } last ? Math.Max(nowUs, last + (1_000_000 / DrainsPerSecond)) : nowUs;
    }
}
