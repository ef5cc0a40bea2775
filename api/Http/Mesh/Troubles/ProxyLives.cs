using System.Collections.Concurrent;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>What is known about whether a registered proxy runs.</summary>
internal enum Life
{
    /// <summary>It reports, or is a connected Envoy.</summary>
    Reports,

    /// <summary>It does not report, but the check of its port passes.</summary>
    Listens,
    Unknown,

    /// <summary>The token of its last report is gone, or it is an Envoy that gets no stream for its token. It follows no change.</summary>
    Refused,

    /// <summary>It does not report, and the check of its port fails.</summary>
    Closed,

    /// <summary>It was a part of an agent that has failed.</summary>
    Gone,
}

/// <summary>Who has sent the last report that a proxy's own token could send.</summary>
/// <param name="proxy">Its registration at that time.</param>
internal sealed class ProxySender(ServiceRecord proxy)
{
    public string Node { get; } = proxy.Node;

    public string Id { get; } = proxy.Id;

    public string Service { get; } = ProxyRights.ServiceOf(proxy);

    /// <summary>Of the registration.</summary>
    public long Index { get; } = proxy.ModifyIndex;

    /// <summary>Null unless this datacenter's state had the token.</summary>
    public string? AccessorId { get; init; }

    /// <summary>Of that token; empty without an <see cref="AccessorId"/>. Secret.</summary>
    public string Secret { get; init; } = "";

    public bool IsInAgent { get; init; }

    public bool IsEnvoy { get; init; }

    /// <summary>True if it replaces its token by itself.</summary>
    public bool LogsIn { get; init; }

    /// <summary>When the report came.</summary>
    public required Moment Heard { get; init; }

    /// <summary>The leader's term then.</summary>
    public long? Term { get; init; }
}

/// <summary>Judges by reports and checks whether proxies run (mesh 14). Thread-safe.</summary>
internal sealed class ProxyLives
{
    /// <summary>A failed check may be older than the start of a proxy. It counts once the next report is overdue.</summary>
    public static readonly TimeSpan Overdue = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The sender of the last report for each registration. That outlasts the reports, and ends when the registration changes.
    /// </summary>
    private readonly ConcurrentDictionary<string, ProxySender> _senders = new(StringComparer.Ordinal);
    private int _notesUntilSweep;

    /// <summary>Also has some whose registrations have changed or are gone.</summary>
    public IEnumerable<ProxySender> Senders => _senders.Select(static each => each.Value);

    /// <summary>True if a check shows that the port of a proxy is open. That of a failed node is out of date.</summary>
    public static bool Listens(CatalogTables catalog, ServiceRecord proxy) =>
        !HasFailedNode(catalog, proxy) && PortChecks(catalog, proxy).Exists(static check => check.Status != CheckStatus.Critical);

    /// <summary>Takes what a report says about the place of a proxy, and about its token.</summary>
    public void Note(CatalogTables catalog, ProxySender sender)
    {
        string key = KeyOf(sender.Node, sender.Id);
        bool isNew = !_senders.ContainsKey(key);
        _senders[key] = sender;
        if (!isNew || Interlocked.Decrement(ref _notesUntilSweep) > 0)
            return;
        foreach (KeyValuePair<string, ProxySender> each in _senders)
        {
            if (each.Value.Index <= catalog.ServicesIndex && catalog.FindService(each.Value.Node, each.Value.Id) is null)
                _senders.TryRemove(each);
        }

        Volatile.Write(ref _notesUntilSweep, _senders.Count);
    }

    /// <summary>Null if the proxy has not reported since it was registered.</summary>
    public ProxySender? SenderOf(ServiceRecord proxy) =>
        _senders.TryGetValue(KeyOf(proxy.Node, proxy.Id), out ProxySender? known) && known.Index == proxy.ModifyIndex ? known : null;

    /// <param name="root">Has its checks and its token.</param>
    /// <param name="proxy">Its registration there.</param>
    /// <param name="report">Its last report, if that still counts.</param>
    /// <param name="now">The time.</param>
    public Life Of(StateRoot root, ServiceRecord proxy, ProxyReport? report, Moment now)
    {
        ProxySender? sender = SenderOf(proxy);
        // A report of a refusal has come with the agent's token.
        bool isRefused = report?.Facts.TokenRefusal is null
            && sender?.AccessorId is { } token && root.Acl.FindToken(token)?.IsExpired(now.Wall) != false;
        // A proxy outside the agent goes on without it. Its report and its checks are then out of date.
        if (HasFailedNode(root.Catalog, proxy))
            return sender is { IsInAgent: true } ? Life.Gone : Life.Unknown;
        if (!isRefused && report is not null && (report.IsOfEnvoy || now - report.Arrived < Overdue))
            return Life.Reports;
        List<CheckRecord> ports = PortChecks(root.Catalog, proxy);
        return ports.Count > 0 && ports.TrueForAll(static check => check.Status == CheckStatus.Critical) ? Life.Closed
            : isRefused ? Life.Refused : report is not null ? Life.Reports : ports.Count > 0 ? Life.Listens : Life.Unknown;
    }

    private static bool HasFailedNode(CatalogTables catalog, ServiceRecord proxy) =>
        catalog.FindCheck(proxy.Node, MemberReconciliation.SerfCheckId) is { Status: CheckStatus.Critical };

    /// <summary>A check that has not run yet has no output.</summary>
    private static List<CheckRecord> PortChecks(CatalogTables catalog, ServiceRecord proxy) =>
    [
        .. catalog.ChecksOfInstance(proxy.Node, proxy.Id)
            .Where(static check => check is { Type: "tcp", ServiceId.Length: > 0, Output.Length: > 0 }),
    ];

    private static string KeyOf(string node, string id) => $"{node}\0{id}";
}
