namespace Praetor.Core.Mesh.Xds;

/// <summary>What a client says about itself (dataplane 2.1).</summary>
/// <param name="Id">The ID of the proxy's service.</param>
/// <param name="UserAgent">Its <c>user_agent_name</c>.</param>
/// <param name="Version">Its <c>user_agent_build_version</c>, if it has one.</param>
public sealed record XdsNode(string Id, string UserAgent = "", Version? Version = null)
{
    public static Version OldestEnvoy { get; } = new(1, 33);

    /// <summary>The newest that the resources are written for. Newer ones are served, too.</summary>
    public static Version NewestEnvoy { get; } = new(1, 40);

    /// <summary>Its <c>user_agent_version</c>, which gRPC's clients send in place of numbers; empty for none.</summary>
    public string UserAgentVersion { get; init; } = "";

    public bool IsTooOld => UserAgent == "envoy" && Version is not null && Version < OldestEnvoy;
}
