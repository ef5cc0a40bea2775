using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using Praetor.Runtime;

namespace Praetor.Api.Jwt;

/// <summary>Parses signed JSON Web Tokens. Do not trust their content before the signature is verified.</summary>
internal static class SignedToken
{
    /// <summary>Maximum length of a token. Usual ones have a few thousand characters.</summary>
    public const int MaxChars = 64 * 1024;

    /// <summary>Parses a token.</summary>
    /// <param name="text">The token.</param>
    /// <param name="about">Prefix of the error text, which never contains the token.</param>
    /// <exception cref="AuthRefusedException">The token is malformed.</exception>
    public static JsonWebToken Parse(string text, string about)
    {
        if (text.Length > MaxChars)
            throw new AuthRefusedException($"{about}: the token is too long");
        if (text.AsSpan().Count('.') != 2)
            throw new AuthRefusedException($"{about}: a signed JWT has three parts");
        try
        {
            var token = new JsonWebToken(text);
            // A token with unknown critical headers must be refused (RFC 7515, 4.1.11), and no such header is supported.
            return token.TryGetHeaderValue("crit", out object _)
                ? throw new AuthRefusedException($"{about}: it has a critical header that is not supported")
                : token;
        }
        catch (Exception malformed) when (malformed is ArgumentException or SecurityTokenException or JsonException or FormatException or InvalidOperationException)
        {
            throw new AuthRefusedException($"{about}: header or claims are malformed");
        }
    }

    /// <summary>Returns the claims.</summary>
    /// <exception cref="AuthRefusedException">The claims are malformed.</exception>
    public static JsonElement Claims(JsonWebToken token) => Claims(Base64UrlEncoder.DecodeBytes(token.EncodedPayload));

    /// <inheritdoc cref="Claims(JsonWebToken)"/>
    public static JsonElement Claims(byte[] json)
    {
        if (json.Length > MaxChars)
            throw new AuthRefusedException("error parsing token: the claims are too long");
        return JsonObjects.Parse(json) ?? throw new AuthRefusedException("error parsing token: the claims are not a JSON object");
    }
}
