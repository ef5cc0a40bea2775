namespace Praetor.Core.Mesh.Xds;

/// <summary>When the proxies of one agent get changes (dataplane 2.5). Times are microseconds of a steady clock. Thread-safe.</summary>
public sealed class XdsPacing
{
    public const double DefaultMaxPerSecond = 250;

    /// <summary>How long changes are collected before the resources of a proxy are built anew.</summary>
    public const long CollectUs = 200_000;

    /// <summary>The least time between two changes of endpoints for one proxy.</summary>
    public const long EndpointGapUs = 100_000;

    private const double LongestGapUs = 3_600e6;

    private readonly Lock _gate = new();
    private double _gapUs = 1e6 / DefaultMaxPerSecond;
    private double _freeUs = double.MinValue;

    /// <summary>Rises with each new rate. The turns of earlier epochs are void.</summary>
    public int Epoch { get; private set; }

    /// <summary>When changed endpoints may leave. They are encoded once for all proxies, so the shared rate does not apply.</summary>
    /// <param name="nowUs">When they have changed.</param>
    /// <param name="lastUs">When the last change of endpoints left for this proxy, if one has.</param>
    public static long EndpointsAt(long nowUs, long? lastUs) => lastUs is { } last ? Math.Max(nowUs, last + EndpointGapUs) : nowUs;

    /// <summary>Sets <c>xds.update_max_per_second</c>. Only a positive rate is a limit. A new rate starts with no queue.</summary>
    public void SetRate(double maxPerSecond)
    {
        double gapUs = maxPerSecond > 0 ? Math.Min(1e6 / maxPerSecond, LongestGapUs) : 0;
        lock (_gate)
        {
            if (gapUs == _gapUs)
                return;
            (_gapUs, _freeUs) = (gapUs, double.MinValue);
            Epoch++;
        }
    }

    /// <summary>Takes a turn to build the resources of one proxy, and says when it is. Its later changes join that turn.</summary>
    public long TakeTurn(long nowUs)
    {
        lock (_gate)
        {
            double turnUs = Math.Max(nowUs + CollectUs, _freeUs);
            _freeUs = turnUs + _gapUs;
            return (long)turnUs;
        }
    }
}
