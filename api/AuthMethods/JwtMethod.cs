using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Praetor.Api.Client;
using Praetor.Api.Jwt;
using Praetor.Core.State.Acl;

namespace Praetor.Api.AuthMethods;

/// <summary>Logins with a JSON Web Token (acl 5.5).</summary>
internal sealed class JwtMethod : ILoginMethod
{
    private readonly JwtSettings _settings;
    private readonly JwtKeys _keys;
    private readonly TimeProvider _time;

    public JwtMethod(MethodSettings settings, TimeProvider time)
    {
        _time = time;
        _settings = new JwtSettings(settings);
        _keys = new JwtKeys(_settings, time);
    }

    /// <inheritdoc/>
    public LoginFields Example => Fields(_settings.Values.Values.ToDictionary(static name => name, static _ => "fake"), []);

    /// <inheritdoc/>
    public Task CheckAsync() => _keys.CheckAsync();

    /// <inheritdoc/>
    public async Task<LoginFields> LoginAsync(string token, CancellationToken cancellation)
    {
        if (token.Length == 0)
            throw new AuthRefusedException("missing jwt");
        JsonWebToken parsed = SignedToken.Parse(token, "error parsing token");
        await _keys.VerifyAsync(parsed, cancellation).ConfigureAwait(false);
        JsonElement claims = SignedToken.Claims(parsed);
        ThrowIfWrong(claims);
        return FieldsOf(claims);
    }

    /// <inheritdoc/>
    public LoginEstimate Estimate(JsonElement? claims)
    {
        LoginFields fields = FieldsOf(claims);
        try
        {
            ThrowIfWrong(claims);
            return new LoginEstimate(fields, "");
        }
        catch (AuthRefusedException refused)
        {
            return new LoginEstimate(fields, refused.Message);
        }
    }

    private LoginFields FieldsOf(JsonElement? claims) => Fields(ClaimMapping.Values(claims, _settings.Values), ClaimMapping.Lists(claims, _settings.Lists));

    private void ThrowIfWrong(JsonElement? claims)
    {
        if (ClaimsRefusal(claims) is { } refusal)
            throw new AuthRefusedException($"error validating claims: {refusal}");
    }

    private LoginFields Fields(Dictionary<string, string> values, Dictionary<string, IReadOnlyList<string>> lists) =>
        new("jwt") { Values = values, Lists = lists, Mapped = [.. _settings.Values.Values] };

    /// <summary>Returns why the claims are refused, or null.</summary>
    private string? ClaimsRefusal(JsonElement? claims)
    {
        (double issued, double notBefore, double expires) = (Time(claims, "iat"), Time(claims, "nbf"), Time(claims, "exp"));
        if (issued == 0 && notBefore == 0 && expires == 0)
            throw new AuthRefusedException("no issue time, notbefore, or expiration time encoded in token");
        if (expires == 0)
            expires = Math.Max(issued, notBefore) + _settings.ExpirationLeeway;
        if (notBefore == 0)
            notBefore = issued != 0 ? issued : expires - _settings.NotBeforeLeeway;

        string issuer = claims.Member("iss").Text();
        if ((_settings.Issuer.Length > 0 && issuer != _settings.Issuer) || (_settings.ProviderUrl.Length > 0 && issuer != _settings.ProviderUrl))
            return "validation failed, invalid issuer claim (iss)";
        double now = _time.GetUtcNow().ToUnixTimeSeconds();
        if (now + _settings.ClockSkewLeeway < notBefore)
            return "validation failed, token not valid yet (nbf)";
        if (now - _settings.ClockSkewLeeway > expires)
            return "validation failed, token is expired (exp)";
        if (now + _settings.ClockSkewLeeway < issued)
            return "validation failed, token issued in the future (iat)";

        string[] audiences = Audiences(claims);
        if (_settings.Audiences.Length == 0)
            return audiences.Length > 0 && _settings.ProviderUrl.Length == 0 ? "audience claim found in JWT but no audiences are bound" : null;
        return _settings.Audiences.Intersect(audiences).Any() ? null : "aud claim does not match any bound audience";
    }

    /// <summary>Returns a time in seconds since 1970; 0 if it is not set.</summary>
    private static double Time(JsonElement? claims, string name) => claims.Member(name) switch
    {
        null => 0,
        { ValueKind: JsonValueKind.Number } time => Math.Truncate(time.GetDouble()),
        _ => throw new AuthRefusedException($"error parsing token: {name} is not a number"),
    };

    /// <summary>Returns the audiences: the claim is a string or a list (RFC 7519, 4.1.3).</summary>
    private static string[] Audiences(JsonElement? claims) => claims.Member("aud") switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list => [.. list.EnumerateArray().Select(static item => ((JsonElement?)item).Text())],
        var single => [single.Text()],
    };
}
