using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core.Json;
using Praetor.Core.Memory;
using Praetor.Runtime;

namespace Praetor.Api.Http.Mesh;

/// <summary>What a proxy last said about itself.</summary>
/// <param name="Node">Its node.</param>
/// <param name="Id">Its id.</param>
/// <param name="Service">The service that it stands for, or the name of a gateway.</param>
/// <param name="Sender">Accessor of the token that sent it.</param>
/// <param name="Json">The report: an object.</param>
/// <param name="Arrived">When it came.</param>
internal sealed record ProxyReport(string Node, string Id, string Service, string Sender, byte[] Json, Moment Arrived)
{
    /// <summary>Of the proxy's registration.</summary>
    public string Kind { get; init; } = "";

    /// <summary>True if an agent has sent it about an Envoy.</summary>
    public bool IsOfEnvoy { get; init; }

    /// <summary>The leader's term when it came.</summary>
    public long? Term { get; init; }

    /// <summary>Takes the place of the JSON, if this process has made the report.</summary>
    public Func<SortedList<string, object?>>? Own { get; init; }

    public string Name => $"{Node}/{Id}";

    /// <summary>The subject of a sentence about the proxy.</summary>
    public string Title => IsOfEnvoy ? $"the Envoy of {Name}" : Name;

    /// <summary>Read when they are first needed, and then kept with the report.</summary>
    public ProxyFacts Facts => field ??= new ProxyFacts(this);

    /// <summary>About the memory that it takes.</summary>
    public int SizeBytes => (Own is null ? Json.Length : 2048) + (2 * (Node.Length + Id.Length)) + 256;

    /// <summary>Parses the report. Null if it is no object.</summary>
    public SortedList<string, object?>? Read()
    {
        try
        {
            return Own?.Invoke() ?? new GoJsonReader(Json).ReadAny() as SortedList<string, object?>;
        }
        catch (GoJsonException)
        {
            return null;
        }
    }
}

/// <summary>The recent reports of all proxies, in the leader's memory. They never enter the log. Thread-safe.</summary>
/// <param name="lifetime">How long a report counts.</param>
internal sealed class ProxyReports(TimeSpan lifetime)
{
    /// <summary>Room for tens of thousands of ordinary proxies.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>A built-in proxy may miss two reports.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(35);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ProxyReport> _reports = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _bytesBySender = new(StringComparer.Ordinal);
    private Moment? _swept;

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account => field ??= new(MemoryLedger.OfProcess, AccountKind.Reports, Trim) { CeilingBytes = MaxBytes };

    /// <summary>Replaces the report of a proxy. False if there is no room: a token may grow to half of what the others leave.</summary>
    public bool TryPut(ProxyReport report)
    {
        lock (_gate)
        {
            SweepIfDue(report.Arrived, counts: null);
            string key = KeyOf(report);
            ProxyReport? old = _reports.GetValueOrDefault(key);
            long growthBytes = report.SizeBytes - (old?.Sender == report.Sender ? old.SizeBytes : 0);
            long leftBytes = Account.RoomBytes - Account.Bytes - growthBytes;
            if (growthBytes > 0 && _bytesBySender.GetValueOrDefault(report.Sender) + growthBytes > leftBytes)
                return false;
            if (old is not null)
                Count(old.Sender, -old.SizeBytes);
            Count(report.Sender, report.SizeBytes);
            _reports[key] = report;
            return true;
        }
    }

    /// <summary>Now and then drops the reports that are too old, or do not count.</summary>
    public void SweepIfDue(Moment now, Func<ProxyReport, bool>? counts)
    {
        lock (_gate)
        {
            if (_swept is not null && now - _swept <= Lifetime)
                return;
            _swept = now;
            foreach ((string key, ProxyReport report) in _reports)
            {
                if ((now - report.Arrived > lifetime || counts?.Invoke(report) == false) && _reports.Remove(key))
                    Count(report.Sender, -report.SizeBytes);
            }
        }
    }

    /// <summary>Returns the recent reports of a service's proxies.</summary>
    public ProxyReport[] Of(string service, Moment now) =>
        Array.FindAll(All(now), report => report.Service.Equals(service, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the recent reports of all proxies.</summary>
    public ProxyReport[] All(Moment now)
    {
        lock (_gate)
            return [.. _reports.Values.Where(report => now - report.Arrived <= lifetime)];
    }

    /// <summary>Returns the report that another one would replace, if there is any.</summary>
    public ProxyReport? Before(ProxyReport report)
    {
        lock (_gate)
            return _reports.GetValueOrDefault(KeyOf(report));
    }

    /// <summary>Drops a report, unless a newer one has replaced it.</summary>
    public void Drop(ProxyReport report)
    {
        lock (_gate)
        {
            if (ReferenceEquals(_reports.GetValueOrDefault(KeyOf(report)), report) && _reports.Remove(KeyOf(report)))
                Count(report.Sender, -report.SizeBytes);
        }
    }

    private static string KeyOf(ProxyReport report) => $"{report.Node}\0{report.Id}";

    /// <summary>Drops any reports until the rest fits. Their proxies send new ones.</summary>
    private void Trim(long roomBytes)
    {
        lock (_gate)
        {
            foreach ((string key, ProxyReport report) in _reports)
            {
                if (Account.Bytes > roomBytes && _reports.Remove(key))
                    Count(report.Sender, -report.SizeBytes);
            }
        }
    }

    private void Count(string sender, long bytes)
    {
        Account.Add(bytes);
        if ((_bytesBySender[sender] = _bytesBySender.GetValueOrDefault(sender) + bytes) == 0)
            _bytesBySender.Remove(sender);
    }
}
