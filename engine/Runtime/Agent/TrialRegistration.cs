using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Agent;

/// <summary>Registers definitions as a start does, but in memory. No check runs, and no catalog learns of them.</summary>
public static class TrialRegistration
{
    /// <summary>Returns the first definition that is refused, or null.</summary>
    /// <param name="node">The agent.</param>
    /// <param name="checks">Which checks it may run.</param>
    /// <param name="definitions">What the files define.</param>
    /// <param name="orphans">Receives the checks whose service is not defined. They are tried as checks of the node.</param>
    public static async Task<string?> RunAsync(
        AgentOptions node, CheckRunnerOptions checks, AgentDefinitions definitions, List<CheckSpec> orphans)
    {
        var store = new MemoryAgentStore(isPersistent: false);
        var parts = new AgentParts(new NoCatalog(), store, checks, TimeProvider.System, new Random(0), NullLogger.Instance);
        using var state = new LocalState(node, checks, parts.Time, parts.Random, parts.Logger);
        var registry = new LocalRegistry(state, running: null, node, parts);
        if (await registry.StartAsync(new AgentDefinitions { Services = definitions.Services }).ConfigureAwait(false) is { } refusal)
            return refusal;
        bool IsOrphan(CheckSpec check) => check.ServiceId.Length > 0 && !state.Snapshot.Services.ContainsKey(check.ServiceId);
        orphans.AddRange(definitions.Checks.Where(IsOrphan));
        CheckSpec[] tried = [.. definitions.Checks.Select(check => IsOrphan(check) ? check with { ServiceId = "" } : check)];
        return await registry.StartAsync(new AgentDefinitions { Checks = tried }).ConfigureAwait(false);
    }

    /// <summary>Returns what an agent has after a start on a store; null if a definition is refused.</summary>
    /// <param name="node">The agent.</param>
    /// <param name="checks">Which checks it may run.</param>
    /// <param name="definitions">What the files define.</param>
    /// <param name="store">What the disk has.</param>
    /// <param name="central">Reads the central defaults of a proxy, or returns null if they are unknown. Optional.</param>
    public static async Task<LocalSnapshot?> LoadAsync(AgentOptions node, CheckRunnerOptions checks, AgentDefinitions definitions,
        MemoryAgentStore store, Func<LocalService, Task<CentralExposure?>>? central = null)
    {
        var parts = new AgentParts(new NoCatalog(), store, checks, TimeProvider.System, new Random(0), NullLogger.Instance);
        using var state = new LocalState(node, checks, parts.Time, parts.Random, parts.Logger);
        var registry = new LocalRegistry(state, running: null, node, parts);
        if (await registry.StartAsync(definitions).ConfigureAwait(false) is not null)
            return null;
        LocalSnapshot loaded = state.Snapshot;
        foreach (LocalService proxy in loaded.Services.Values.Where(loaded.NeedsCentralDefaults))
        {
            if (central is not null && await central(proxy).ConfigureAwait(false) is { } exposure)
                await registry.PutCentralAsync(proxy.Record.Id, exposure).ConfigureAwait(false);
        }

        return state.Snapshot;
    }

    private sealed class NoCatalog : ICatalogAccess
    {
        public ValueTask<NodeReading> ReadNodeAsync(
            string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
