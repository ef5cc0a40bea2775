using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Json;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>A JSON Web Token with which a client proves to a token server that it has an RSA key (RFC 7523).</summary>
internal static class JwtAssertion
{
    /// <summary>Signs the claims, together with the time of issue and of expiry.</summary>
    /// <param name="key">The private key.</param>
    /// <param name="thumbprint">The header <c>x5t</c>; empty for none.</param>
    /// <param name="now">The time of issue.</param>
    /// <param name="lifetime">The time until it expires.</param>
    /// <param name="writeClaims">Writes the other claims.</param>
    public static string Sign(RSA key, string thumbprint, DateTimeOffset now, TimeSpan lifetime, Action<GoJsonWriter> writeClaims)
    {
        var header = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("alg"u8, "RS256");
            json.Member("typ"u8, "JWT");
            json.MemberIfNotEmpty("x5t"u8, thumbprint);
        });
        var claims = CompactJson.ObjectBytesOf(json =>
        {
            writeClaims(json);
            json.Member("iat"u8, now.ToUnixTimeSeconds());
            json.Member("exp"u8, (now + lifetime).ToUnixTimeSeconds());
        });
        var content = $"{Base64Url.EncodeToString(header)}.{Base64Url.EncodeToString(claims)}";
        var signature = key.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{content}.{Base64Url.EncodeToString(signature)}";
    }
}
