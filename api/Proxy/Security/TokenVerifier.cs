using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Praetor.Api.Client;
using Praetor.Api.Jwt;
using Praetor.Api.Proxy.Messages;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Security;

/// <summary>A token that one of <paramref name="Keys"/> has signed. <paramref name="Payload"/> has the claims as they were encoded.</summary>
internal sealed record VerifiedToken(string Provider, JsonElement? Claims, string Payload, VerificationKeys Keys);

/// <summary>Finds and verifies the JSON Web Tokens of one provider (dataplane 5.5). It refuses no request: intentions do. Thread-safe.</summary>
internal sealed class TokenVerifier(JwtProvider provider, TimeProvider time, ILogger log)
{
    private const int DefaultCacheSize = 100;

    /// <summary>A cached token keeps its text, its payload and its claims.</summary>
    private const int BytesPerCharacter = 6;

    private readonly KeyCache _keys = ProviderKeys.Of(provider, time, log);
    private readonly ConcurrentDictionary<string, VerifiedToken> _known = new();
    private readonly string _payloadHeader = provider.Forwarding?.HeaderName ?? "";
    private readonly Place[] _places = provider.Locations is { Count: > 0 } locations
        ? [.. locations.Select(static each => new Place(each.Header?.Name, each.Header?.ValuePrefix ?? "", each.QueryParam?.Name, each.Cookie?.Name, each.Header?.Forward == true))]
        : [new Place(Header: "authorization", Prefix: "Bearer "), new Place(Parameter: "access_token")];
    private MemoryAccount? _account;

    /// <summary>Most memory for verified tokens, whatever number the provider allows. Beyond its room the cache is cleared.</summary>
    public long MaxBytes { get; init; } = 32 * 1024 * 1024;

    private MemoryAccount Account => LazyInitializer.EnsureInitialized(ref _account,
        () => new MemoryAccount(MemoryLedger.OfProcess, AccountKind.Jwts, _ => Forget()) { CeilingBytes = MaxBytes });

    /// <summary>Returns the valid tokens of a request. It takes them out of the request and puts their claims in, as the providers say.</summary>
    /// <remarks>With <paramref name="asked"/>, the tokens of other providers stay in the request.</remarks>
    public static async Task<IReadOnlyList<VerifiedToken>> VerifyAsync(
        TokenVerifier[] verifiers, RequestHead request, CancellationToken cancellation, IReadOnlyList<IntentionJwt>? asked = null)
    {
        var found = new List<Finding>();
        foreach (TokenVerifier verifier in verifiers)
        {
            if (await verifier.FindAsync(request, cancellation).ConfigureAwait(false) is { } finding)
                found.Add(finding);
        }

        // The service trusts these headers, so a caller must not set them. Providers may share headers and places: all look before any changes.
        foreach (TokenVerifier verifier in verifiers)
            request.Headers.RemoveEverySpelling(verifier._payloadHeader);
        foreach (Finding finding in found)
            finding.Verifier.Forward(finding, request, asked);
        return [.. found.Select(static finding => finding.Token)];
    }

    /// <summary>Ends the refreshes of the provider's keys.</summary>
    public void Stop() => _keys.Stop();

    private async Task<Finding?> FindAsync(RequestHead request, CancellationToken cancellation)
    {
        foreach (Place place in _places)
        {
            string? text = place.Header is not null ? request.Headers.Find(place.Header) : place.Parameter is not null ? request.Parameter(place.Parameter) : request.Cookie(place.Cookie ?? "");
            if (text?.StartsWith(place.Prefix, StringComparison.OrdinalIgnoreCase) == true && await VerifyAsync(text[place.Prefix.Length..].Trim(), cancellation).ConfigureAwait(false) is { } token && IsValid(token.Claims))
                return new Finding(this, place, token);
        }

        return null;
    }

    private void Forward(Finding finding, RequestHead request, IReadOnlyList<IntentionJwt>? asked)
    {
        bool isAsked = asked?.Any(jwt => jwt.Providers?.Any(named => named.Name == provider.Name) == true) != false;
        if (isAsked && finding.Place is { Header: { } header, IsForwarded: false })
            request.Headers.Remove(header);
        if (isAsked && finding.Place.Parameter is { } parameter)
            request.RemoveParameter(parameter);
        string payload = finding.Token.Payload;
        if (HttpSyntax.IsSettable(_payloadHeader))
            request.Headers.Set(_payloadHeader, provider.Forwarding!.PadForwardPayloadHeader ? payload.PadRight((payload.Length + 3) / 4 * 4, '=') : payload);
    }

    private async Task<VerifiedToken?> VerifyAsync(string text, CancellationToken cancellation)
    {
        try
        {
            // The claims are checked before the keys are needed, so that a token of another issuer never waits for this provider.
            if (_known.TryGetValue(text, out VerifiedToken? known) && known.Keys == _keys.GetCached())
                return known;
            JsonWebToken token = SignedToken.Parse(text, "token");
            JsonElement claims = SignedToken.Claims(token);
            if (!IsValid(claims) || await _keys.FindSignerAsync(token, cancellation).ConfigureAwait(false) is not { } signer)
                return null;
            long bytes = (long)BytesPerCharacter * text.Length;
            if (Account.Add(bytes) > Account.RoomBytes
                || _known.Count >= (provider.CacheConfig is { Size: > 0 } cache ? cache.Size : DefaultCacheSize))
            {
                Forget();
                Account.Add(bytes);
            }

            return _known[text] = new VerifiedToken(provider.Name, claims, token.EncodedPayload, signer);
        }
        catch (AuthRefusedException)
        {
            return null;
        }
    }

    private void Forget()
    {
        _known.Clear();
        Account.Bytes = 0;
    }

    private bool IsValid(JsonElement? claims)
    {
        long now = time.GetUtcNow().ToUnixTimeSeconds();
        return (provider.Issuer.Length == 0 || claims.Member("iss").Text() == provider.Issuer)
            && Seconds(claims.Member("exp"), now) >= now - provider.ClockSkewSeconds
            && Seconds(claims.Member("nbf"), now) <= now + provider.ClockSkewSeconds
            && (provider.Audiences is not { Count: > 0 } || HasAudience(claims.Member("aud")));
    }

    private bool HasAudience(JsonElement? claim) => claim is { ValueKind: JsonValueKind.Array } list
        ? list.EnumerateArray().Any(item => HasAudience(item))
        : provider.Audiences!.Contains(claim.Text());

    /// <summary>A claim that is no number fails every comparison.</summary>
    private static double Seconds(JsonElement? claim, long otherwise) =>
        claim is not { } given ? otherwise : given.ValueKind == JsonValueKind.Number && given.TryGetDouble(out double seconds) ? seconds : double.NaN;

    private sealed record Place(string? Header = null, string Prefix = "", string? Parameter = null, string? Cookie = null, bool IsForwarded = false);

    private sealed record Finding(TokenVerifier Verifier, Place Place, VerifiedToken Token);
}
