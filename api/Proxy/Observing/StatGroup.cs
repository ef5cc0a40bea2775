using System.Diagnostics.Metrics;

namespace Praetor.Api.Proxy.Observing;

/// <summary>One counter. Traffic only adds to it; names and labels cost nothing until it is read.</summary>
/// <param name="name">Envoy's name in Prometheus.</param>
/// <param name="label">Name of a label besides those of its group. Optional.</param>
/// <param name="labelValue">Its value.</param>
internal sealed class Stat(string name, string label, string labelValue)
{
    private long _value;
    private long _published;

    public string Name => name;

    public long Value => Volatile.Read(ref _value);

    /// <summary>As Prometheus writes it, with a comma before it.</summary>
    public string Label => label.Length > 0 ? $",{label}=\"{labelValue}\"" : "";

    /// <summary>Turns a name for Prometheus into Envoy's own, with dots, given the <see cref="StatGroup.Scope"/>.</summary>
    public static string NameIn(string scope, string name) => name == "envoy_rbac_denied" ? "connect_authz.rbac.denied"
        : $"{scope}." + name.Split('_', 3)[2].Replace("rbac_", "rbac.", StringComparison.Ordinal)
            .Replace("outlier_detection_", "outlier_detection.", StringComparison.Ordinal);

    public string NameIn(string scope) => NameIn(scope, name.Replace("_xx", $"_{labelValue}xx", StringComparison.Ordinal));

    public void Add(long count) => Interlocked.Add(ref _value, count);

    /// <summary>Gives the meter what was counted since the last call. One caller at a time.</summary>
    public void Publish(Meter meter, KeyValuePair<string, object?>[] tags)
    {
        long added = Value - _published;
        _published += added;
        if (added > 0)
            meter.CreateCounter<long>(name).Add(added, label.Length > 0 ? [.. tags, new(label, labelValue)] : tags);
    }
}

/// <summary>Counters with the same labels.</summary>
/// <param name="labels">Names and values in turn. The meter gets the first two labels only, because the agent keeps three for a series.</param>
internal abstract class StatGroup(string[] labels)
{
    private readonly List<Stat> _stats = [];
    private readonly KeyValuePair<string, object?>[] _tags = [new(labels[0], labels[1]), new(labels[2], labels[3])];

    /// <summary>As Prometheus writes them, without braces.</summary>
    public string Labels { get; } = TextOf(labels);

    /// <summary>How the names of its counters begin in Envoy's own form, such as <c>http.public_listener</c>.</summary>
    public string Scope { get; } = StatLabels.ScopeOf(labels);

    public virtual IEnumerable<Stat> Stats => _stats;

    public abstract RequestStats Requests { get; }

    private static string TextOf(string[] labels) => string.Join(',', labels.Chunk(2).Where(static pair => pair[1].Length > 0).Select(static pair =>
        $"{pair[0]}=\"{pair[1].Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).ReplaceLineEndings("\\n")}\""));

    /// <summary>For constructors only.</summary>
    public Stat NewStat(string name, string label = "", string labelValue = "")
    {
        _stats.Add(new Stat(name, label, labelValue));
        return _stats[^1];
    }

    public void Publish(Meter meter)
    {
        foreach (Stat stat in _stats)
            stat.Publish(meter, _tags);
    }
}

/// <summary>What clients do at an entrance.</summary>
internal sealed class EntranceStats : StatGroup
{
    /// <summary>The start of the names that belong to the other kind.</summary>
    private readonly string _hidden;

    /// <param name="kind"><c>http</c> or <c>tcp</c>.</param>
    /// <param name="labels">See <see cref="StatGroup"/>.</param>
    public EntranceStats(string kind, string[] labels) : base(labels)
    {
        Connections = NewStat($"envoy_{kind}_downstream_cx_total");
        Denied = NewStat(kind == "http" ? "envoy_http_rbac_denied" : "envoy_rbac_denied");
        BytesReceived = NewStat("envoy_tcp_downstream_cx_rx_bytes_total");
        BytesSent = NewStat("envoy_tcp_downstream_cx_tx_bytes_total");
        NoRoute = NewStat("envoy_tcp_downstream_cx_no_route");
        IdleTimeouts = NewStat("envoy_tcp_idle_timeout");
        ProtocolErrors = NewStat("envoy_http_downstream_cx_protocol_error");
        Requests = new RequestStats(this, "envoy_http_downstream_rq");
        _hidden = kind == "http" ? "envoy_tcp_" : "envoy_http_";
    }

    public override IEnumerable<Stat> Stats => base.Stats.Where(stat => !stat.Name.StartsWith(_hidden, StringComparison.Ordinal));

    public Stat Connections { get; }

    public Stat Denied { get; }

    public Stat BytesReceived { get; }

    public Stat BytesSent { get; }

    public Stat NoRoute { get; }

    public Stat IdleTimeouts { get; }

    public Stat ProtocolErrors { get; }

    public override RequestStats Requests { get; }
}

/// <summary>What the proxy does with a cluster.</summary>
internal sealed class ClusterStats : StatGroup
{
    public ClusterStats(string[] labels) : base(labels)
    {
        Connections = NewStat("envoy_cluster_upstream_cx_total");
        ConnectFailures = NewStat("envoy_cluster_upstream_cx_connect_fail");
        ProtocolErrors = NewStat("envoy_cluster_upstream_cx_protocol_error");
        Overflows = NewStat("envoy_cluster_upstream_rq_pending_overflow");
        Retries = NewStat("envoy_cluster_upstream_rq_retry");
        Timeouts = NewStat("envoy_cluster_upstream_rq_timeout");
        Ejections = NewStat("envoy_cluster_outlier_detection_ejections_enforced_total");
        Requests = new RequestStats(this, "envoy_cluster_upstream_rq");
    }

    public Stat Connections { get; }

    public Stat ConnectFailures { get; }

    public Stat ProtocolErrors { get; }

    public Stat Overflows { get; }

    public Stat Retries { get; }

    public Stat Timeouts { get; }

    public Stat Ejections { get; }

    public override RequestStats Requests { get; }
}
