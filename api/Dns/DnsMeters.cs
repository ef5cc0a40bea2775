using System.Diagnostics;
using System.Diagnostics.Metrics;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns;

/// <summary>Metrics of the DNS interface (config 8). Thread-safe.</summary>
public sealed class DnsMeters
{
    private static readonly string[] s_types = new string[256];

    private readonly Histogram<double> _queries;
    private readonly Histogram<double> _domain;
    private readonly Histogram<double> _reverse;
    private readonly Counter<long> _stale;
    private readonly Counter<long> _lastKnown;
    private readonly KeyValuePair<string, object?> _node;

    /// <summary>Creates the instruments in a meter.</summary>
    public DnsMeters(Meter meter, string node)
    {
        // Timer [node, type]: Answering a DNS query in the cluster's domain or for a reverse name.
        _queries = meter.CreateHistogram<double>("dns.query", "ms");
        _domain = meter.CreateHistogram<double>("dns.domain_query", "ms"); // Timer [node]: Answering a DNS query in the cluster's domain.
        _reverse = meter.CreateHistogram<double>("dns.ptr_query", "ms"); // Timer [node]: Answering a reverse DNS query.
        _stale = meter.CreateCounter<long>("dns.stale_queries"); // Counter: DNS answers from a state over 5 s old.
        // Counter: DNS answers from the last known state, while no server answers.
        _lastKnown = meter.CreateCounter<long>("dns.last_known_answers");
        _node = KeyValuePair.Create<string, object?>("node", node);
    }

    /// <summary>Start time of a query; 0 while no listener is attached.</summary>
    internal long Begin() => _queries.Enabled ? Stopwatch.GetTimestamp() : 0;

    /// <summary>Counts an answer from a state without recent contact to a leader.</summary>
    internal void AnsweredStale() => _stale.Add(1);

    /// <summary>Counts an answer from the last known state (dns 10.1).</summary>
    internal void AnsweredLastKnown() => _lastKnown.Add(1);

    /// <summary>Records an answered query. Queries for <c>arpa</c> count as PTR; those for names outside the domain do not count.</summary>
    internal void Answered(long begun, ZoneKind zone, RecordType type)
    {
        if (begun == 0 || zone == ZoneKind.Elsewhere)
            return;
        double milliseconds = Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
        bool isReverse = zone == ZoneKind.Reverse;
        (isReverse ? _reverse : _domain).Record(milliseconds, _node);
        _queries.Record(milliseconds, _node, KeyValuePair.Create<string, object?>("type", NameOf(isReverse ? RecordType.Ptr : type)));
    }

    private static string NameOf(RecordType type) => (int)type < s_types.Length
        ? s_types[(int)type] ??= DnsNames.NameOf(type)
        : "TYPE";
}
