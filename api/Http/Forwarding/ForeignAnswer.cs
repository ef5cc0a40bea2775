using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>What an answer of another datacenter may say to browsers here: a page of the web UI has a token, and must not run what others send (ui 1.6). Stateless.</summary>
internal static class ForeignAnswer
{
    private static readonly string[] s_headers = ["Age", "Allow", "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Type", "Retry-After", "Vary", "X-Cache"];

    /// <summary>Removes all headers but those that the API has, and forbids scripts.</summary>
    public static void Restrict(HeaderList headers)
    {
        for (int at = headers.All.Length - 1; at >= 0; at--)
        {
            if (!IsOfApi(headers.All[at].Name))
                headers.RemoveAt(at);
        }

        headers.Add(HeaderNames.SecurityPolicy, "sandbox");
        headers.Add("X-Content-Type-Options", "nosniff");
    }

    /// <summary>Forbids scripts. That is enough for an answer that this agent renders from the rows of another datacenter.</summary>
    public static void ForbidScripts(AnswerHead answer)
    {
        answer.Set(HeaderNames.SecurityPolicy, "sandbox");
        answer.Set("X-Content-Type-Options", "nosniff");
    }

    private static bool IsOfApi(string name) =>
        name.StartsWith("X-Consul-", StringComparison.OrdinalIgnoreCase) || name.StartsWith("X-Praetor-", StringComparison.OrdinalIgnoreCase) || s_headers.Contains(name, StringComparer.OrdinalIgnoreCase);
}
