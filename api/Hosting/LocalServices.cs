using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Move.Rehearsal;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Events;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Hosting;

/// <summary>
/// This agent's services and checks, from configuration files, disk and HTTP, and their synchronisation with the catalog.
/// </summary>
internal sealed class LocalServices : IAsyncDisposable
{
    private readonly AgentConfig _config;
    private readonly ILogger _log;
    private readonly Action _publishTroubles;

    /// <summary>Creates the part; <see cref="StartAsync"/> registers the services.</summary>
    /// <param name="context">The agent.</param>
    /// <param name="certificates">Certificates for checks that use those of the agent.</param>
    /// <param name="datacenter">Provides the catalog.</param>
    public LocalServices(AgentContext context, AgentCertificates certificates, IDatacenter datacenter)
    {
        _config = context.Current;
        _log = context.Log;
        CheckRunnerOptions checks = OptionsOf(_config, () => new CheckTls(certificates.Rpc.Authorities, certificates.Rpc.Certificate));
        IAgentStore store = context.Keep<IAgentStore>(_config.DataDirectory.Length > 0
            ? new FileAgentStore(_config.DataDirectory, context.Log)
            : new MemoryAgentStore(isPersistent: false));
        var parts = new AgentParts(datacenter.Catalog, store, checks, context.Time, new Random(Environment.TickCount), context.Log)
        {
            Tokens = context.Tokens,
            Callers = datacenter.Callers,
            LanMembers = () => datacenter.Pools.LanMembers.Count,
            Meter = context.Meter,
            Failures = context.Duties.Receiver,
            Restoring = context.Duties.State(DutyChecks.StoredServices, patience: TimeSpan.Zero),
            BootId = HostIdentity.BootId(),
        };
        Agent = new LocalAgent(IdentityOf(_config), parts);
        context.Troubles = Agent.Troubles;
        context.OverdueChecks = Agent.OverdueChecks;
        _publishTroubles = () =>
        {
            RegistrationTroubles.Publish(context, Agent, datacenter.Pools);
            DeadTargets.Publish(context, datacenter.Pools);
        };
        context.Tokens.Changed += Agent.TriggerFullSync;
        context.OnReload(config => checks.DiscardOutput = config.Checks.DiscardOutput);
    }

    /// <summary>The registered services and checks.</summary>
    public LocalAgent Agent { get; }

    /// <summary>Names and tags of the services, for event filters.</summary>
    public IEnumerable<EventService> ForEvents() =>
        Agent.Snapshot.Services.Values.Select(static service => new EventService(service.Record.Id, service.Record.Tags ?? []));

    /// <summary>Registers the definitions from files and disk, and then starts the checks and the synchronisation.</summary>
    /// <exception cref="AgentStartException">A definition is invalid.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        if (await Agent.StartAsync(DefinitionsOf(_config), cancellation).ConfigureAwait(false) is { } refusal)
            throw new AgentStartException(refusal);
        WarnOfBrokenPatches(_config);
        if (!_config.Server)
            _publishTroubles();
    }

    /// <summary>Replaces the definitions with those of a new configuration. Returns null or the error.</summary>
    public async Task<string?> RedefineAsync(AgentConfig config, CancellationToken cancellation)
    {
        string? refusal = await Agent.ReloadAsync(DefinitionsOf(config), cancellation).ConfigureAwait(false);
        if (refusal is null)
            WarnOfBrokenPatches(config);
        return refusal;
    }

    public ValueTask DisposeAsync() => Agent.DisposeAsync();

    /// <summary>Returns the agent's identity in the catalog and the gossip pools.</summary>
    public static AgentOptions IdentityOf(AgentConfig config) => new()
    {
        NodeName = config.NodeName,
        NodeId = config.NodeId,
        Datacenter = config.Datacenter,
        Address = config.Addresses.Advertise.ToString(),
        Loopback = Hosts.IsIPv6(config.Addresses.Advertise.ToString()) ? OwnAddresses.Loopback() : Hosts.Loopback4,
        TaggedAddresses = config.Addresses.Tagged,
        Locality = config.LocalityRegion.Length > 0 ? new Locality(config.LocalityRegion, config.LocalityZone) : null,
        CheckUpdateInterval = config.Checks.UpdateInterval,
        SidecarMinPort = config.Ports.Sidecar.Min,
        SidecarMaxPort = config.Ports.Sidecar.Max,
        ExposeMinPort = config.Ports.Expose.Min,
        ExposeMaxPort = config.Ports.Expose.Max,
    };

    /// <summary>A broken override must not stop the agent: only an Envoy reads it.</summary>
    private void WarnOfBrokenPatches(AgentConfig config)
    {
        void Warn(string owner, IReadOnlyList<ProxyPatch> patches)
        {
            if (ProxyPatch.FirstProblem(patches, PatchRules.Problem) is { } problem)
                HostLog.ConfigWarning(_log, $"Envoy cannot use the settings of {owner}: {problem}");
        }

        foreach (LocalService service in Agent.Snapshot.Services.Values)
            Warn($"service {GoQuote.Quote(service.Record.Id)}", ProxyPatch.AddedBy(service.Record, null));
        foreach (ConfigEntry entry in config.Mesh.Entries)
            Warn($"{entry.Kind.Name} {GoQuote.Quote(entry.Name)}", [.. entry.Patches]);
    }

    /// <summary>Returns what a trial of the registrations needs.</summary>
    internal static LocalSetup TrialOf(AgentConfig config) => new(
        IdentityOf(config), OptionsOf(config, static () => throw new InvalidOperationException("no check runs")), DefinitionsOf(config));

    internal static AgentDefinitions DefinitionsOf(AgentConfig config) => new()
    {
        Services = config.Registrations.Services,
        Checks = config.Registrations.Checks,
        NodeMeta = config.NodeMeta,
    };

    internal static CheckRunnerOptions OptionsOf(AgentConfig config, Func<CheckTls> tls) => new()
    {
        OutputMaxSizeBytes = config.Checks.OutputMaxSizeBytes,
        DiscardOutput = config.Checks.DiscardOutput,
        ScriptsFromRemote = config.Checks.ScriptsFromRemote,
        ScriptsFromFiles = config.Checks.ScriptsFromFiles,
        LeavesProxiesToOthers = config.Mesh is { ConnectEnabled: true, RunsProxies: false },
        RunsProxies = config.Mesh.RunsProxies,
        DockerHost = config.Checks.DockerHost is { Length: > 0 } engine ? engine : CheckRunnerOptions.DefaultDockerHost,
        AgentTls = config.Checks.AgentTls ? tls : null,
        AgentTlsName = config.ServerName.Length > 0 ? config.ServerName : config.NodeName,
    };
}
