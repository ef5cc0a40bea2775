using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;

namespace Praetor.Runtime.Agent;

/// <summary>
/// Changes the services and checks of this agent: the state, the runners of the checks and the files together. A change that cannot be written to disk is
/// undone, so that a restart restores exactly what the agent has acknowledged. Callers make one change at a time.
/// Without <paramref name="running"/> no check runs.
/// </summary>
internal sealed partial class LocalRegistry(LocalState state, RunningChecks? running, AgentOptions options, AgentParts parts)
{
    /// <summary>Ids that the current change concerns. Only these are exposed anew, or undone.</summary>
    private readonly SortedSet<string> _touchedServices = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _touchedChecks = new(StringComparer.Ordinal);

    /// <summary>No check runs before all are loaded, because an alias would miss what it follows.</summary>
    private bool _isLoading;

    /// <summary>What is kept on disk. Results may be put there at any time.</summary>
    public RegistrationFiles Files { get; } = new(parts.Store, parts.Logger, parts.Restoring);

    /// <summary>The best status that the agent token may write for each check.</summary>
    public StatusCeilings Ceilings => field ??= new(Files);

    /// <summary>The warnings of <see cref="RepeatedIds"/> about the files that were last applied. Thread-safe.</summary>
    public IReadOnlyList<string> RepeatedInFiles { get; private set; } = [];

    private SidecarPorts Sidecars => field ??= new(Files);

    /// <summary>Registers what files define, and then what the disk kept. Files win over the disk.</summary>
    /// <returns>Null, or why the agent cannot start.</returns>
    public async Task<string?> StartAsync(AgentDefinitions definitions)
    {
        state.Node = options.NodeRecord(definitions.NodeMeta);
        _isLoading = true;
        // A file that defines a service or check of the same id removes the stored one.
        List<StoredService> storedServices = Files.Services();
        List<StoredCheck> storedChecks = Files.Checks(storedServices);
        List<StoredCheckState> results = Files.Results();
        Ports.TakeFrom(results);
        Sidecars.TakeFrom(results, definitions);
        if (await PutDefinitionsAsync(definitions, freshTags: false, [], []).ConfigureAwait(false) is { } refusal)
            return refusal;
        Sidecars.EndLoading();
        foreach (StoredService stored in storedServices)
        {
            var service = new LocalService { Record = stored.Record with { Node = options.NodeName }, Token = stored.Token };
            if (state.Snapshot.Services.ContainsKey(stored.Record.Id))
                Files.RemoveService(stored.Record.Id);
            else
                state.Put(service with { IsSidecar = stored.IsSidecar, LostChecks = stored.LostChecks }, []);
        }

        foreach (StoredCheck stored in storedChecks)
            await RestoreAsync(stored).ConfigureAwait(false);
        bool isRebooted = Files.TakeBootId(results, parts.BootId);
        Ceilings.TakeFrom(results, state.Snapshot);
        Ports.KeepOnly(state.Snapshot);
        RestoreCentral();
        _touchedChecks.UnionWith(state.Snapshot.Checks.Keys);
        AgentRefusal? notExposed = await ExposeAsync().ConfigureAwait(false);
        ForgetTouched();
        foreach (LocalCheck check in state.Snapshot.Checks.Values)
            Ports.Note(check);
        HasGuessedPorts = _guessedPorts.Count > 0;
        _isLoading = false;
        if (notExposed is null && running is not null)
        {
            state.EndLoading(isRebooted);
            RestoreResults(results);
            running.Resume();
        }

        return notExposed?.Text;
    }

    /// <summary>
    /// Replaces the old definitions of files. Those that stay keep their status, output and runner. What came over HTTP stays, unless nothing survives on disk.
    /// </summary>
    /// <returns>Null, or the first definition that is refused. Definitions before it are registered.</returns>
    public async Task<string?> ReloadAsync(AgentDefinitions definitions)
    {
        state.Node = options.NodeRecord(definitions.NodeMeta);
        LocalSnapshot before = state.Snapshot;
        HashSet<string> services = [];
        HashSet<string> checks = [];
        if (await PutDefinitionsAsync(definitions, freshTags: true, services, checks).ConfigureAwait(false) is { } refusal)
            return refusal;
        foreach (LocalService service in before.Services.Values.Where(service => Goes(service.Source) && !services.Contains(service.Record.Id)))
            await DropServiceAsync(service.Record.Id).ConfigureAwait(false);
        foreach (LocalCheck check in before.Checks.Values.Where(check => Goes(check.Source) && !checks.Contains(check.Record.CheckId)))
            await DropCheckAsync(check.Record.CheckId).ConfigureAwait(false);
        AgentRefusal? notExposed = await ExposeAsync().ConfigureAwait(false);
        ForgetTouched();
        return notExposed?.Text;

        bool Goes(DefinitionSource source) => source == DefinitionSource.File || !parts.Store.IsPersistent;
    }

    /// <summary>Registers a service with its checks, and its sidecar if it asks for one: all of it or nothing.</summary>
    public Task<AgentRefusal?> PutServiceAsync(ServiceDefinition definition, string token, bool replaceExistingChecks) =>
        PutServiceAsync(definition, new RegistrationSource(DefinitionSource.Api, token, replaceExistingChecks, FreshTags: true), [], []);

    /// <summary>Registers a check of the node, or of a service that is registered here.</summary>
    public async Task<AgentRefusal?> PutCheckAsync(CheckSpec spec, DefinitionSource source, string token)
    {
        if (CheckRules.RefuseToRun(spec, parts.CheckOptions, source == DefinitionSource.Api) is { } notHere)
            return AgentRefusal.Failed(notHere);
        CheckRecord record = Registration.Check(spec, options.NodeName);
        LocalSnapshot before = state.Snapshot;
        LocalCheck check = WithKeptPort(new LocalCheck
        {
            Record = record,
            Spec = spec with { CheckId = record.CheckId },
            Token = token.Length > 0 ? token : spec.Token,
            Source = source,
        }, before);
        if (!state.Put(check))
            return new AgentRefusal(AgentRefusalKind.NotFound, NoSuchService(spec.ServiceId));
        if (before.Services.TryGetValue(spec.ServiceId, out LocalService? owner) && owner.LostChecks.Length > 0)
            Replace(owner with { LostChecks = [] });
        WarnOfRepeatedId(check, before);
        await RunAsync(check, isNew: !before.Checks.ContainsKey(record.CheckId)).ConfigureAwait(false);
        return await KeepAsync(before).ConfigureAwait(false);
    }

    /// <summary>Registers the check that means maintenance. Nothing runs it.</summary>
    public async Task<AgentRefusal?> PutMaintenanceAsync(CheckRecord record, string token)
    {
        LocalSnapshot before = state.Snapshot;
        var check = new LocalCheck { Record = record with { Node = options.NodeName }, Token = token };
        if (!state.Put(check))
            return AgentRefusal.NoService(record.ServiceId);
        await RunAsync(check, isNew: true).ConfigureAwait(false);
        return await KeepAsync(before).ConfigureAwait(false);
    }

    /// <summary>Deregisters a service with its checks and its sidecar.</summary>
    public async Task<AgentRefusal?> RemoveServiceAsync(string id)
    {
        LocalSnapshot before = state.Snapshot;
        if (!before.Services.ContainsKey(id))
            return AgentRefusal.NoService(id);
        await DropServiceAsync(id).ConfigureAwait(false);
        return await KeepAsync(before).ConfigureAwait(false);
    }

    /// <summary>Deregisters a check.</summary>
    public async Task<AgentRefusal?> RemoveCheckAsync(string id)
    {
        LocalSnapshot before = state.Snapshot;
        if (!before.Checks.ContainsKey(id))
            return AgentRefusal.NoCheck(id);
        await DropCheckAsync(id).ConfigureAwait(false);
        return await KeepAsync(before).ConfigureAwait(false);
    }

    private static string NoSuchService(string id) => $"ServiceID {GoQuote.Quote(id)} does not exist";

    /// <summary>Registers definitions of files, and collects the ids that they lead to.</summary>
    private async Task<string?> PutDefinitionsAsync(AgentDefinitions definitions, bool freshTags, HashSet<string> services, HashSet<string> checks)
    {
        var source = new RegistrationSource(DefinitionSource.File, "", ReplaceExistingChecks: false, freshTags);
        RepeatedInFiles = RepeatedIds.In(definitions);
        foreach (string warning in RepeatedInFiles)
            Warn(warning);
        foreach (ServiceDefinition definition in definitions.Services)
        {
            if (await PutServiceAsync(definition, source, services, checks).ConfigureAwait(false) is { } refusal)
                return $"Failed to register service {GoQuote.Quote(definition.Service.Name)}: {refusal.Text}";
        }

        foreach (CheckSpec spec in definitions.Checks)
        {
            if (await PutCheckAsync(spec, DefinitionSource.File, "").ConfigureAwait(false) is { } refusal)
                return $"Failed to register check '{spec.Name}': {refusal.Text}";
            checks.Add(Registration.Check(spec, options.NodeName).CheckId);
        }

        return null;
    }

    private async Task<AgentRefusal?> PutServiceAsync(ServiceDefinition definition, RegistrationSource source, HashSet<string> serviceIds, HashSet<string> checkIds)
    {
        if (Plan(definition, source, out List<ServicePart> planned) is { } refusal)
            return refusal;
        LocalSnapshot before = state.Snapshot;
        foreach (ServicePart part in planned)
        {
            serviceIds.Add(part.Record.Id);
            checkIds.UnionWith(await PutPartAsync(part, source).ConfigureAwait(false));
        }

        return await KeepAsync(before).ConfigureAwait(false);
    }

    /// <summary>The service and its sidecar as they will be registered, or why they will not. Changes nothing.</summary>
    private AgentRefusal? Plan(ServiceDefinition definition, RegistrationSource source, out List<ServicePart> planned)
    {
        string token = source.Token.Length > 0 ? source.Token : definition.Token;
        planned = [new ServicePart(Registration.Service(definition.Service, options.NodeName), definition.Checks, token, IsSidecar: false)];
        bool hasIPv6 = Hosts.IsIPv6(options.Address);
        if (Sidecar.Of(definition, hasIPv6) is { } sidecar)
        {
            ServiceRecord record = sidecar.Service;
            bool needsPort = record.Port < 1 && record.SocketPath.Length == 0;
            if (needsPort)
            {
                LocalSnapshot local = Sidecars.WithReservedPorts ?? state.Snapshot;
                if (Sidecar.AssignPort(record.Id, definition.Service, local, options, out string? noPort) is not { } port)
                    return AgentRefusal.Failed(noPort!);
                record = record with { Port = port };
            }

            IReadOnlyList<CheckSpec> checks = sidecar.Checks.Count > 0 ? sidecar.Checks : Sidecar.DefaultChecks(record, hasIPv6);
            string sidecarToken = sidecar.Token.Length > 0 ? sidecar.Token : token;
            planned.Add(new ServicePart(Registration.Service(record, options.NodeName), checks, sidecarToken, IsSidecar: true, needsPort));
        }

        foreach (ServicePart part in planned)
        {
            string? refusal = Registration.Refusal(part.Record)
                ?? part.Checks.Select(spec => CheckRules.RefuseToRun(spec, parts.CheckOptions, source.Defined == DefinitionSource.Api)).FirstOrDefault(static notHere => notHere is not null);
            if (refusal is not null)
                return AgentRefusal.Failed(refusal);
        }

        return null;
    }

    /// <returns>Ids of the part's checks.</returns>
    private async Task<HashSet<string>> PutPartAsync(ServicePart part, RegistrationSource source)
    {
        ServiceRecord record = part.Record;
        LocalSnapshot before = state.Snapshot;
        if (!before.Services.ContainsKey(record.Id) && !ServiceRules.IsDnsName(record.Name))
            AgentLog.NotDnsName(parts.Logger, record.Name);
        var service = new LocalService
        {
            Record = record,
            Token = part.Token,
            Source = source.Defined,
            IsSidecar = part.IsSidecar,
            HasFreshTags = source.FreshTags,
            Central = CentralOf(record, before),
        };
        List<LocalCheck> checks = [.. Registration.ServiceChecks(record, part.Checks).Select(check => WithKeptPort(new LocalCheck
        {
            Record = check.Record,
            Spec = check.Spec with { CheckId = check.Record.CheckId },
            Token = part.Token,
            Source = source.Defined,
        }, before))];
        HashSet<string> named = [.. checks.Select(check => check.Record.CheckId)];
        Touch(before.Services.GetValueOrDefault(record.Id));
        Touch(service);
        state.Put(service, checks);
        Files.Put(service);
        Sidecars.Note(service, part.HasAssignedPort);
        bool isNewOverHttp = source.Defined == DefinitionSource.Api && !before.Services.ContainsKey(record.Id);
        if (isNewOverHttp && before.FindServiceIgnoringCase(record.Id) is { } twin)
            Warn(RepeatedIds.Twins("service", twin.Record.Id, record.Id));
        foreach (LocalCheck check in checks)
        {
            WarnOfRepeatedId(check, before);
            await RunAsync(check, isNew: !before.Checks.ContainsKey(check.Record.CheckId)).ConfigureAwait(false);
        }

        foreach (LocalCheck unnamed in before.ChecksOfService(record.Id).Where(check => source.ReplaceExistingChecks && !named.Contains(check.Record.CheckId)))
            await DropCheckAsync(unnamed.Record.CheckId).ConfigureAwait(false);
        return named;
    }

    private async Task RunAsync(LocalCheck check, bool isNew)
    {
        _touchedChecks.Add(check.Record.CheckId);
        // A start has just read that file. Queued copies of all files would need as much memory again as the checks.
        if (!_isLoading || check.Source != DefinitionSource.Api)
            Files.Put(check);
        if (check.Spec is not { } spec || running is null)
            return;
        if (isNew && spec.DeregisterCriticalServiceAfter > TimeSpan.Zero && spec.DeregisterCriticalServiceAfter < CriticalReaper.Minimum)
            AgentLog.ShortReapTime(parts.Logger, spec.CheckId, "1m0s");
        if (_isLoading)
            return;
        bool renewsTtl = check.Source == DefinitionSource.Api;
        await running.StartAsync(spec, renewsTtl).ConfigureAwait(false);
        if (renewsTtl && running.FindTtl(spec.CheckId) is { IsRenewal: false }
            && state.Snapshot.Checks[spec.CheckId].Record is { Status: not CheckStatus.Critical } now)
            Files.PutResult(spec.CheckId, now.Status, now.Output, parts.Time.GetUtcNow() + spec.Ttl);
    }

    /// <summary>
    /// Gives the checks their results from before the restart. Only a TTL keeps its file up to date, so the others count once.
    /// </summary>
    private void RestoreResults(List<StoredCheckState> results)
    {
        long nowUnixMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (StoredCheckState saved in results)
        {
            LocalCheck? check = state.Snapshot.Checks.GetValueOrDefault(saved.CheckId);
            bool isTtl = check?.Spec is { } spec && CheckRules.KindThatRuns(spec) == CheckKind.Ttl;
            if ((isTtl || check is { IsUndecided: true }) && saved.ExpiresUnixMs > nowUnixMs)
                state.Report(saved.CheckId, saved.Status, saved.Output);
            else if (isTtl)
                state.Report(saved.CheckId, CheckStatus.Critical, TtlCheck.ExpiredAfter(saved.Output));
            if (!isTtl)
                Files.RemoveResult(saved.CheckId);
        }
    }

    /// <summary>Warns if a check that was just put has replaced that of another owner, or has a twin.</summary>
    private void WarnOfRepeatedId(LocalCheck check, LocalSnapshot before)
    {
        string id = check.Record.CheckId;
        // Files are judged as a whole: a reload may move a check.
        if ((before.Checks.GetValueOrDefault(id) ?? before.FindCheckIgnoringCase(id)) is not { } old
            || (old.Source == DefinitionSource.File && check.Source == DefinitionSource.File))
            return;
        if (old.Record.CheckId == id)
            NoteLoss(old.Record, check.Record);
        else
            Warn(RepeatedIds.Twins("check", old.Record.CheckId, id));
    }

    private void NoteLoss(CheckRecord lost, CheckRecord successor)
    {
        if (lost.ServiceId == successor.ServiceId)
            return;
        if (state.Snapshot.Services.TryGetValue(lost.ServiceId, out LocalService? loser))
            Replace(loser with { LostChecks = [.. loser.LostChecks, lost.CheckId] });
        Warn(RepeatedIds.Taken(lost.CheckId, lost.ServiceId, successor.ServiceId));
    }

    private void Replace(LocalService service)
    {
        Touch(service);
        state.Put(service, []);
        Files.Put(service);
    }

    private void Warn(string warning)
    {
        AgentLog.RepeatedId(parts.Logger, warning);
        state.TroubleNews.Raise();
    }

    /// <summary>Registers a check of the disk that no file defines.</summary>
    private async Task RestoreAsync(StoredCheck stored)
    {
        string id = stored.Record.CheckId;
        var check = new LocalCheck { Record = stored.Record with { Node = options.NodeName }, Spec = stored.Spec, Token = stored.Token };
        bool isDefined = state.Snapshot.Checks.ContainsKey(id);
        string? obstacle = isDefined || stored.Spec is null ? null : CheckRules.RefuseToRun(stored.Spec, parts.CheckOptions, fromRemote: true);
        if (!isDefined && obstacle is null && !state.Put(check))
            obstacle = NoSuchService(stored.Record.ServiceId);
        if (obstacle is not null)
            AgentLog.RestoreFailed(parts.Logger, id, GoQuote.Quote(obstacle));
        if (isDefined)
            NoteLoss(stored.Record, state.Snapshot.Checks[id].Record);
        if (isDefined || obstacle is not null)
            Files.RemoveCheck(id);
        else
            await RunAsync(check, isNew: true).ConfigureAwait(false);
    }

    private async Task DropServiceAsync(string id)
    {
        Touch(state.Snapshot.Services.GetValueOrDefault(id));
        if (state.RemoveService(id) is not { } checkIds)
            return;
        Files.RemoveService(id);
        Sidecars.Forget(id);
        foreach (string checkId in checkIds)
            await ForgetCheckAsync(checkId).ConfigureAwait(false);
        if (state.Snapshot.Services.TryGetValue(id + Sidecar.Suffix, out LocalService? sidecar) && sidecar.IsSidecar)
            await DropServiceAsync(sidecar.Record.Id).ConfigureAwait(false);
    }

    private async Task DropCheckAsync(string id)
    {
        // The proxies of its service may have no check left to expose.
        if (state.Snapshot.Checks.GetValueOrDefault(id) is { CanBeExposed: true, Record.ServiceId: { Length: > 0 } owner })
            _touchedServices.Add(owner);
        if (state.RemoveCheck(id))
            await ForgetCheckAsync(id).ConfigureAwait(false);
    }

    private async Task ForgetCheckAsync(string id)
    {
        _touchedChecks.Add(id);
        if (running is not null)
            await running.StopAsync(id).ConfigureAwait(false);
        Files.RemoveCheck(id);
        Files.RemoveResult(id);
        Ports.Free(id);
        _guessedPorts.Remove(id);
    }

    /// <summary>Notes a service that comes or goes, with the checks that it exposes and those whose ports it listens at.</summary>
    private void Touch(LocalService? service)
    {
        if (service is null)
            return;
        _touchedServices.Add(service.Record.Id);
        _touchedChecks.UnionWith(service.ListenerPorts.Select(Ports.HolderOf).OfType<string>());
        if (service.ExposedServiceId is { } exposed)
            _touchedChecks.UnionWith(state.Snapshot.ChecksOfService(exposed).Select(static check => check.Record.CheckId));
    }

    private void ForgetTouched()
    {
        ReportTouched();
        _touchedServices.Clear();
        _touchedChecks.Clear();
    }

    /// <summary>Completes a change and waits until it is on disk. If it cannot be written, or a check cannot be exposed, undoes all that it added, replaced or removed.</summary>
    /// <param name="before">The state when the change began.</param>
    /// <returns>Null, or why the change was not made.</returns>
    private async Task<AgentRefusal?> KeepAsync(LocalSnapshot before)
    {
        AgentRefusal? obstacle = await ExposeAsync().ConfigureAwait(false) ?? await Files.FlushAsync().ConfigureAwait(false);
        if (obstacle is not null)
            await UndoAsync(before).ConfigureAwait(false);
        ForgetTouched();
        return obstacle;
    }

    private async Task UndoAsync(LocalSnapshot before)
    {
        foreach (string id in _touchedServices.Where(id => !before.Services.ContainsKey(id)).ToList())
            await DropServiceAsync(id).ConfigureAwait(false);
        foreach (string id in _touchedChecks.Where(id => !before.Checks.ContainsKey(id)).ToList())
            await DropCheckAsync(id).ConfigureAwait(false);
        foreach (LocalService service in _touchedServices.Select(id => before.Services.GetValueOrDefault(id)).OfType<LocalService>())
        {
            state.Put(service, []);
            Files.Put(service);
        }

        foreach (LocalCheck check in _touchedChecks.Select(id => before.Checks.GetValueOrDefault(id)).OfType<LocalCheck>().ToList())
        {
            // An unchanged check may have lost its port to the refused change.
            Ports.Note(check);
            // Results replace a check all the time; only a registration replaces its definition.
            if (state.Snapshot.Checks.TryGetValue(check.Record.CheckId, out LocalCheck? now) && ReferenceEquals(now.Spec, check.Spec))
                continue;
            state.Put(check);
            await RunAsync(check, isNew: false).ConfigureAwait(false);
        }

        // Files that were replaced before the disk failed are written back, too. If even that fails, the log names them.
        await Files.FlushAsync().ConfigureAwait(false);
    }

    /// <summary>Who registers, and how.</summary>
    private readonly record struct RegistrationSource(DefinitionSource Defined, string Token, bool ReplaceExistingChecks, bool FreshTags);

    /// <summary>The service or its sidecar, defaulted.</summary>
    private sealed record ServicePart(
        ServiceRecord Record, IReadOnlyList<CheckSpec> Checks, string Token, bool IsSidecar, bool HasAssignedPort = false);
}
