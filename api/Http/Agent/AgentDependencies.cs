using Microsoft.Extensions.Logging;
using Praetor.Api.Dns;
using Praetor.Api.Logging;
using Praetor.Core.Gossip;
using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Server;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Http.Agent;

/// <summary>
/// What the endpoints of the agent show and start. <see cref="Hosting.AgentEndpoints"/> fills it. Its delegates run on request threads and must not block.
/// </summary>
public sealed record AgentDependencies
{
    /// <summary>Services and checks of this agent.</summary>
    public required LocalAgent Agent { get; init; }

    /// <summary>Members of the LAN pool.</summary>
    public required Func<IReadOnlyList<Member>> LanMembers { get; init; }

    /// <summary>What the agent measures. Optional: without it there is no agent/metrics.</summary>
    public MetricStore? Metrics { get; init; }

    /// <summary>The DNS interface; null if it is off.</summary>
    public IDnsListener? Dns { get; init; }

    /// <summary>Streams log lines from a level on, as JSON or text. Optional: without it there is no agent/monitor.</summary>
    public Func<LogLevel, bool, LogMonitor>? OpenMonitor { get; init; }

    /// <summary>Members of the WAN pool; empty without one.</summary>
    public Func<IReadOnlyList<Member>> WanMembers { get; init; } = static () => [];

    /// <summary>The state of consensus; null on a client agent.</summary>
    public Func<ConsensusStatus>? Consensus { get; init; }

    /// <summary>Refuses further services and checks when it is full. Optional.</summary>
    public AgentMemory? Memory { get; init; }

    /// <summary>Null on a client agent.</summary>
    public ServerRuntime? Server { get; init; }

    /// <summary>False once the agent has left, stops, or cannot go on.</summary>
    public Func<bool> IsRunning { get; init; } = static () => true;

    /// <summary>Number of known servers.</summary>
    public Func<int> KnownServers { get; init; } = static () => 1;

    /// <summary>Joins a member by its address; returns null or the error. The flag selects the WAN pool.</summary>
    public Func<string, bool, CancellationToken, Task<string?>> JoinAsync { get; init; } = static (_, _, _) => Task.FromResult<string?>("this agent joins nobody");

    /// <summary>Declares that a failed member has left: name, WAN only, prune. False if no pool knows it.</summary>
    public Func<string, bool, bool, bool> ForceLeave { get; init; } = static (_, _, _) => false;

    /// <summary>Numbers of the LAN pool (false) or the WAN pool (true).</summary>
    public Func<bool, PoolStatus> Pool { get; init; } = static _ => new PoolStatus(1, 1, 0, 0, false);

    /// <summary>Where this node lies in the space of latencies.</summary>
    public Func<Coordinate> Coordinate { get; init; } = static () => Core.Gossip.Coordinates.Coordinate.Origin;

    /// <summary>Datacenter that ACLs and the mesh CA live in; empty = own.</summary>
    public string PrimaryDatacenter { get; init; } = "";

    /// <summary>The address to which gossip and calls between agents are bound.</summary>
    public string BindAddress { get; init; } = "";

    /// <summary>ACLs are on.</summary>
    public bool AclsEnabled { get; init; }

    /// <summary>The tokens that the agent uses itself.</summary>
    public AgentTokens Tokens { get; init; } = new();

    /// <summary>The agent's part of the service mesh; null if the mesh is turned off.</summary>
    public LocalMesh? Mesh { get; init; }

    /// <summary>Runs in bootstrap mode.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>Coordinates are not disabled.</summary>
    public bool HasCoordinates { get; init; } = true;

    /// <summary>The gRPC port without TLS; -1 for none, also after it could not be bound.</summary>
    public int GrpcPort { get; set; } = -1;

    /// <summary>The same with TLS.</summary>
    public int GrpcTlsPort { get; set; } = -1;

    /// <summary>Writes the runtime configuration as one object, secrets hidden.</summary>
    public Action<GoJsonWriter> DebugConfig { get; init; } = static json =>
    {
        json.BeginObject();
        json.EndObject();
    };

    /// <summary>Leaves gracefully and stops everything but HTTP.</summary>
    public required Func<Task> LeaveAsync { get; init; }

    /// <summary>Called after the client has the answer to agent/leave, so that the process may end.</summary>
    public required Action Left { get; init; }

    /// <summary>Loads the configuration again; returns null or the error.</summary>
    public required Func<CancellationToken, Task<string?>> ReloadAsync { get; init; }

    /// <summary>Keys of the configuration that the last reload found changed and could not apply.</summary>
    public Func<IReadOnlyList<string>> PendingKeys { get; init; } = static () => [];
}
