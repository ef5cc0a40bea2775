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
    public string Label => label.Length > 0 ? $",{label}=\"{StatGroup.Escape(labelValue)}\"" : "";

    /// <summary>Turns a name for Prometheus into Envoy's own, with dots, given the <see cref="StatGroup.Scope"/>.</summary>
    public static string NameIn(string scope, string name) => name == "envoy_rbac_denied" ? "connect_authz.rbac.denied"
        : $"{scope}." + name.Split('_', 3)[2].Replace("rbac_", "rbac.", StringComparison.Ordinal)
            .Replace("outlier_detection_", "outlier_detection.", StringComparison.Ordinal);

    public string NameIn(string scope) => name == RefusedCallers.Name ? $"{NameIn(scope, name)}.{Uri.EscapeDataString(labelValue)}"
        : NameIn(scope, name.Replace("_xx", $"_{labelValue}xx", StringComparison.Ordinal));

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
/// <param name="scope">How the names of its counters begin in Envoy's own form, such as <c>http.public_listener</c>.</param>
internal sealed class StatGroup(string[] labels, string scope)
{
    private readonly KeyValuePair<string, object?>[] _tags = [new(labels[0], labels[1]), new(labels[2], labels[3])];
    private volatile Stat[] _stats = [];

    /// <summary>As Prometheus writes them, without braces.</summary>
    public string Labels { get; } = TextOf(labels);

    public string Scope => scope;

    /// <summary>An entrance has the counters of both TCP and HTTP, and shows those of its kind.</summary>
    public IEnumerable<Stat> Stats =>
        _stats.Where(stat => !stat.Name.StartsWith(IsTcp ? "envoy_http_" : "envoy_tcp_", StringComparison.Ordinal));

    public bool IsTcp => scope.StartsWith("tcp.", StringComparison.Ordinal);

    public RequestStats? Requests { get; set; }

    /// <summary>Returns the value of a label as Prometheus writes it between quotes.</summary>
    public static string Escape(string value) =>
        value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).ReplaceLineEndings("\\n");

    private static string TextOf(string[] labels) =>
        string.Join(',', from pair in labels.Chunk(2) where pair[1].Length > 0 select $"{pair[0]}=\"{Escape(pair[1])}\"");

    /// <summary>Adds a counter. One caller at a time; readers may run meanwhile.</summary>
    public Stat NewStat(string name, string label = "", string labelValue = "")
    {
        var stat = new Stat(name, label, labelValue);
        _stats = [.. _stats, stat];
        return stat;
    }

    public void Publish(Meter meter)
    {
        foreach (Stat stat in _stats)
            stat.Publish(meter, _tags);
    }
}

/// <summary>What clients do at an entrance.</summary>
internal sealed class EntranceStats(StatGroup group)
{
    public StatGroup Group => group;

    public Stat Connections { get; } = group.NewStat($"envoy_{(group.IsTcp ? "tcp" : "http")}_downstream_cx_total");

    public Stat Denied { get; } = group.NewStat(group.IsTcp ? "envoy_rbac_denied" : "envoy_http_rbac_denied");

    public RefusedCallers Refused { get; } = new(group);

    public Stat BytesReceived { get; } = group.NewStat("envoy_tcp_downstream_cx_rx_bytes_total");

    public Stat BytesSent { get; } = group.NewStat("envoy_tcp_downstream_cx_tx_bytes_total");

    public Stat NoRoute { get; } = group.NewStat("envoy_tcp_downstream_cx_no_route");

    public Stat IdleTimeouts { get; } = group.NewStat("envoy_tcp_idle_timeout");

    public Stat ProtocolErrors { get; } = group.NewStat("envoy_http_downstream_cx_protocol_error");

    public RequestStats Requests { get; } = group.Requests = new(group, "envoy_http_downstream_rq");
}

/// <summary>What the proxy does with a cluster.</summary>
internal sealed class ClusterStats(StatGroup group)
{
    public StatGroup Group => group;

    public Stat Connections { get; } = group.NewStat("envoy_cluster_upstream_cx_total");

    public Stat ConnectFailures { get; } = group.NewStat("envoy_cluster_upstream_cx_connect_fail");

    public Stat ProtocolErrors { get; } = group.NewStat("envoy_cluster_upstream_cx_protocol_error");

    public Stat Overflows { get; } = group.NewStat("envoy_cluster_upstream_rq_pending_overflow");

    public Stat Retries { get; } = group.NewStat("envoy_cluster_upstream_rq_retry");

    public Stat Timeouts { get; } = group.NewStat("envoy_cluster_upstream_rq_timeout");

    public Stat Ejections { get; } = group.NewStat("envoy_cluster_outlier_detection_ejections_enforced_total");

    public RequestStats Requests { get; } = group.Requests = new(group, "envoy_cluster_upstream_rq");
}
