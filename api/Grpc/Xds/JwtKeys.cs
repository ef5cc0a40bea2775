using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>Tells Envoy where the keys of a JWT provider are (dataplane 5.5).</summary>
internal static class JwtKeys
{
    private const long MaxCacheNs = 9_000_000 * NanosecondsPerSecond;

    /// <summary>Adds the keys to Envoy's form of the provider, and the cluster that fetches them. Returns why it cannot, or null.</summary>
    public static string? Add(JwtProvider provider, JsonObject made, EnvoyResources resources)
    {
        if (provider.JsonWebKeySet?.Remote is { } remote)
            return AddRemote($"jwks_cluster_{provider.Name}", remote, made, resources);
        LocalJwtKeySet? local = provider.JsonWebKeySet?.Local;
        if (local is { Filename.Length: > 0 })
            made["localJwks"] = Message(("filename", local.Filename));
        else if (Decode(local?.Jwks ?? "") is { } keys)
            made["localJwks"] = Message(("inlineString", keys));
        else
            return "its JWKS has no keys that Envoy can use";
        return null;
    }

    private static string? Decode(string base64)
    {
        try
        {
            byte[] bytes = GoBase64.DecodeText(base64);
            using var json = JsonDocument.Parse(bytes);
            return json.RootElement.Field("keys") is { ValueKind: JsonValueKind.Array } keys && keys.Elements().Any(IsUsable)
                ? Encoding.UTF8.GetString(bytes)
                : null;
        }
        catch (Exception error) when (error is FormatException or JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Envoy skips other keys, and refuses the whole listener if none is left.</summary>
    private static bool IsUsable(JsonElement key)
    {
        bool Has(string name) => key.Text(name) is { Length: > 0 } number && Base64Url.IsValid(number);
        return (key.Text("kty"), key.Text("alg"), key.Text("crv")) switch
        {
            ("RSA", "" or ['R' or 'P', 'S', ..], _) => Has("n") && Has("e"),
            ("EC", "" or "ES256", "" or "P-256") or ("EC", "" or "ES384", "" or "P-384") or ("EC", "" or "ES512", "" or "P-521") =>
                Has("x") && Has("y"),
            ("OKP", "" or "EdDSA", "Ed25519") => Has("x"),
            ("oct", "" or "HS256" or "HS384" or "HS512", _) => Has("k"),
            _ => false,
        };
    }

    private static string? AddRemote(string cluster, RemoteJwtKeySet remote, JsonObject made, EnvoyResources resources)
    {
        if (!Uri.TryCreate(remote.Uri, UriKind.Absolute, out Uri? url) || url is not { Scheme: "http" or "https", Port: > 0 })
            return "its URI does not begin with https:// or http://";
        JwksTrustedCa? trusted = remote.JwksCluster?.TlsCertificates?.TrustedCa;
        JsonObject? roots = url.Scheme == "https" ? Roots(trusted) : null;
        // Envoy has no roots of its own, and would take the keys of anyone on the way.
        if (url.Scheme == "https" && roots is null)
            return "Envoy needs JWKSCluster.TLSCertificates.TrustedCA to verify the server of its keys"
                + (trusted is { InlineBytes.Length: > 0 } ? ", and its InlineBytes is not base64" : "");
        if (HostOf(url) is not { } host)
            return "its URI has an invalid host";
        string type = remote.JwksCluster?.DiscoveryType ?? "";
        resources.Clusters.Add(Message(
            ("name", cluster),
            ("connectTimeout", Duration(remote.JwksCluster?.ConnectTimeoutNs) ?? Duration(ClusterResources.DefaultTimeoutNs)),
            ("type", Addresses.Ip(host) is not null ? "STATIC" : type == "LOGICAL_DNS" ? type : "STRICT_DNS"),
            // By default Envoy tries no IPv4 address of a name that has one of IPv6.
            ("dnsLookupFamily", Addresses.Ip(host) is null ? "V4_PREFERRED" : null),
            ("loadAssignment", EndpointResources.Assignment(cluster, [new PlanEndpoint(host, url.Port, true, 1)])),
            ("transportSocket", roots is null ? null : TlsSockets.Outside(roots, host, remote.UseSni))));
        long timeoutNs = Math.Min(remote.RequestTimeoutMs, int.MaxValue) * NanosecondsPerMillisecond;
        JsonNode? timeout = Duration(timeoutNs) ?? Duration(ClusterResources.DefaultTimeoutNs);
        long cacheNs = remote.CacheDurationNs > 0 ? Math.Clamp(remote.CacheDurationNs, NanosecondsPerMillisecond, MaxCacheNs) : 0;
        made["remoteJwks"] = Message(
            ("httpUri", Message(("uri", remote.Uri), ("cluster", cluster), ("timeout", timeout))),
            ("asyncFetch", Message(("fastListener", Flag(remote.FetchAsynchronously)))),
            ("cacheDuration", Duration(cacheNs)),
            ("retryPolicy", remote.RetryPolicy is { } retries ? Retries(retries) : null));
        return null;
    }

    private static string? HostOf(Uri url)
    {
        try
        {
            return url.IdnHost;
        }
        catch (UriFormatException)
        {
            return null;
        }
    }

    private static JsonObject Retries(JwksRetryPolicy policy) => Message(
        ("numRetries", Count(policy.NumRetries)),
        ("retryBackOff", policy.RetryPolicyBackOff is { BaseIntervalNs: >= NanosecondsPerMillisecond } wait
            ? Message(("baseInterval", Duration(wait.BaseIntervalNs)), ("maxInterval", Duration(wait.MaxIntervalNs)))
            : null));

    private static JsonObject? Roots(JwksTrustedCa? roots) => roots switch
    {
        { Filename.Length: > 0 } => Message(("filename", roots.Filename)),
        { EnvironmentVariable.Length: > 0 } => Message(("environmentVariable", roots.EnvironmentVariable)),
        { InlineString.Length: > 0 } => Message(("inlineString", roots.InlineString)),
        { InlineBytes.Length: > 0 } when Base64Url.IsValid(roots.InlineBytes.Replace('+', '-').Replace('/', '_')) =>
            Message(("inlineBytes", roots.InlineBytes)),
        _ => null,
    };
}
