using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Mesh;
using Praetor.Core.Background;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Tracing;

namespace Praetor.Api.Hosting;

/// <summary>
/// Shared by all parts of an agent: settings, logs, clock, meter and background duties. It also owns the parts and stops them in the
/// reverse order of their start. Thread-safe except for <see cref="Keep"/> and <see cref="OnReload(Action{AgentConfig})"/>, which may only
/// be called during the start.
/// </summary>
internal sealed class AgentContext(AgentSetup setup, AgentFailures failures)
{
    private readonly Stack<object> _parts = new();
    private readonly List<Func<AgentConfig, Task>> _reloads = [];
    private readonly SemaphoreSlim _gate = new(1);
    private readonly TaskCompletionSource<Exception> _died = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile AgentConfig _current = setup.Config;

    public AgentContext(AgentSetup setup)
        : this(setup, setup.Failures ?? new AgentFailures(setup.Loggers.CreateLogger("agent"), setup.Time))
    {
    }

    /// <summary>Settings and the connections to the process.</summary>
    public AgentSetup Setup { get; private set; } = setup;

    /// <summary>The configuration at the start.</summary>
    public AgentConfig Config => Setup.Config;

    /// <summary>The configuration in effect: the keys that reload as they were last loaded, and all others as at the start.</summary>
    public AgentConfig Current => _current;

    /// <summary>All that the files said at the last reload. It serves to judge them; parts use <see cref="Current"/>.</summary>
    public AgentConfig Loaded { get; private set; } = setup.Config;

    /// <summary>The tokens that the agent uses itself.</summary>
    public AgentTokens Tokens { get; private set; } = TokensOf(setup);

    /// <summary>Loggers by dotted name.</summary>
    public ILoggerFactory Loggers => Setup.Loggers;

    /// <summary>Log of the agent as a whole.</summary>
    public ILogger Log { get; } = setup.Loggers.CreateLogger("agent");

    /// <summary>Log of a part.</summary>
    public ILogger LogOf(string part) => Loggers.CreateLogger(part);

    /// <summary>The clock.</summary>
    public TimeProvider Time => Setup.Time;

    /// <summary>The meter of all parts. Other listeners, such as OpenTelemetry, find it by this name.</summary>
    public Meter Meter { get; } = new("Praetor");

    /// <summary>The owner of the memory. Ask for it first during the start.</summary>
    public AgentMemory Memory => field ??= new AgentMemory(new ProcessHeap(), MemoryLedger.OfProcess,
        () => Config.Server ? Current.Limits.State.MemoryPercent : 0, Time, LogOf(Config.Server ? "agent.server.limits" : "agent"));

    /// <summary>The certificates of services and proxies, for the metrics.</summary>
    public LeafGauges Leaves { get; } = new();

    /// <summary>The nodes that get no certificate from this server because of their clock.</summary>
    public Sightings StoppedByClock { get; } = new(setup.Time);

    /// <summary>Those that get none because of their token.</summary>
    public Sightings StoppedByToken { get; } = new(setup.Time);

    /// <summary>Returns why the catalog does not say what was registered here. Set with the local services.</summary>
    public Func<List<LocalTrouble>> Troubles { get; set; } = static () => [];

    /// <summary>Returns the recursors that give no answer. Set with DNS.</summary>
    public Func<IEnumerable<string>> DeadRecursors { get; set; } = static () => [];

    /// <summary>Returns the ids of the checks that have outlasted their timeout, and still run. Set with the local services.</summary>
    public Func<List<string>> OverdueChecks { get; set; } = static () => [];

    /// <summary>The addresses that the host had at the start.</summary>
    public StartAddresses Addresses { get; } = new(setup.Config, setup.Gauges.HasAddress);

    /// <summary>The reports of proxies, which a leader keeps.</summary>
    public LiveProxyEndpoints LiveProxies => field ??= new(Config.DefaultIntention) { MarkOf = UsedSecrets.MarkIfRandom };

    /// <summary>The proxies of other processes that ask this agent. Ask for it first during the start.</summary>
    public Askers Askers => field ??= new(Time, Config.Acl.Enabled);

    /// <summary>The watches of the configuration.</summary>
    public ConfiguredWatches? Watches { get; set; }

    /// <summary>The duties that follow a Kubernetes cluster.</summary>
    public KubernetesDuties Kubernetes => field ??= new(this);

    /// <summary>Traces requests; null while traces are off. Set by <see cref="Telemetry"/>.</summary>
    public Tracer? Tracer { get; set; }

    /// <summary>The pauses of the collector. Set by <see cref="Telemetry"/>.</summary>
    public CollectorPauses? Pauses { get; set; }

    /// <summary>Slows clients that flood; null until the HTTP API starts.</summary>
    public FairGate? Fairness { get; set; }

    /// <summary>Completes with the cause when the agent cannot go on.</summary>
    public Task<Exception> Died => _died.Task;

    /// <summary>Cancelled when the agent stops.</summary>
    public CancellationToken Stopping => Duties.Stopping;

    /// <summary>Takes the failures of background work.</summary>
    public AgentFailures Failures { get; } = failures;

    /// <summary>Owns the background work that uses several parts. It stops before all of them.</summary>
    public Duties Duties { get; } = new(setup.Time, failure => failures.Report(failure, setup.Loggers.CreateLogger("agent")));

    /// <summary>Maximum time to wait for a server's answer.</summary>
    public TimeSpan CallTimeout => Current.Limits.RpcClientTimeout.OrLongest();

    /// <summary>How this agent plans, without the id of a proxy.</summary>
    public PlanRequest Planning =>
        new(Config.NodeName, "", Config.Datacenter, Config.DefaultIntention.IsAllowed, Config.Dns.Domain.Trim('.'));

    /// <summary>Ends the agent, because an essential part has failed permanently.</summary>
    public void Fail(Exception cause)
    {
        if (_died.TrySetResult(cause))
            Setup.Failed?.Invoke(cause);
    }

    /// <summary>Replaces the configuration of the start after auto_config or a copy of files. Call it before the parts start.</summary>
    public void StartWith(AgentConfig config)
    {
        string received = Tokens.Received;
        Loaded = _current = config with { NodeId = Config.NodeId };
        Setup = Setup with { Config = _current };
        Tokens = TokensOf(Setup);
        Tokens.Received = received;
    }

    /// <summary>Takes ownership of a part. It is disposed after all parts that start later.</summary>
    public T Keep<T>(T part)
        where T : class
    {
        _parts.Push(part);
        return part;
    }

    /// <summary>Registers how a part applies a new configuration. It must not fail.</summary>
    public void OnReload(Action<AgentConfig> apply) => OnReload(config =>
    {
        apply(config);
        return Task.CompletedTask;
    });

    /// <inheritdoc cref="OnReload(Action{AgentConfig})"/>
    public void OnReload(Func<AgentConfig, Task> apply) => _reloads.Add(apply);

    /// <summary>Gives all parts the keys of a new configuration that are declared to reload.</summary>
    public Task ApplyAsync(AgentConfig loaded)
    {
        Loaded = loaded;
        // The gossip key is only compared with the keyring.
        _current = ConfigLoader.AfterReload(Config, loaded) with { EncryptKey = loaded.EncryptKey };
        Tokens.Configure(_current.Acl.Tokens, _current.Acl.PrefersConfiguredTokens);
        return TellPartsAsync();
    }

    /// <summary>Gives all parts the configuration of the last reload, also those that have started since.</summary>
    public async Task TellPartsAsync()
    {
        foreach (Func<AgentConfig, Task> apply in _reloads.ToArray())
            await apply(_current).ConfigureAwait(false);
    }

    /// <summary>Executes a change while the parts cannot stop. Returns an error if they have stopped.</summary>
    public async Task<string?> WhileRunningAsync(Func<Task<string?>> change, CancellationToken cancellation)
    {
        await _gate.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return Stopping.IsCancellationRequested ? "agent is shutting down" : await change().ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    private static AgentTokens TokensOf(AgentSetup setup)
    {
        AclSettings acl = setup.Config.Acl;
        bool isKept = acl.EnableTokenPersistence && setup.Config.DataDirectory.Length > 0;
        var tokens = new AgentTokens(isKept ? Path.Combine(setup.Config.DataDirectory, "acl-tokens.json") : "", setup.Loggers.CreateLogger("agent"));
        tokens.Configure(acl.Tokens, acl.PrefersConfiguredTokens);
        return tokens;
    }

    /// <summary>Stops the background duties, then all parts.</summary>
    public async Task StopAsync()
    {
        await _gate.WaitAsync().ConfigureAwait(false);
        try
        {
            await Duties.StopAsync().ConfigureAwait(false);
            while (_parts.TryPop(out object? part))
            {
                if (part is IAsyncDisposable waits)
                    await waits.DisposeAsync().ConfigureAwait(false);
                else
                    (part as IDisposable)?.Dispose();
            }
        }
        finally
        {
            _gate.Release();
        }
    }
}
