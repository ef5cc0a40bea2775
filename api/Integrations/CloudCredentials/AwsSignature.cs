using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>Signs requests to AWS (Signature Version 4).</summary>
internal static class AwsSignature
{
    /// <summary>The type of a body, unless another is given.</summary>
    public const string FormType = "application/x-www-form-urlencoded";

    /// <summary>The body that asks STS who has signed it.</summary>
    public const string GetCallerIdentity = "Action=GetCallerIdentity&Version=2011-06-15";

    /// <summary>Returns a POST with the headers that prove who sends it.</summary>
    /// <param name="url">Its URL. A query must be encoded and sorted already.</param>
    /// <param name="body">Its body.</param>
    /// <param name="key">Who sends it.</param>
    /// <param name="region">Region of the service.</param>
    /// <param name="service">Name of the service.</param>
    /// <param name="now">The time of the signature.</param>
    /// <param name="more">Further headers that are signed and added.</param>
    public static AwsPost Sign(Uri url, string body, AwsCredentials key, string region, string service, DateTimeOffset now,
        params ReadOnlySpan<(string Name, string Value)> more) =>
        new(url, body, Headers("POST", url, Hash(body), key, region, service, now,
            body.Length > 0 ? [("content-type", FormType), .. more] : more));

    /// <summary>The same headers for any method, given the SHA-256 of the body in hex.</summary>
    public static List<(string Name, string Value)> Headers(string method, Uri url, string bodyHash, AwsCredentials key, string region,
        string service, DateTimeOffset now, ReadOnlySpan<(string Name, string Value)> more)
    {
        var time = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var scope = $"{time[..8]}/{region}/{service}/aws4_request";
        var headers = new SortedList<string, string>(StringComparer.Ordinal) { ["host"] = url.Authority, ["x-amz-date"] = time };
        if (key.SessionToken.Length > 0)
            headers["x-amz-security-token"] = key.SessionToken;
        foreach (var (name, value) in more)
            headers[name.ToLowerInvariant()] = value;
        var names = string.Join(';', headers.Keys);
        var lines = string.Concat(headers.Keys.Select(name => $"{name}:{WithSingleSpaces(headers[name])}\n"));
        var canonical = $"{method}\n{url.AbsolutePath}\n{url.Query.TrimStart('?')}\n{lines}\n{names}\n{bodyHash}";

        var secret = Encoding.UTF8.GetBytes($"AWS4{key.SecretAccessKey}");
        foreach (var part in scope.Split('/'))
            secret = HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes(part));
        var signature = HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes($"AWS4-HMAC-SHA256\n{time}\n{scope}\n{Hash(canonical)}"));

        headers.Remove("host");
        headers["authorization"] = $"AWS4-HMAC-SHA256 Credential={key.AccessKeyId}/{scope}, SignedHeaders={names}, "
            + $"Signature={Convert.ToHexStringLower(signature)}";
        var all = new List<(string Name, string Value)>();
        foreach (var (name, value) in headers)
            all.Add((name, value));
        return all;
    }

    private static string WithSingleSpaces(string value) => string.Join(' ', value.Split(' ', StringSplitOptions.RemoveEmptyEntries));

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
