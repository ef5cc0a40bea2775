namespace Praetor.Runtime.Agent;

/// <summary>What proxy-defaults and service-defaults say that the sidecars of a service expose (mesh 6). Immutable.</summary>
/// <param name="ExposesChecks">Their <c>Expose.Checks</c>.</param>
/// <param name="PathPorts">The listener ports of their <c>Expose.Paths</c>.</param>
public sealed record CentralExposure(bool ExposesChecks, IReadOnlyList<int> PathPorts)
{
    /// <inheritdoc/>
    public bool Equals(CentralExposure? other) => ExposesChecks == other?.ExposesChecks && PathPorts.SequenceEqual(other.PathPorts);

    /// <inheritdoc/>
    public override int GetHashCode() => PathPorts.Count;
}

/// <summary>The way to the central defaults of the datacenter. Thread-safe.</summary>
public interface ICentralDefaults
{
    /// <summary>Returns what the defaults say about a service; null if the datacenter does not answer, or refuses the token.</summary>
    /// <param name="service">Name of the service.</param>
    /// <param name="token">The token whose rights apply. Secret.</param>
    /// <param name="known">If it is set, the call waits for another answer, but not for ever.</param>
    /// <param name="cancellation">Ends the wait.</param>
    Task<CentralExposure?> ReadAsync(string service, string token, CentralExposure? known, CancellationToken cancellation);
}
