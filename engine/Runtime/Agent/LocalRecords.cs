using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Runtime.Agent;

/// <summary>A service on this agent. Immutable; a change replaces it.</summary>
public sealed record LocalService
{
    private string? _contentHash;

    /// <summary>What the catalog should hold.</summary>
    public required ServiceRecord Record
    {
        get;
        init => (field, _contentHash) = (value, null);
    }

    /// <summary>Token it was registered with; empty means the agent's.</summary>
    public string Token { get; init; } = "";

    /// <summary>Where it was defined.</summary>
    public DefinitionSource Source { get; init; }

    /// <summary>Made by another service's SidecarService block, and goes with that service.</summary>
    public bool IsSidecar { get; init; }

    /// <summary>The catalog is known to agree.</summary>
    public bool InSync { get; init; }

    /// <summary>Opaque hex: equal for equal content, locality aside (http-agent 2.7).</summary>
    public string ContentHash => _contentHash ??= Agent.ContentHash.Of(Record);

    /// <summary>What the central defaults say about the service behind this proxy; null while that is unknown.</summary>
    internal CentralExposure? Central { get; init; }

    /// <summary>Id of the service behind this proxy; null if it is no sidecar of a certain instance.</summary>
    internal string? DestinationId =>
        Record is { Kind: ServiceKinds.ConnectProxy, Proxy.DestinationServiceId: { Length: > 0 } id } ? id : null;

    /// <summary>Its registration has <c>Expose.Checks</c>.</summary>
    internal bool ExposesByItself => Record.Proxy?.ExposeChecks == true;

    /// <summary>Id of the service whose checks this proxy exposes; null if it exposes none.</summary>
    internal string? ExposedServiceId => ExposesByItself || Central?.ExposesChecks == true ? DestinationId : null;

    /// <summary>The ports at which this proxy listens for exposed paths and for upstreams.</summary>
    internal IEnumerable<int> ListenerPorts => Record.Proxy is not { } proxy ? [] : (Central?.PathPorts ?? [])
        .Concat((proxy.ExposePaths ?? []).Select(static path => path.ListenerPort))
        .Concat((proxy.Upstreams ?? []).Select(static upstream => upstream.LocalBindPort));

    /// <summary>Ids of its checks that were registered for others since. They count until it is registered, or gets a check.</summary>
    internal string[] LostChecks { get; init; } = [];

    /// <summary>Just registered: its tags win over tags edited in the catalog, until they were pushed (http-agent 4.2).</summary>
    internal bool HasFreshTags { get; init; }

    /// <summary>Rises with every change that concerns the catalog; tells whether what was pushed is still what is held.</summary>
    internal long Version { get; init; }
}

/// <summary>A check on this agent. Immutable; a result replaces it.</summary>
public sealed record LocalCheck
{
    /// <summary>What the catalog should hold, with the newest status and output.</summary>
    public required CheckRecord Record { get; init; }

    /// <summary>How it is run; null for maintenance checks, which nothing runs.</summary>
    public CheckSpec? Spec { get; init; }

    /// <summary>Token it was registered with; empty means the agent's.</summary>
    public string Token { get; init; } = "";

    /// <summary>Where it was defined.</summary>
    public DefinitionSource Source { get; init; }

    /// <summary>The catalog is known to agree, a deferred output aside.</summary>
    public bool InSync { get; init; }

    /// <summary>True for an HTTP or gRPC check without TLS. An exposed path is plain.</summary>
    public bool CanBeExposed => Spec is { } spec && CheckRules.KindThatRuns(spec) switch
    {
        CheckKind.Grpc => !spec.GrpcUseTls,
        CheckKind.Http => !spec.Http.StartsWith("https:", StringComparison.OrdinalIgnoreCase),
        _ => false,
    };

    /// <summary>Only central defaults lead it through a proxy, so it may fall back to its own address.</summary>
    public bool IsCentrallyExposed { get; init; }

    /// <summary>Consul led it through its exposed port before a move, which counts as a pass through the proxy.</summary>
    internal bool HasPortFromMove { get; init; }

    /// <summary>A result has arrived. Until then, the status is that of the definition.</summary>
    internal bool HasResult { get; init; }

    /// <summary>The agent has started, and does not know the status from before. The catalog may, so it is not told this one.</summary>
    internal bool IsUndecided { get; init; }

    /// <summary>Timestamp of the first of the uninterrupted critical results; null when not critical by result.</summary>
    internal long? CriticalSince { get; init; }

    /// <summary>Number of the pending deferral of a new output; 0 if none is pending.</summary>
    internal long Deferral { get; init; }

    /// <summary>Rises with every change that concerns the catalog, deferred outputs aside.</summary>
    internal long Version { get; init; }
}
