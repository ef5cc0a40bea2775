using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Comparison;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Keys;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Peering;
using Praetor.Runtime.Server;
using Praetor.Runtime.Tracing;
using Praetor.Runtime.Views;

namespace Praetor.Api.Http;

/// <summary>
/// Services for all endpoints. Endpoints that need others get them in their constructors.
/// Thread-safe.
/// </summary>
public sealed class ApiServices(ServerRuntime? runtime, HttpOptions options, TimeProvider time, ILoggerFactory loggers, HttpMeters? meters = null)
{
    private readonly Lock _jitterGate = new();
    private readonly Random _jitter = new(options.JitterSeed);

    /// <summary>Replicated state, proposals and watches. Only on a server: client agents do not map the endpoints that need it.</summary>
    public ServerRuntime Runtime => runtime ?? throw new InvalidOperationException("this agent has no state");

    /// <summary>The same state for reads.</summary>
    internal IReadState State => field ??= new ServerState(Runtime);

    /// <summary>True on a server whose state is not yet as new as before its start.</summary>
    internal bool IsRecovering => runtime is { HasHadLeader: false };

    /// <inheritdoc cref="ServerRuntime.IsFollowing"/>
    internal bool IsFollowing => runtime is { IsFollowing: true };

    /// <inheritdoc cref="ServerRuntime.IsLoading"/>
    internal bool IsLoading => runtime is { IsLoading: true };

    /// <summary>Called at the start of each request; must not block. Optional.</summary>
    internal Action? Asked { get; set; }

    /// <summary>The reads that are cut off when memory is short. Optional.</summary>
    public StalledReaders? StalledReaders { get; init; } = runtime?.Admission?.Memory.Readers;

    /// <summary>Health of the servers. Only on a server, as <see cref="Runtime"/>.</summary>
    public Autopilot Autopilot { get => field ?? throw new InvalidOperationException("this agent has no autopilot"); init; }

    /// <summary>Compares the servers' states. Only on a server, as <see cref="Runtime"/>.</summary>
    public StateComparison Comparison { get => field ?? throw new InvalidOperationException("this agent has no state"); init; }

    /// <summary>Writes coordinates to the state. Only on a server, as <see cref="Runtime"/>.</summary>
    public CoordinateBatches Coordinates { get => field ?? throw new InvalidOperationException("this agent has no state"); init; }

    /// <summary>Changes config entries. Only on a server, as <see cref="Runtime"/>.</summary>
    public EntryWrites Entries { get => field ?? throw new InvalidOperationException("this agent has no state"); } =
        runtime is null ? null! : new EntryWrites(runtime, options.PatchProblem);

    /// <summary>Changes the certificate authority of the mesh. Only on a server, as <see cref="Runtime"/>.</summary>
    public AuthorityControl Authority { get => field ?? throw new InvalidOperationException("this agent has no state"); init; }

    /// <summary>Signs certificates of the mesh. Only on a server, as <see cref="Runtime"/>.</summary>
    public CertificateIssuer Issuer { get => field ?? throw new InvalidOperationException("this agent has no state"); init; }

    /// <summary>Creates and deletes peerings. Only on a server with <c>peering.enabled</c>.</summary>
    [AllowNull]
    public Peerings Peerings { get => field ?? throw new PeeringException("peering must be enabled to use this endpoint"); init; }

    /// <summary>What changed recently. Only on a server, as <see cref="Runtime"/>.</summary>
    public RecentChanges Changes { get => field ?? throw new InvalidOperationException("this agent has no state"); init; }

    /// <summary>Tells whether a server, by node id, is alive in this server's gossip pool.</summary>
    public Func<string, bool> IsAliveInGossip { get; init; } = static _ => true;

    /// <summary>Returns the time in which a server, by node id, makes 99 of 100 writes durable; null if unknown.</summary>
    public Func<string, TimeSpan?> DiskTimeOf { get; init; } = static _ => null;

    /// <summary>Returns the median time in which a leader, by node id, commits a write; null if unknown.</summary>
    public Func<string, TimeSpan?> CommitTimeOf { get; init; } = static _ => null;

    /// <summary>Returns whether another server, by node id, lately said that it is a candidate.</summary>
    public Func<string, bool> IsCandidate { get; init; } = static _ => false;

    /// <summary>Resolves tokens; null while access control is off.</summary>
    public ICallerResolver? Callers { get; init; }

    /// <summary>Returns the token for requests without one (acl.tokens.default).</summary>
    public Func<string> DefaultToken { get; init; } = static () => "";

    /// <summary>All datacenters; null if this agent knows no other.</summary>
    public Federation? Federation { get; init; }

    /// <summary>Copies keys from other datacenters. Optional.</summary>
    public KeyReplication? KeyReplication { get; init; }

    /// <summary>How well the tables of the primary datacenter are copied; empty in the primary.</summary>
    public IReadOnlyList<ReplicationStatus> Replication { get; init; } = [];

    /// <summary>Runs prepared queries in other datacenters; null if this agent knows no other.</summary>
    public QueryFailover? Failover { get; init; }

    /// <summary>Passes requests for other datacenters on; null if there are none.</summary>
    internal DatacenterForwarder? Datacenters { get; init; }

    /// <summary>Passes requests on while this server stands aside; null on a client agent, and for requests of other agents.</summary>
    internal StandInForwarder? StandIns { get; init; }

    /// <summary>Takes every request in place of the routes; null unless the agent runs in front of Consul.</summary>
    internal ApiHandler? PassAll { get; init; }

    /// <summary>The views of a client agent; null on a server, and while they are off.</summary>
    internal ViewFollower? Views { get; init; }

    /// <summary>The rates of <c>limits.request_limits</c>; null on a client agent.</summary>
    internal RequestLimits? Limits { get; init; }

    /// <summary>Counts requests by client, and slows floods. Optional.</summary>
    internal FairGate? Fairness { get; init; }

    /// <summary>HTTP settings.</summary>
    public HttpOptions Options { get; } = options;

    /// <summary>Metrics. Optional.</summary>
    public HttpMeters? Meters { get; } = meters;

    /// <summary>Traces requests; null while traces are off.</summary>
    public Tracer? Tracer { get; init; }

    /// <summary>Cancelled when the parts of the agent begin to stop. After a leave, HTTP goes on without them.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; } = time;

    /// <summary>Log of the HTTP layer.</summary>
    public ILogger Log { get; } = loggers.CreateLogger("http");

    /// <summary>Audit log; null while it is off.</summary>
    internal AuditLog? Audit { get; set; }

    /// <summary>Limits of the process. All services of one agent must get the same instance.</summary>
    internal HttpBudgets Budgets { get; init; } = new(options);

    /// <summary>Returns a random time up to <paramref name="wait"/> / 16, which is added to the wait of a blocking query (http-core 2.1).</summary>
    internal TimeSpan NextJitter(TimeSpan wait)
    {
        lock (_jitterGate)
            return TimeSpan.FromTicks(_jitter.NextInt64(wait.Ticks / 16 + 1));
    }
}
