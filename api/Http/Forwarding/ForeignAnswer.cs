using Microsoft.AspNetCore.Http;

namespace Praetor.Api.Http.Forwarding;

/// <summary>What an answer of another datacenter may say to browsers here: a page of the web UI has a token, and must not run what others send (ui 1.6). Stateless.</summary>
internal static class ForeignAnswer
{
    private static readonly string[] s_headers = ["Age", "Allow", "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Type", "Retry-After", "Vary", "X-Cache"];

    /// <summary>Removes all headers but those that the API has, and forbids scripts.</summary>
    public static void Restrict(IHeaderDictionary headers)
    {
        foreach (string name in headers.Keys.Where(static name => !IsOfApi(name)).ToArray())
            headers.Remove(name);
        ForbidScripts(headers);
    }

    /// <summary>Forbids scripts. That is enough for an answer that this agent renders from the rows of another datacenter.</summary>
    public static void ForbidScripts(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = "sandbox";
        headers.XContentTypeOptions = "nosniff";
    }

    private static bool IsOfApi(string name) =>
        name.StartsWith("X-Consul-", StringComparison.OrdinalIgnoreCase) || name.StartsWith("X-Praetor-", StringComparison.OrdinalIgnoreCase) || s_headers.Contains(name, StringComparer.OrdinalIgnoreCase);
}
