namespace Praetor.Api.Http.Mesh;

/// <summary>What a proxy last said about itself.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Id">Its id.</param>
/// <param name="Service">The service that it stands for, or the name of a gateway.</param>
/// <param name="Json">The report: an object.</param>
/// <param name="Arrived">When it came.</param>
internal sealed record ProxyReport(string Node, string Id, string Service, byte[] Json, DateTimeOffset Arrived)
{
    /// <summary>About the memory that it takes.</summary>
    public int SizeBytes => Json.Length + (2 * (Node.Length + Id.Length)) + 256;
}

/// <summary>The recent reports of all proxies, in the leader's memory. They never enter the log. Thread-safe.</summary>
internal sealed class ProxyReports
{
    /// <summary>Room for tens of thousands of ordinary proxies.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>A proxy may miss two reports.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(35);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ProxyReport> _reports = new(StringComparer.Ordinal);
    private DateTimeOffset _swept;
    private long _sizeBytes;

    /// <summary>Replaces the report of a proxy. False if there is no room.</summary>
    public bool TryPut(ProxyReport report)
    {
        lock (_gate)
        {
            if (report.Arrived - _swept > Lifetime)
                Sweep(report.Arrived);
            string key = $"{report.Node}\0{report.Id}";
            long sizeBytes = _sizeBytes + report.SizeBytes - (_reports.GetValueOrDefault(key)?.SizeBytes ?? 0);
            if (sizeBytes > MaxBytes)
                return false;
            (_reports[key], _sizeBytes) = (report, sizeBytes);
            return true;
        }
    }

    /// <summary>Returns the recent reports of a service's proxies.</summary>
    public ProxyReport[] Of(string service, DateTimeOffset now)
    {
        lock (_gate)
            return [.. _reports.Values.Where(report => report.Service.Equals(service, StringComparison.OrdinalIgnoreCase) && now - report.Arrived <= Lifetime)];
    }

    private void Sweep(DateTimeOffset now)
    {
        _swept = now;
        foreach ((string key, ProxyReport report) in _reports)
        {
            if (now - report.Arrived > Lifetime && _reports.Remove(key))
                _sizeBytes -= report.SizeBytes;
        }
    }
}
