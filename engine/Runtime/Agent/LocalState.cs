using Microsoft.Extensions.Logging;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Agent;

/// <summary>
/// The services and checks of this agent, and what of it the catalog does not know yet. Readers take <see cref="Snapshot"/> and never
/// wait; writers hold a lock for a few dictionary steps. Events are raised outside the lock. Thread-safe.
/// </summary>
internal sealed partial class LocalState : ICheckReport, IDisposable
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger _logger;
    private readonly TimeSpan _updateInterval;
    private readonly CheckRunnerOptions _checkOptions;
    private readonly Dictionary<string, TaskCompletionSource> _serviceWaiters = new(StringComparer.Ordinal);

    /// <summary>What writers work on under the lock. Readers see it after <see cref="Publish"/>.</summary>
    private LocalSnapshot _snapshot = LocalSnapshot.Empty;
    private LocalSnapshot _published = LocalSnapshot.Empty;
    private long _version;

    public LocalState(AgentOptions options, CheckRunnerOptions checkOptions, TimeProvider time, Random random, ILogger logger)
    {
        _updateInterval = options.CheckUpdateInterval;
        _checkOptions = checkOptions;
        _time = time;
        _random = random;
        _logger = logger;
        _node = options.NodeRecord(null);
    }

    /// <summary>Something concerns the catalog now.</summary>
    public event Action? SyncNeeded;

    /// <summary>The service with that id was put or removed.</summary>
    public event Action<string>? ServiceChanged;

    /// <summary>Woken when a service or check comes, goes or changes its status.</summary>
    public StatusFollowers Followers { get; } = new();

    /// <summary>Raised when a <see cref="LocalTrouble"/> begins.</summary>
    public ChangeSignal TroubleNews { get; } = new();

    /// <summary>Raised when there is a new <see cref="Snapshot"/>.</summary>
    public ChangeSignal Changed { get; } = new();

    /// <summary>Everything as of now.</summary>
    public LocalSnapshot Snapshot => Volatile.Read(ref _published);

    /// <summary>
    /// Puts a service with some of its checks in one step. A check that exists keeps its status and output; a service or check that
    /// says the same as before stays in sync. The service's other checks take over its name and tags.
    /// </summary>
    public void Put(LocalService service, IReadOnlyList<LocalCheck> checks)
    {
        TaskCompletionSource? waiters = null;
        List<string> formerServices = [];
        bool changed;
        lock (_gate)
        {
            long before = _version;
            string id = service.Record.Id;
            LocalService? old = _snapshot.Services.GetValueOrDefault(id);
            // A repeated registration lacks the addresses that the servers have added since.
            if (old is not null && CatalogComparison.IsRepeated(service.Record, old.Record))
                service = service with { Record = old.Record };
            // With another token, a registration that was refused may be accepted.
            bool same = old is not null && old.Token == service.Token && CatalogCodec.SameContent(old.Record, service.Record);
            service = same
                ? service with { InSync = old!.InSync, Version = old.Version, HasFreshTags = old.HasFreshTags }
                : service with { InSync = false, Version = ++_version };
            _departedServices = _departedServices.Remove(id);
            _snapshot = _snapshot.WithService(id, service);
            HasChangedTwins |= !same && _snapshot.HasTwin(id);
            foreach (LocalCheck check in _snapshot.ChecksOfService(id))
                Set(Adopt(check, service.Record.Name, service.Record.Tags));
            foreach (LocalCheck check in checks)
            {
                if (Replace(check) is { } former)
                    formerServices.Add(former);
            }

            Publish();
            if (!same)
                _serviceWaiters.Remove(id, out waiters);
            changed = _version != before;
        }

        waiters?.TrySetResult();
        ServiceChanged?.Invoke(service.Record.Id);
        formerServices.ForEach(Followers.Wake);
        if (changed)
            Raise(service.Record.Id);
    }

    /// <summary>Puts a check. One that exists keeps its status and output. False if its service is not here.</summary>
    public bool Put(LocalCheck check)
    {
        string? formerService;
        bool changed;
        lock (_gate)
        {
            long before = _version;
            if (check.Record.ServiceId.Length > 0)
            {
                if (!_snapshot.Services.TryGetValue(check.Record.ServiceId, out LocalService? service))
                    return false;
                check = check with { Record = check.Record with { ServiceName = service.Record.Name, ServiceTags = service.Record.Tags } };
            }

            formerService = Replace(check);
            Publish();
            changed = _version != before;
        }

        if (formerService is not null)
            Followers.Wake(formerService);
        if (changed)
            Raise(check.Record.ServiceId);
        return true;
    }

    /// <summary>Takes a service out with all its checks, whose ids are returned; null if it is not here.</summary>
    public IReadOnlyList<string>? RemoveService(string id)
    {
        TaskCompletionSource? waiters;
        List<string> checkIds = [];
        lock (_gate)
        {
            if (!_snapshot.Services.ContainsKey(id))
                return null;
            foreach (LocalCheck check in _snapshot.ChecksOfService(id))
            {
                checkIds.Add(check.Record.CheckId);
                Depart(check);
            }

            HasChangedTwins |= _snapshot.HasTwin(id);
            _snapshot = _snapshot.WithService(id, null);
            _departedServices = _departedServices.Add(id);
            Publish();
            _serviceWaiters.Remove(id, out waiters);
        }

        waiters?.TrySetResult();
        ServiceChanged?.Invoke(id);
        Raise(id);
        return checkIds;
    }

    /// <summary>Takes a check out; false if it is not here.</summary>
    public bool RemoveCheck(string id)
    {
        LocalCheck? check;
        lock (_gate)
        {
            if (!_snapshot.Checks.TryGetValue(id, out check))
                return false;
            Depart(check);
            Publish();
        }

        Raise(check.Record.ServiceId);
        return true;
    }

    /// <summary>Completes at the next change of that service's content. Take it first, then look at the snapshot, then wait.</summary>
    public Task ServiceChange(string id)
    {
        lock (_gate)
        {
            if (!_snapshot.Services.ContainsKey(id))
                return Task.CompletedTask;
            if (!_serviceWaiters.TryGetValue(id, out TaskCompletionSource? waiters))
                _serviceWaiters[id] = waiters = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return waiters.Task;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (ITimer timer in _deferrals.Values.Concat(_graces.Values))
                timer.Dispose();
            _deferrals.Clear();
            _graces.Clear();
        }
    }

    private void Publish()
    {
        Volatile.Write(ref _published, _snapshot);
        Changed.Raise();
    }

    /// <summary>Stores a check. One that is out of sync takes its output along, so its deferral ends. Called under the lock.</summary>
    private void Set(LocalCheck check)
    {
        if (check is { InSync: false, Deferral: not 0 })
        {
            ForgetDeferral(check.Record.CheckId);
            check = check with { Deferral = 0 };
        }

        LocalSnapshot before = _snapshot;
        _snapshot = before.WithCheck(check.Record.CheckId, check);
        HasChangedTwins |= _snapshot.HasTwin(check.Record)
            && before.Checks.GetValueOrDefault(check.Record.CheckId)?.Version != check.Version;
    }

    /// <summary>Stores a registered check. Returns the service (empty: the node) that loses it, or null. Called under the lock.</summary>
    private string? Replace(LocalCheck check)
    {
        LocalCheck? old = _snapshot.Checks.GetValueOrDefault(check.Record.CheckId);
        _departedChecks = _departedChecks.Remove(check.Record.CheckId);
        Set(Merge(check, old));
        return old?.Record.ServiceId == check.Record.ServiceId ? null : old?.Record.ServiceId;
    }

    private void Raise(string serviceId)
    {
        Followers.Wake(serviceId);
        SyncNeeded?.Invoke();
    }

    /// <summary>A registered check over the one it replaces. Called under the lock.</summary>
    private LocalCheck Merge(LocalCheck check, LocalCheck? old)
    {
        if (old is null)
            return check with { Version = ++_version, Record = check.Record with { Output = Kept(check.Record.Output) } };
        CheckRecord record = check.Record with { Status = old.Record.Status, Output = Kept(old.Record.Output) };
        check = check with { HasResult = old.HasResult, IsUndecided = old.IsUndecided && check.Spec is not null, Record = record };
        return old.Token == check.Token && CatalogCodec.SameContent(old.Record, check.Record)
            ? check with { InSync = old.InSync, Version = old.Version, Deferral = old.Deferral }
            : check with { InSync = false, Version = ++_version, Deferral = old.Deferral };
    }

    /// <summary>A check with the name and tags its service has now. Called under the lock.</summary>
    private LocalCheck Adopt(LocalCheck check, string name, string[]? tags)
    {
        CheckRecord record = check.Record with { ServiceName = name, ServiceTags = tags };
        return CatalogCodec.SameContent(record, check.Record) ? check : check with { Record = record, InSync = false, Version = ++_version };
    }

    private string Kept(string output) => _checkOptions.DiscardOutput ? "" : output;
}
