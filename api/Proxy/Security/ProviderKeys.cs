using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Api.Jwt;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Proxy.Security;

/// <summary>Gets the keys of a JWT provider: from its entry, a file or a URL.</summary>
internal static class ProviderKeys
{
    private static readonly DutyState s_reading = new("JWT keys") { Lapse = 2 * KeyCache.RetryAfter };
    private static readonly TimeSpan s_maxAge = TimeSpan.FromMinutes(5);

    public static KeyCache Of(JwtProvider provider, TimeProvider time, ILogger log) => new(
        time, () => Task.Run(() => ReadAsync(provider, time, log)),
        ProxyLimits.Of(provider.JsonWebKeySet?.Remote?.CacheDurationNs ?? 0, s_maxAge));

    private static async Task<VerificationKeys> ReadAsync(JwtProvider provider, TimeProvider time, ILogger log)
    {
        try
        {
            if (provider.JsonWebKeySet?.Remote is { } remote)
                return VerificationKeys.FromKeySet(await FetchAsync(remote, time).ConfigureAwait(false));
            LocalJwtKeySet? local = provider.JsonWebKeySet?.Local;
            using var document = JsonDocument.Parse(local is { Filename.Length: > 0 }
                ? Encoding.UTF8.GetBytes(KeyFiles.Read(local.Filename))
                : GoBase64.DecodeText(local?.Jwks ?? ""));
            return VerificationKeys.FromKeySet(document.RootElement);
        }
        catch (Exception error) when (error is AuthRefusedException or JsonException or FormatException or OperationCanceledException
            || Credential.IsUnreadable(error))
        {
            ProxyLog.Unusable(log, $"jwt-provider/{provider.Name}", error.Message);
            s_reading.Set($"{provider.Name}: {error.Message}");
            throw new AuthRefusedException(error.Message);
        }
    }

    private static async Task<JsonElement> FetchAsync(RemoteJwtKeySet remote, TimeProvider time)
    {
        string? roots = remote.JwksCluster?.TlsCertificates?.TrustedCa switch
        {
            null => null,
            { Filename.Length: > 0 } given => KeyFiles.Read(given.Filename),
            { EnvironmentVariable.Length: > 0 } given => Environment.GetEnvironmentVariable(given.EnvironmentVariable) ?? "",
            var given => given.InlineString + Encoding.UTF8.GetString(GoBase64.DecodeText(given.InlineBytes)),
        };
        TimeSpan limit = remote.RequestTimeoutMs > 0 ? TimeSpan.FromMilliseconds(remote.RequestTimeoutMs) : ProxyLimits.Connect;
        using var late = time.Deadline(limit);
        var authorities = roots is null ? null
            : BoundedHttp.Authorities(roots) ?? throw new FormatException("TrustedCA has no certificate");
        Uri url = BoundedHttp.Url(remote.Uri) ?? throw new FormatException("URI is not a URL that begins with https:// or http://");
        using var http = new BoundedHttp(time, authorities, static message => new FormatException(message), late.Token);
        return await http.GetJsonAsync(url).ConfigureAwait(false);
    }
}
