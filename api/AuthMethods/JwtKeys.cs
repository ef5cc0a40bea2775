using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Praetor.Api.Client;
using Praetor.Api.Jwt;
using Praetor.Core.Codec;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>
/// The keys of a <c>jwt</c> method. They come from its settings, from a URL, or from an OpenID Connect provider. URLs and keys in a token are ignored, because its
/// sender controls them. Thread-safe.
/// </summary>
internal sealed class JwtKeys
{
    private readonly JwtSettings _settings;
    private readonly TimeProvider _time;
    private readonly VerificationKeys? _given;
    private readonly KeyCache _published;
    private readonly X509Certificate2Collection? _authorities;

    public JwtKeys(JwtSettings settings, TimeProvider time)
    {
        (_settings, _time) = (settings, time);
        _published = new KeyCache(time, FetchAsync);
        _given = settings.PublicKeys.Length > 0 ? VerificationKeys.FromPem(settings.PublicKeys) : null;
        string pem = settings.KeysAuthorities + settings.ProviderAuthorities;
        if (pem.Length > 0)
            _authorities = BoundedHttp.Authorities(pem)
                ?? throw new AuthRefusedException(
                    $"error checking {(HasProvider ? "OIDCDiscoveryCACert" : "JWKSCACert")}: could not parse CA PEM value successfully");
    }

    private bool HasProvider => _settings.ProviderUrl.Length > 0;

    /// <summary>Fetches the keys, unless they are in the settings.</summary>
    /// <exception cref="AuthRefusedException">They are not available.</exception>
    public async Task CheckAsync()
    {
        if (_given is null)
            await AuthRefusedException.NamedAsync($"error checking {(HasProvider ? "OIDCDiscoveryURL" : "JWKSURL")}",
                () => _published.GetAsync(null, CancellationToken.None)).ConfigureAwait(false);
    }

    /// <summary>Verifies the signature of a token.</summary>
    /// <exception cref="AuthRefusedException">No key matches the signature.</exception>
    public async Task VerifyAsync(JsonWebToken token, CancellationToken cancellation)
    {
        if (_given is null)
            await AuthRefusedException.NamedAsync(HasProvider ? "error validating signature" : "error verifying token",
                () => VerifyPublishedAsync(token, cancellation)).ConfigureAwait(false);
        else if (!await _given.HaveSignedAsync(token).ConfigureAwait(false))
            throw new AuthRefusedException("no known key successfully validated the token signature");
    }

    private async Task<VerificationKeys> VerifyPublishedAsync(JsonWebToken token, CancellationToken cancellation)
    {
        if (HasProvider && !_settings.Algorithms.Contains(token.Alg))
            throw new AuthRefusedException(
                $"id token signed with unsupported algorithm, expected [{string.Join(' ', _settings.Algorithms.Select(GoQuote.Quote))}]");
        return await _published.FindSignerAsync(token, cancellation).ConfigureAwait(false)
            ?? throw new AuthRefusedException("failed to verify id token signature");
    }

    private async Task<VerificationKeys> FetchAsync()
    {
        using BoundedHttp http = LoginHttp.Start(_time, _authorities, CancellationToken.None);
        Uri url = HasProvider ? await FindUrlAsync(http).ConfigureAwait(false) : LoginHttp.Url("JWKSURL", _settings.KeysUrl);
        return VerificationKeys.FromKeySet(await http.GetJsonAsync(url).ConfigureAwait(false));
    }

    /// <summary>Asks the provider for the URL of its keys (OpenID Connect Discovery 4).</summary>
    private async Task<Uri> FindUrlAsync(BoundedHttp http)
    {
        Uri document = LoginHttp.Url("OIDCDiscoveryURL", $"{_settings.ProviderUrl.TrimEnd('/')}/.well-known/openid-configuration");
        JsonElement? provider = await http.GetJsonAsync(document).ConfigureAwait(false);
        if (provider.Member("issuer").Text() != _settings.ProviderUrl)
            throw new AuthRefusedException(
                $"issuer did not match the issuer returned by provider, expected {GoQuote.Quote(_settings.ProviderUrl)}: "
                + "both must be the same to the last slash");
        Uri url = LoginHttp.Url("jwks_uri of the provider", provider.Member("jwks_uri").Text());
        return document.Scheme == Uri.UriSchemeHttps && url.Scheme != Uri.UriSchemeHttps
            ? throw new AuthRefusedException("jwks_uri of the provider does not begin with https://")
            : url;
    }
}
