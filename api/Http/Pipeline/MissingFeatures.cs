namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// Answers of endpoints whose feature is missing or turned off. Consul's answer for a disabled feature is used where there is one, because clients recognise it.
/// </summary>
internal static class MissingFeatures
{
    private static readonly Refusal s_accessControl = new(401, "ACL support disabled");
    private static readonly Refusal s_disabledMesh = new(500, "Connect must be enabled in order to use this endpoint");

    private static readonly (string Path, Refusal Refusal)[] s_endpoints =
    [
        ("/v1/acl", s_accessControl),
        ("/v1/internal/acl", s_accessControl),
        ("/v1/internal/connect", s_disabledMesh),
        ("/v1/connect", s_disabledMesh),
        ("/v1/agent/connect", s_disabledMesh),
        ("/v1/discovery-chain", s_disabledMesh),
        ("/v1/internal/mesh", s_disabledMesh),
    ];

    /// <summary>Returns the answer for a path, or null if it belongs to another endpoint.</summary>
    /// <param name="path">The path.</param>
    /// <param name="options">Features that are on. Their endpoints are mapped, so the path is unknown.</param>
    public static Refusal? Find(string path, HttpOptions options)
    {
        foreach ((string endpoint, Refusal refusal) in s_endpoints)
        {
            if (path.StartsWith(endpoint, StringComparison.Ordinal) && (path.Length == endpoint.Length || path[endpoint.Length] == '/'))
                return (options.HasAccessControl && refusal == s_accessControl) || (options.HasMesh && refusal == s_disabledMesh) ? null : refusal;
        }

        return null;
    }
}
