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

    /// <summary>Id of the service whose checks this proxy exposes; null if it exposes none.</summary>
    internal string? ExposedServiceId =>
        Record is { Kind: ServiceKinds.ConnectProxy, Proxy: { ExposeChecks: true, DestinationServiceId: { Length: > 0 } id } } ? id : null;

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
