using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Agent;

/// <summary>What an agent depends on.</summary>
/// <param name="Catalog">Way to the catalog.</param>
/// <param name="Store">Where registrations survive; belongs to the caller.</param>
/// <param name="CheckOptions">How checks run.</param>
/// <param name="Time">Clock and timers.</param>
/// <param name="Random">Seeded randomness. No one else may use it afterwards.</param>
/// <param name="Logger">Log.</param>
public sealed record AgentParts(ICatalogAccess Catalog, IAgentStore Store, CheckRunnerOptions CheckOptions, TimeProvider Time, Random Random, ILogger Logger)
{
    /// <summary>Members of the LAN pool, which stretch the pauses between full syncs.</summary>
    public Func<int> LanMembers { get; init; } = static () => 1;

    /// <summary>The tokens that the agent uses itself.</summary>
    public AgentTokens Tokens { get; init; } = new();

    /// <summary>Resolves tokens of registrations; null while access control is off.</summary>
    public ICallerResolver? Callers { get; init; }

    /// <summary>Counts refused registrations; optional.</summary>
    public Meter? Meter { get; init; }

    /// <summary>Takes the failures of duties in place of the process. Optional.</summary>
    public Action<DutyFailure>? Failures { get; init; }

    /// <summary>Fails while a service of the last run is missing, because its file is unreadable. Optional.</summary>
    public DutyState? Restoring { get; init; }

    /// <summary>Changes with each boot of the host. Without it, a reboot looks like a restart of the agent.</summary>
    public string? BootId { get; init; }
}

/// <summary>
/// The services and checks registered on this agent: the entry of the room. Reads are answered from memory and never wait. Changes are made one at a time;
/// they are on disk and in the catalog before they complete. If the catalog does not answer soon, it learns of them later. Thread-safe.
/// </summary>
public sealed class LocalAgent : IAsyncDisposable
{
    /// <summary>With the wait for a cached token, a caller has its answer within two seconds.</summary>
    private static readonly TimeSpan s_catalogPatience = TimeSpan.FromMilliseconds(1300);

    private readonly AgentParts _parts;
    private readonly LocalState _state;
    private readonly RunningChecks _running;
    private readonly LocalRegistry _registry;
    private readonly AntiEntropy _antiEntropy;
    private readonly CriticalReaper _reaper;
    private readonly SemaphoreSlim _changes = new(1, 1);
    private readonly Random _jitter;
    private CentralSubscriptions? _central;
    private volatile HashSet<string> _frozenServices = [];
    private volatile bool _hasStarted;
    private int _disposing;
    private bool _disposed;

    /// <summary>An agent with nothing registered; <see cref="StartAsync"/> it.</summary>
    public LocalAgent(AgentOptions options, AgentParts parts)
    {
        Options = options;
        _parts = parts;
        _jitter = Split(parts.Random);
        _state = new LocalState(options, parts.CheckOptions, parts.Time, Split(parts.Random), parts.Logger);
        _running = new RunningChecks(_state, parts, Split(parts.Random));
        _registry = new LocalRegistry(_state, _running, options, parts);
        var schedule = new SyncSchedule(options.SyncInterval, parts.LanMembers, Split(parts.Random));
        _antiEntropy = new AntiEntropy(_state, parts, schedule, _registry.Ceilings) { BeforeComparison = AdoptPortsAsync };
        _reaper = new CriticalReaper(this, parts.Time, parts.Logger);
    }

    /// <summary>Raised with the id of a service after it was registered or deregistered. Handlers must not block.</summary>
    public event Action<string>? ServiceChanged
    {
        add => _state.ServiceChanged += value;
        remove => _state.ServiceChanged -= value;
    }

    /// <summary>The node, and how it treats its services and checks.</summary>
    public AgentOptions Options { get; }

    /// <summary>The current services and checks.</summary>
    public LocalSnapshot Snapshot => _state.Snapshot;

    /// <summary>The node as the agent wants the catalog to hold it.</summary>
    public NodeRecord Node => _state.Node;

    /// <summary>Completes when there is a new <see cref="Snapshot"/>.</summary>
    public Task NextChange => _state.Changed.Next;

    /// <summary>Completes when <see cref="Troubles"/> may have a new entry.</summary>
    public Task NextTrouble => _state.TroubleNews.Next;

    /// <summary>Completes at the next <see cref="TriggerFullSync"/>, after which a request that has failed may succeed.</summary>
    public Task NextAccessChange => _running.TokenNews.Next;

    /// <summary>True once a full sync has ended. A refused node does not count against it: its services have tokens of their own.</summary>
    public bool IsSynced => _antiEntropy.IsSynced;

    /// <summary>Registers what files define and what the disk kept, then begins to run checks and to sync (http-agent 2.11).</summary>
    /// <returns>Null, or why the agent cannot start.</returns>
    public async Task<string?> StartAsync(AgentDefinitions definitions, CancellationToken cancellation)
    {
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
        {
            if (await _registry.StartAsync(definitions).ConfigureAwait(false) is { } refusal)
                return refusal;
        }

        _hasStarted = true;
        // A proxy may have outlived the last agent, and gets no calls until the catalog has it.
        _antiEntropy.Start(isHurried: Snapshot.Services.Values.Any(static service => service.Record.Kind.Length > 0));
        _reaper.Start();
        return null;
    }

    /// <summary>Lets central defaults decide which checks are exposed (mesh 6), until the result is disposed. Call it once.</summary>
    public async Task<IAsyncDisposable> UseCentralDefaultsAsync(SubscriptionHub hub, CancellationToken cancellation)
    {
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
        {
            _central = new CentralSubscriptions(this, _parts, hub);
            _registry.ServiceTouched = _central.Update;
            foreach (string id in Snapshot.Services.Keys)
                _central.Update(id);
            _central.ForgetFirstReads();
            return _central;
        }
    }

    /// <summary>Replaces the definitions of files in one step (http-agent 2.4).</summary>
    /// <returns>Null, or the first definition that is refused. Definitions before it are registered.</returns>
    public async Task<string?> ReloadAsync(AgentDefinitions definitions, CancellationToken cancellation)
    {
        Task? defaults;
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
        {
            if (await _registry.ReloadAsync(definitions).ConfigureAwait(false) is { } refusal)
                return refusal;
            defaults = _central?.TakeFirstReads();
        }

        _antiEntropy.TriggerChanges();
        if (defaults is not null)
            await defaults.WithinAsync(s_catalogPatience, _parts.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    /// <summary>
    /// Registers a service with its checks, and its sidecar if it asks for one: all of it or nothing (http-agent 2.9). The definition has passed the rules
    /// for its structure. Completes when the catalog knows.
    /// </summary>
    /// <param name="definition">The service.</param>
    /// <param name="token">Token for the catalog; empty means the agent's default.</param>
    /// <param name="replaceExistingChecks">Drop the service's checks that the definition does not name.</param>
    /// <param name="cancellation">Ends the waiting; a change that has begun is finished.</param>
    public Task<AgentRefusal?> RegisterServiceAsync(ServiceDefinition definition, string token, bool replaceExistingChecks, CancellationToken cancellation) =>
        ChangeAsync(() => _registry.PutServiceAsync(definition, token, replaceExistingChecks), cancellation);

    /// <summary>Deregisters a service with its checks, files and sidecar (http-agent 2.10). Completes when the catalog knows.</summary>
    public Task<AgentRefusal?> DeregisterServiceAsync(string id, CancellationToken cancellation) => ChangeAsync(() => _registry.RemoveServiceAsync(id), cancellation);

    /// <summary>
    /// Registers a check of the node, or of a service that is registered here. The definition has passed <see cref="CheckRules.Validate"/>.
    /// Completes when the catalog knows.
    /// </summary>
    public Task<AgentRefusal?> RegisterCheckAsync(CheckSpec spec, string token, CancellationToken cancellation) =>
        ChangeAsync(() => _registry.PutCheckAsync(spec, DefinitionSource.Api, token), cancellation);

    /// <summary>Deregisters a check. Completes when the catalog knows.</summary>
    public Task<AgentRefusal?> DeregisterCheckAsync(string id, CancellationToken cancellation) => ChangeAsync(() => _registry.RemoveCheckAsync(id), cancellation);

    /// <summary>Turns the maintenance of one service on or off. If it is on already, it keeps its first reason.</summary>
    public async Task<AgentRefusal?> SetServiceMaintenanceAsync(string serviceId, bool enable, string reason, string token, CancellationToken cancellation) =>
        !Snapshot.Services.ContainsKey(serviceId)
            ? AgentRefusal.NoService(serviceId)
            : await SetMaintenanceAsync(MaintenanceChecks.Of(serviceId, reason), enable, token, cancellation).ConfigureAwait(false);

    /// <summary>Turns the maintenance of the node on or off.</summary>
    public Task<AgentRefusal?> SetNodeMaintenanceAsync(bool enable, string reason, string token, CancellationToken cancellation) =>
        SetMaintenanceAsync(MaintenanceChecks.Of("", reason), enable, token, cancellation);

    /// <summary>A server joined, a leader was elected or the agent's token changed: a full sync follows within seconds.</summary>
    public void TriggerFullSync()
    {
        _running.TokenNews.Raise();
        _antiEntropy.TriggerFull();
    }

    /// <summary>Completes when the catalog knows the current state, or the attempt has failed. A failure is only logged.</summary>
    public Task SyncAsync(CancellationToken cancellation) => _antiEntropy.SyncChangesAsync(cancellation);

    /// <summary>
    /// Waits until the content hash of a service differs from <paramref name="hash"/>, or <paramref name="wait"/> is over. Null if the service is not
    /// registered here.
    /// </summary>
    public async Task<LocalService?> WaitForServiceAsync(string id, string hash, TimeSpan wait, CancellationToken cancellation)
    {
        long start = _parts.Time.GetTimestamp();
        while (true)
        {
            Task change = _state.ServiceChange(id);
            LocalService? service = Snapshot.Services.GetValueOrDefault(id);
            TimeSpan left = wait - _parts.Time.GetElapsedTime(start);
            if (service is null || service.ContentHash != hash || left <= TimeSpan.Zero)
                return service;
            try
            {
                await change.WithinAsync(left, _parts.Time, cancellation).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                return Snapshot.Services.GetValueOrDefault(id);
            }
        }
    }

    /// <summary>A random part of a span, so that equal waits do not end at the same moment.</summary>
    public TimeSpan Jitter(TimeSpan upTo)
    {
        lock (_jitter)
            return upTo * _jitter.NextDouble();
    }

    /// <summary>Sets the result of a TTL check. Completes when the catalog knows a new status; a new output alone may wait (http-agent 4.2).</summary>
    public async Task<AgentRefusal?> UpdateTtlAsync(string checkId, string status, string output, CancellationToken cancellation)
    {
        if (!Snapshot.Checks.ContainsKey(checkId))
            return AgentRefusal.NoCheck(checkId);
        if (_running.FindTtl(checkId) is not { } ttl)
            return AgentRefusal.Failed($"CheckID {GoQuote.Quote(checkId)} does not have associated TTL");
        string kept = ttl.SetStatus(status, output);
        _registry.Files.PutResult(checkId, status, kept, _parts.Time.GetUtcNow() + ttl.Ttl);
        LocalSnapshot local = Snapshot;
        if (local.Checks.GetValueOrDefault(checkId) is { InSync: false } check && local.IsShown(check))
            await TellCatalogAsync(defaults: null, cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>
    /// Stores the results of these services and of the node as they are now, for a restart within a minute. Disposing stores the others.
    /// </summary>
    public void FreezeResults(IEnumerable<string> serviceIds)
    {
        _frozenServices = [.. serviceIds, ""];
        foreach (LocalCheck check in Snapshot.Checks.Values.Where(IsFrozen))
            KeepResult(check);
    }

    /// <summary>Lists why the catalog does not say what was registered here, the worst first. Reads every service.</summary>
    public List<LocalTrouble> Troubles() => LocalTrouble.Of(Snapshot, _antiEntropy.Refusals.Lasting, _registry.RepeatedInFiles);

    /// <inheritdoc cref="RunningChecks.Overdue"/>
    public List<string> OverdueChecks() => _running.Overdue();

    /// <summary>Stops the checks and the syncs. Registrations stay on disk.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposing, 1) != 0)
            return;
        await _reaper.DisposeAsync().ConfigureAwait(false);
        await _changes.WaitAsync().ConfigureAwait(false);
        foreach (LocalCheck check in Snapshot.Checks.Values.Where(check => !IsFrozen(check)))
            KeepResult(check);
        await _running.DisposeAsync().ConfigureAwait(false);
        await _antiEntropy.DisposeAsync().ConfigureAwait(false);
        _state.Dispose();
        _disposed = true;
        _changes.Release();
    }

    /// <summary>Applies the central defaults of a proxy, unless they are outdated when their turn comes. False if the disk fails.</summary>
    internal async Task<bool> TrySetCentralAsync(
        string proxyId, CentralExposure central, Func<bool> isOutdated, CancellationToken cancellation)
    {
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
            return isOutdated() || await _registry.PutCentralAsync(proxyId, central).ConfigureAwait(false) is null;
    }

    private static Random Split(Random random) => new(random.Next());

    private bool IsFrozen(LocalCheck check) =>
        _frozenServices.Contains(check.Record.ServiceId) && _running.FindTtl(check.Record.CheckId) is null;

    private void KeepResult(LocalCheck check)
    {
        if (!_hasStarted || check is not { IsUndecided: false, Spec: { } spec })
            return;
        TimeSpan life = _running.FindTtl(spec.CheckId)?.LeftOfRenewal ?? TimeSpan.FromMinutes(1);
        if (life > TimeSpan.Zero)
            _registry.Files.PutResult(spec.CheckId, check.Record.Status, check.Record.Output, _parts.Time.GetUtcNow() + life);
    }

    private async Task AdoptPortsAsync(NodeView? held, CancellationToken cancellation)
    {
        if (!_registry.HasGuessedPorts)
            return;
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
            await _registry.AdoptPortsAsync(held?.Checks ?? []).ConfigureAwait(false);
    }

    private async Task<AgentRefusal?> ChangeAsync(Func<Task<AgentRefusal?>> change, CancellationToken cancellation)
    {
        Task? defaults;
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
        {
            if (await change().ConfigureAwait(false) is { } refusal)
                return refusal;
            defaults = _central?.TakeFirstReads();
        }

        await TellCatalogAsync(defaults, cancellation).ConfigureAwait(false);
        return null;
    }

    private async Task<AgentRefusal?> SetMaintenanceAsync(CheckRecord check, bool enable, string token, CancellationToken cancellation)
    {
        using (await BeginChangeAsync(cancellation).ConfigureAwait(false))
        {
            if (Snapshot.Checks.ContainsKey(check.CheckId) == enable)
                return null;
            Task<AgentRefusal?> change = enable ? _registry.PutMaintenanceAsync(check, token) : _registry.RemoveCheckAsync(check.CheckId);
            if (await change.ConfigureAwait(false) is { } refusal)
                return refusal;
        }

        MaintenanceChecks.Log(_parts.Logger, check.ServiceId, enable);
        await TellCatalogAsync(defaults: null, cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>Waits a moment for the sync. The answer is the same without it, and a caller's TTL must not expire meanwhile.</summary>
    /// <param name="defaults">The first read of central defaults, after which <c>redirect-traffic</c> finds the exposed ports.</param>
    /// <param name="cancellation">Ends the wait.</param>
    private async Task TellCatalogAsync(Task? defaults, CancellationToken cancellation)
    {
        async Task SyncAfterAsync(Task first)
        {
            await first.WaitAsync(cancellation).ConfigureAwait(false);
            await _antiEntropy.SyncChangesAsync(cancellation).ConfigureAwait(false);
        }

        await SyncAfterAsync(defaults ?? Task.CompletedTask).WithinAsync(s_catalogPatience, _parts.Time, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Waits for the change before this one. Dispose the result when the change is done.</summary>
    private async ValueTask<IDisposable> BeginChangeAsync(CancellationToken cancellation)
    {
        await _changes.WaitAsync(cancellation).ConfigureAwait(false);
        if (_disposed)
        {
            _changes.Release();
            throw new ObjectDisposedException(nameof(LocalAgent));
        }

        return new Change(this, _antiEntropy.Pause());
    }

    /// <summary>No sync begins during a change, so that the catalog never sees half of it.</summary>
    private sealed class Change(LocalAgent agent, IDisposable pause) : IDisposable
    {
        public void Dispose()
        {
            pause.Dispose();
            agent._changes.Release();
        }
    }
}
