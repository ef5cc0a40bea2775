using Praetor.Api.Proxy.Observing;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>One fault at some proxies of a service or gateway (mesh 14).</summary>
/// <param name="Proxy">The first proxy that has it at its worst.</param>
/// <param name="Fault">As that proxy has it.</param>
/// <param name="Harm">For all proxies together.</param>
/// <param name="Affected">How many have it.</param>
/// <param name="Total">How many could have it.</param>
internal sealed record Trouble(ProxyReport Proxy, ProxyFault Fault, Harm Harm, int Affected, int Total)
{
    /// <summary>The services whose calls fail by it.</summary>
    public SortedSet<string> Callers { get; } = new(StringComparer.Ordinal);

    public string Text => $"{Proxy.Title} {Fault.Text}{Fault.Since}{(Total > 1 ? $" ({Affected} of {Total} proxies)" : "")}";

    public static string NameOf(Harm harm) =>
        harm switch { Harm.Outage => "outage", Harm.Partial => "partial", Harm.Risk => "risk", _ => "" };

    /// <summary>The worst first, and causes before their symptoms.</summary>
    public static int Compare(Trouble one, Trouble other) => one.Harm != other.Harm ? other.Harm - one.Harm
        : one.Fault.IsSymptom != other.Fault.IsSymptom ? (one.Fault.IsSymptom ? 1 : -1)
        : string.CompareOrdinal($"{one.Proxy.Service} {one.Text}", $"{other.Proxy.Service} {other.Text}");

    /// <summary>Sums up the faults of proxies that share the same calls.</summary>
    /// <param name="reports">Says what the caller may see.</param>
    /// <param name="proxies">Their reports.</param>
    /// <param name="total">Their number, with those that report nothing.</param>
    /// <param name="cluster">Where the calls go; empty for anywhere.</param>
    /// <param name="concerns">Selects faults.</param>
    public static List<Trouble> Of(
        VisibleReports reports, List<ProxyReport> proxies, int total, string cluster, Func<ProxyFault, bool> concerns) =>
        Of(proxies, total, cluster, proxy => reports.FaultsOf(proxy).Where(concerns));

    /// <summary>The same with any faults, which may name what the caller must not see.</summary>
    public static List<Trouble> Of(
        List<ProxyReport> proxies, int total, string cluster, Func<ProxyReport, IEnumerable<ProxyFault>> faultsOf) =>
        [.. from proxy in proxies
            from fault in faultsOf(proxy)
            group new Trouble(proxy, fault, proxy.Facts.HarmOf(fault, cluster), 1, 1)
                by $"{fault.Cause}\0{fault.Called}\0{fault.Cluster}\0{fault.IsInbound}" into same
            select Sum(same, proxies, total)];

    public void WriteMembers(GoJsonWriter json)
    {
        json.Member("Service"u8, Proxy.Service);
        json.Member("Kind"u8, Proxy.Kind);
        json.Member("Node"u8, Proxy.Node);
        json.Member("ID"u8, Proxy.Id);
        json.Member("Cause"u8, Fault.Cause);
        json.Member("Harm"u8, NameOf(Harm));
        json.Member("Text"u8, Text);
        json.Member("Affected"u8, Affected);
        json.Member("Total"u8, Total);
        json.MemberIfNotEmpty("Called"u8, Fault.Called);
        json.Name("Callers"u8);
        json.StringListOrEmpty([.. Callers]);
    }

    /// <summary>Sums up one kind of fault. A proxy may have it several times.</summary>
    private static Trouble Sum(IEnumerable<Trouble> same, List<ProxyReport> proxies, int total)
    {
        int Count(Harm least) =>
            same.Where(each => each.Harm >= least).Select(static each => each.Proxy).Distinct(ReferenceEqualityComparer.Instance).Count();
        (ProxyReport proxy, ProxyFault fault, Harm worst, _, _) = same.MaxBy(static each => (int)each.Harm)!;
        // A dead service is dead for its own sidecar only. Other failures of calls are measured against the proxies that have calls.
        if (fault.Cluster.Length > 0 && fault.Cause != TroubleCause.LocalService)
            total = proxies.Count(each => each.Facts.Upstreams.Any(upstream => upstream.Name == fault.Cluster && upstream.Calls > 0));
        int affected = Count(Harm.None);
        total = Math.Max(total, affected);
        return new Trouble(proxy, fault, worst == Harm.Outage && Count(worst) < total ? Harm.Partial : worst, affected, total);
    }
}
