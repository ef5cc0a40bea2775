using System.Collections.Concurrent;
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

    /// <summary>The token of its last report is gone. It can neither report nor follow changes.</summary>
    Refused,

    /// <summary>It does not report, and the check of its port fails.</summary>
    Closed,

    /// <summary>It was a part of an agent that has failed.</summary>
    Gone,
}

/// <summary>Judges by reports and checks whether proxies run (mesh 14). Thread-safe.</summary>
internal sealed class ProxyLives
{
    /// <summary>A failed check may be older than the start of a proxy. It counts once the next report is overdue.</summary>
    private static readonly TimeSpan s_overdue = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The sender of the last report for each registration. That outlasts the reports, and ends when the registration changes.
    /// </summary>
    private readonly ConcurrentDictionary<string, Sender> _senders = new(StringComparer.Ordinal);
    private int _notesUntilSweep;

    /// <summary>Takes what a report says about the place of a proxy, and its token if this datacenter's state has that.</summary>
    public void Note(CatalogTables catalog, ServiceRecord proxy, bool isInAgent, string? accessorId)
    {
        var sender = new Sender(proxy.Node, proxy.Id, proxy.ModifyIndex, isInAgent, accessorId);
        bool isNew = !_senders.ContainsKey(KeyOf(proxy));
        _senders[KeyOf(proxy)] = sender;
        if (!isNew || Interlocked.Decrement(ref _notesUntilSweep) > 0)
            return;
        foreach (KeyValuePair<string, Sender> each in _senders)
        {
            if (each.Value.Index <= catalog.ServicesIndex && catalog.FindService(each.Value.Node, each.Value.Id) is null)
                _senders.TryRemove(each);
        }

        Volatile.Write(ref _notesUntilSweep, _senders.Count);
    }

    /// <param name="root">Has its checks and its token.</param>
    /// <param name="proxy">Its registration there.</param>
    /// <param name="report">Its last report, if that still counts.</param>
    /// <param name="now">The time.</param>
    public Life Of(StateRoot root, ServiceRecord proxy, ProxyReport? report, Moment now)
    {
        CatalogTables catalog = root.Catalog;
        Sender? sender = _senders.TryGetValue(KeyOf(proxy), out Sender? known) && known.Index == proxy.ModifyIndex ? known : null;
        bool isRefused = sender?.AccessorId is { } token && root.Acl.FindToken(token)?.IsExpired(now.Wall) != false;
        // A proxy outside the agent goes on without it. Its report and its checks are then out of date.
        if (catalog.FindCheck(proxy.Node, MemberReconciliation.SerfCheckId) is { Status: CheckStatus.Critical })
            return sender is { IsInAgent: true } ? Life.Gone : Life.Unknown;
        if (!isRefused && report is not null && (report.IsOfEnvoy || now - report.Arrived < s_overdue))
            return Life.Reports;
        // A check that has not run yet has no output.
        List<CheckRecord> ports = [.. catalog.ChecksOfInstance(proxy.Node, proxy.Id)
            .Where(static check => check is { Type: "tcp", ServiceId.Length: > 0, Output.Length: > 0 })];
        return ports.Count > 0 && ports.TrueForAll(static check => check.Status == CheckStatus.Critical) ? Life.Closed
            : isRefused ? Life.Refused : report is not null ? Life.Reports : ports.Count > 0 ? Life.Listens : Life.Unknown;
    }

    private static string KeyOf(ServiceRecord proxy) => $"{proxy.Node}\0{proxy.Id}";

    private sealed record Sender(string Node, string Id, long Index, bool IsInAgent, string? AccessorId);
}
