using System.Net;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Messages;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>Computes the key by which a request sticks to an instance (dataplane 12.6).</summary>
internal static class RequestHash
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Returns null if no policy applies. <paramref name="cookie"/> is one that the response has to set.</summary>
    public static ulong? Of(HashPolicy[] policies, RequestHead request, IPEndPoint? source, out string? cookie)
    {
        ulong? hash = null;
        cookie = null;
        foreach (HashPolicy policy in policies)
        {
            string? key = policy.SourceIp ? source?.Address.ToString() : policy.Field switch
            {
                "header" => request.Find(policy.FieldValue.ToLowerInvariant()),
                "query_parameter" => request.Parameter(policy.FieldValue),
                "cookie" => request.Cookie(policy.FieldValue) ?? NewCookie(policy, ref cookie),
                _ => null,
            };
            if (key is not null)
                hash = Balancer.Hash(key, hash);
            if (policy.Terminal && hash is not null)
                break;
        }

        return hash;
    }

    private static string? NewCookie(HashPolicy policy, ref string? cookie)
    {
        if (cookie is not null || policy.CookieConfig is not (({ Session: true } or { TtlNs: > 0 }) and { } settings))
            return null;
        string value = Random.Shared.GetHexString(16, lowercase: true);
        string age = settings.TtlNs > 0 ? $" Max-Age={settings.TtlNs / NanosecondsPerSecond};" : "";
        cookie = HttpSyntax.AsAscii(HttpSyntax.BytesOf($"{policy.FieldValue}=\"{value}\";{age}{(settings.Path.Length > 0 ? $" Path={settings.Path};" : "")} HttpOnly"));
        return value;
    }
}
