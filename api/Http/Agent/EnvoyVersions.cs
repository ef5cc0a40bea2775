namespace Praetor.Api.Http.Agent;

/// <summary>The releases of Envoy that resources and bootstraps are written for.</summary>
internal static class EnvoyVersions
{
    /// <summary>One release of each minor version, newest first. Nomad pulls the image of the first, so each must exist.</summary>
    public static IReadOnlyList<string> Supported { get; } =
        ["1.40.0", "1.39.6", "1.38.9", "1.37.11", "1.36.13", "1.35.13", "1.34.14", "1.33.14"];
}
