using System.Collections.Immutable;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Agent;

/// <summary>What the catalog has to be told, taken at one moment.</summary>
/// <param name="Node">The node as it should be.</param>
/// <param name="NodeInSync">The catalog's node record needs no rewriting.</param>
/// <param name="DepartedServices">Ids to deregister.</param>
/// <param name="DepartedChecks">Ids to deregister.</param>
/// <param name="Local">Knows the services and checks to register.</param>
internal sealed record PendingSync(NodeRecord Node, bool NodeInSync, IEnumerable<string> DepartedServices,
    IEnumerable<string> DepartedChecks, LocalSnapshot Local);

/// <summary>The side that anti-entropy sees: what is out of sync, and what it learned.</summary>
internal sealed partial class LocalState
{
    internal const string SerfCheckId = "serfHealth";

    private ImmutableSortedSet<string> _departedServices = IdIndex.NoIds;
    private ImmutableSortedSet<string> _departedChecks = IdIndex.NoIds;
    private NodeRecord _node;
    private bool _nodeInSync;

    /// <summary>The node as the catalog should hold it; a new one is pushed at the next sync.</summary>
    public NodeRecord Node
    {
        get => Volatile.Read(ref _node);
        set
        {
            lock (_gate)
            {
                _nodeInSync = _nodeInSync && CatalogCodec.SameContent(_node, value);
                _node = value;
            }
        }
    }

    /// <summary>
    /// One of several ids that differ only in case has come, gone or changed since the last comparison. Only a comparison shows what the
    /// catalog needs then, because writing one replaces another. Written under the lock.
    /// </summary>
    public bool HasChangedTwins { get; private set; }

    /// <summary>Everything the catalog does not know. Nothing is copied, so a sync that fails at once costs nothing.</summary>
    public PendingSync TakePending()
    {
        lock (_gate)
            return new PendingSync(_node, _nodeInSync, _departedServices, _departedChecks, _snapshot);
    }

    /// <summary>The catalog holds this node record now.</summary>
    public void NodePushed(NodeRecord pushed)
    {
        lock (_gate)
            _nodeInSync = ReferenceEquals(_node, pushed);
    }

    /// <summary>The catalog holds this service now (or has refused it for good, which comes to the same until the next full sync).</summary>
    public void ServicePushed(LocalService pushed)
    {
        lock (_gate)
        {
            string id = pushed.Record.Id;
            if (!_snapshot.Services.TryGetValue(id, out LocalService? now) || now.Version != pushed.Version)
                return;
            _snapshot = _snapshot.WithService(id, now with { InSync = true, HasFreshTags = false });
            Publish();
        }
    }

    /// <summary>The catalog holds this check now; an output that is newer than that is deferred like any other.</summary>
    public void CheckPushed(LocalCheck pushed)
    {
        lock (_gate)
        {
            string id = pushed.Record.CheckId;
            if (!_snapshot.Checks.TryGetValue(id, out LocalCheck? now) || now.Version != pushed.Version)
                return;
            bool newerOutput = now.Record.Output != pushed.Record.Output;
            Set(now with { InSync = true, Deferral = newerOutput && now.Deferral == 0 ? Defer(id) : now.Deferral });
            Publish();
        }
    }

    /// <summary>The catalog no longer holds this service.</summary>
    public void ServiceGone(string id)
    {
        lock (_gate)
            _departedServices = _departedServices.Remove(id);
    }

    /// <summary>The catalog no longer holds this check.</summary>
    public void CheckGone(string id)
    {
        lock (_gate)
            _departedChecks = _departedChecks.Remove(id);
    }

    /// <summary>Makes the next push repeat what the catalog has refused, even if that would change nothing there.</summary>
    public void Repeat(IEnumerable<SyncRefusal> refusals)
    {
        lock (_gate)
        {
            foreach ((string kind, string id) in refusals.Select(static refusal => refusal.Subject))
            {
                if (kind == SyncSubject.Service && _snapshot.Services.TryGetValue(id, out LocalService? service))
                    _snapshot = _snapshot.WithService(id, service with { InSync = false });
                else if (kind == SyncSubject.Service)
                    _departedServices = _departedServices.Add(id);
                else if (_snapshot.Checks.TryGetValue(id, out LocalCheck? check))
                    Set(check with { InSync = false });
                else
                    _departedChecks = _departedChecks.Add(id);
            }

            Publish();
        }
    }

    /// <summary>Learns from the catalog what is out of sync (http-agent 4.2). What changed here meanwhile keeps its own mark.</summary>
    public void Compare(NodeView? held)
    {
        lock (_gate)
            HasChangedTwins = false;
        if (Snapshot.HasTwins)
            PreferHeldTwins(held?.Services ?? []);
        LocalSnapshot local = Snapshot;
        NodeRecord node = Node;
        var heldServices = (held?.Services ?? []).ToDictionary(service => service.Id, StringComparer.OrdinalIgnoreCase);
        var heldChecks = (held?.Checks ?? []).ToDictionary(check => check.CheckId, StringComparer.OrdinalIgnoreCase);
        var services = local.Services.Values.Select(service => (Old: service,
            New: CatalogComparison.Service(service,
                local.IsShown(service) ? heldServices.GetValueOrDefault(service.Record.Id) : null))).ToList();
        var adopted = services.ToDictionary(pair => pair.Old.Record.Id, pair => pair.New.Record.Tags, StringComparer.Ordinal);
        var checks = local.Checks.Values.Select(check => (Old: check,
            New: CatalogComparison.Check(check, adopted.GetValueOrDefault(check.Record.ServiceId, check.Record.ServiceTags), heldChecks.GetValueOrDefault(check.Record.CheckId)))).ToList();
        List<TaskCompletionSource> waiters = [];
        lock (_gate)
        {
            if (ReferenceEquals(_node, node))
                _nodeInSync = !CatalogComparison.NodeDiffers(node, held?.Node);
            foreach ((LocalService old, LocalService compared) in services)
            {
                if (ReferenceEquals(compared, old) || !ReferenceEquals(_snapshot.Services.GetValueOrDefault(old.Record.Id), old))
                    continue;
                _snapshot = _snapshot.WithService(old.Record.Id, compared);
                if (compared.ContentHash != old.ContentHash && _serviceWaiters.Remove(old.Record.Id, out TaskCompletionSource? waiting))
                    waiters.Add(waiting);
            }

            foreach ((LocalCheck old, LocalCheck compared) in checks)
            {
                if (!ReferenceEquals(compared, old) && ReferenceEquals(_snapshot.Checks.GetValueOrDefault(old.Record.CheckId), old))
                    Set(compared);
            }

            Publish();
            DepartStrangers(heldServices.Keys, heldChecks.Keys);
        }

        foreach (TaskCompletionSource waiting in waiters)
            waiting.TrySetResult();
    }

    /// <summary>A start loads the services in another order than they came. The twin that the catalog has stays there.</summary>
    private void PreferHeldTwins(IEnumerable<ServiceRecord> held)
    {
        lock (_gate)
        {
            foreach (LocalService service in held.Select(record => _snapshot.Services.GetValueOrDefault(record.Id)).OfType<LocalService>())
            {
                if (_snapshot.ShownService(service.Record.Id)!.Version <= _startVersion)
                    _snapshot = _snapshot.WithService(service.Record.Id, service with { Version = ++_version });
            }

            Publish();
        }
    }

    /// <summary>What the catalog has on this node and nobody registered here has to go.</summary>
    private void DepartStrangers(IEnumerable<string> heldServices, IEnumerable<string> heldChecks)
    {
        var ownServices = new HashSet<string>(_snapshot.Services.Keys, StringComparer.OrdinalIgnoreCase) { ServiceRecord.OfServers };
        IEnumerable<string> shownChecks = _snapshot.Checks.Values.Where(_snapshot.IsShown).Select(static check => check.Record.CheckId);
        var ownChecks = new HashSet<string>(shownChecks, StringComparer.OrdinalIgnoreCase) { SerfCheckId };
        _departedServices = _departedServices.Union(heldServices.Where(id => !ownServices.Contains(id)));
        _departedChecks = _departedChecks.Union(heldChecks.Where(id => !ownChecks.Contains(id)));
    }

    /// <summary>Takes a check out, and notes that the catalog has to forget it. Called under the lock.</summary>
    private void Depart(LocalCheck check)
    {
        ForgetDeferral(check.Record.CheckId);
        ForgetGrace(check.Record.CheckId);
        HasChangedTwins |= _snapshot.HasTwin(check.Record);
        _snapshot = _snapshot.WithCheck(check.Record.CheckId, null);
        _departedChecks = _departedChecks.Add(check.Record.CheckId);
    }
}
