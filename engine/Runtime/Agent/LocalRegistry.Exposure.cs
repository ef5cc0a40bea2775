using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Runtime.Agent;

/// <summary>Leads checks through the proxies that expose them (mesh 6).</summary>
internal sealed partial class LocalRegistry
{
    /// <summary>Exposed checks for which the start found no stored port. Release 0.4.0 has left theirs only in the catalog.</summary>
    private readonly HashSet<string> _guessedPorts = new(StringComparer.Ordinal);

    /// <summary>Called at the end of a change with the id of each service that it concerns, and of each proxy in front of one.</summary>
    public Action<string>? ServiceTouched { get; set; }

    /// <summary>True until <see cref="AdoptPortsAsync"/>, if the start has given out ports. Thread-safe.</summary>
    public bool HasGuessedPorts { get; private set; }

    private CheckPorts Ports => field ??= new(Files, options);

    /// <summary>Applies what the central defaults say about the service behind a proxy.</summary>
    public async Task<AgentRefusal?> PutCentralAsync(string proxyId, CentralExposure central)
    {
        LocalSnapshot before = state.Snapshot;
        if (!before.Services.TryGetValue(proxyId, out LocalService? proxy) || proxy.Central == central)
            return null;
        Touch(proxy);
        proxy = proxy with { Central = central };
        Touch(proxy);
        state.Put(proxy, []);
        return await KeepAsync(before).ConfigureAwait(false);
    }

    /// <summary>Replaces the ports that the start has guessed with those in the catalog.</summary>
    public async Task AdoptPortsAsync(IEnumerable<CheckRecord> held)
    {
        LocalSnapshot before = state.Snapshot;
        foreach (CheckRecord check in held.Where(each => _guessedPorts.Contains(each.CheckId) && Ports.IsInRange(each.ExposedPort)))
        {
            string? holder = Ports.HolderOf(check.ExposedPort);
            if (holder is not null && !_guessedPorts.Contains(holder))
                continue;
            Ports.Give(check.CheckId, check.ExposedPort);
            _guessedPorts.Remove(check.CheckId);
            _touchedChecks.Add(check.CheckId);
            if (holder is not null)
                _touchedChecks.Add(holder);
        }

        _guessedPorts.Clear();
        HasGuessedPorts = false;
        await KeepAsync(before).ConfigureAwait(false);
    }

    /// <summary>Returns what is known of the defaults of a proxy that is registered again for the same service.</summary>
    private static CentralExposure? CentralOf(ServiceRecord proxy, LocalSnapshot before) =>
        before.Services.GetValueOrDefault(proxy.Id) is { } old
        && old.Record.Proxy?.DestinationServiceName == proxy.Proxy?.DestinationServiceName
            ? old.Central
            : null;

    /// <summary>Assumes that defaults still expose what they did in the last run, until a server answers.</summary>
    private void RestoreCentral()
    {
        foreach (string id in Ports.Central)
        {
            LocalSnapshot local = state.Snapshot;
            string serviceId = local.Checks[id].Record.ServiceId;
            if (local.FindExposingProxy(serviceId) is not null)
                continue;
            foreach (LocalService proxy in local.ProxiesOf(serviceId))
                state.Put(proxy with { Central = new(ExposesChecks: true, []) }, []);
        }
    }

    /// <summary>Returns a check that is registered again with the port that it had, so that the repetition changes nothing.</summary>
    private LocalCheck WithKeptPort(LocalCheck check, LocalSnapshot local) =>
        ExposedChecks.ProxyOf(check, local) is { } proxy && UsablePort(check.Record.CheckId, proxy, local) is > 0 and var port
            ? Through(proxy, port, check)
            : check;

    /// <summary>Returns the port that a check has kept; 0 if it needs a new one.</summary>
    private int UsablePort(string checkId, LocalService proxy, LocalSnapshot local)
    {
        int port = Ports.Of(checkId);
        // A centrally exposed check yields to a configured listener, which would answer in place of the service.
        return port > 0 && !proxy.ExposesByItself && local.HasListenerAt(proxy.Record.Address, port) ? 0 : port;
    }

    private LocalCheck Through(LocalService proxy, int port, LocalCheck check) =>
        ExposedChecks.Through(proxy, port, check, options) with { HasPortFromMove = Ports.IsFromMove(check.Record.CheckId, port) };

    /// <summary>Sends touched checks through the proxies that expose them, and the others to their services.</summary>
    /// <returns>Null, or why a check cannot be exposed.</returns>
    private async Task<AgentRefusal?> ExposeAsync()
    {
        var waiting = new Queue<string>(_touchedChecks);
        while (waiting.TryDequeue(out string? id))
        {
            LocalSnapshot local = state.Snapshot;
            if (!local.Checks.TryGetValue(id, out LocalCheck? check))
                continue;
            LocalCheck wanted = ExposedChecks.Direct(check);
            if (ExposedChecks.ProxyOf(check, local) is { } proxy)
            {
                int port = UsablePort(id, proxy, local) is > 0 and var kept ? kept : FindPort(id, proxy, waiting);
                if (port > 0)
                    wanted = Through(proxy, port, check);
                else if (proxy.ExposesByItself)
                    return AgentRefusal.Failed($"no ports available to expose '{id}'");
                else
                    AgentLog.NoExposedPort(parts.Logger, id);
            }

            // Until a start has loaded everything, the proxy of a check may be yet to come.
            if (wanted.Record.ExposedPort != 0 || !_isLoading)
                Ports.Note(wanted);
            if (ExposedChecks.HaveSameTarget(wanted, check))
                continue;
            state.Put(wanted);
            await RunAsync(wanted, isNew: false).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Returns a port for a check, or 0. A check that loses it is added to <paramref name="waiting"/>.</summary>
    private int FindPort(string checkId, LocalService proxy, Queue<string> waiting)
    {
        int port = Ports.Find(state.Snapshot, isCentral: !proxy.ExposesByItself);
        if (Ports.HolderOf(port) is { } loser)
        {
            _touchedChecks.Add(loser);
            waiting.Enqueue(loser);
        }

        // Defaults may be read before the catalog, and must not take a port that it has for another check.
        bool isGuess = _isLoading || (HasGuessedPorts && !proxy.ExposesByItself);
        if (isGuess && port > 0)
            _guessedPorts.Add(checkId);
        return port;
    }

    private void ReportTouched()
    {
        if (ServiceTouched is not { } report)
            return;
        LocalSnapshot local = state.Snapshot;
        IEnumerable<string> owners = _touchedChecks.Select(id => local.Checks.GetValueOrDefault(id)?.Record.ServiceId).OfType<string>();
        foreach (string id in _touchedServices.Union(owners))
        {
            report(id);
            foreach (LocalService proxy in local.ProxiesOf(id))
                report(proxy.Record.Id);
        }
    }
}
