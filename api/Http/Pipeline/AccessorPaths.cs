namespace Praetor.Api.Http.Pipeline;

/// <summary>Paths that name a token. Users mix up its two UUIDs, so the id in such a path may be a secret. Pure.</summary>
internal static class AccessorPaths
{
    /// <summary>Returns the id in a decoded path; null if the path names no token. The legacy endpoints took secrets.</summary>
    public static string? IdIn(string path) => !path.Contains("acl/", StringComparison.Ordinal) ? null
        : path.Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["v1", "acl", "token" or "tokens" or "info" or "destroy" or "clone", .. var rest] =>
                Array.Find(rest, static part => part != "self"),
            _ => null,
        };
}
