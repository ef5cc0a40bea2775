using System.Security.Cryptography;
using Praetor.Api.Integrations.CloudCredentials;

namespace Praetor.Api.Integrations.S3;

/// <summary>A request to a bucket.</summary>
/// <param name="method">Its method.</param>
/// <param name="key">The object; empty for the bucket.</param>
/// <param name="permission">What it needs, as IAM names it.</param>
/// <param name="query">Encoded and sorted, with its question mark.</param>
internal sealed class S3Request(HttpMethod method, string key, string permission, string query = "")
{
    public string Permission => permission;

    public ReadOnlyMemory<byte> Body { get; init; }

    public List<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Takes the body of a good response. Optional.</summary>
    public Stream? Output { get; init; }

    /// <summary>The most that <see cref="Output"/> takes.</summary>
    public long MaxBytes { get; init; } = long.MaxValue;

    /// <summary>What <see cref="Output"/> has got in all attempts.</summary>
    public long CopiedBytes { get; set; }

    /// <summary>The ETag of the first response to a download.</summary>
    public string? Version { get; set; }

    /// <summary>Time that the store may work, beside the usual limit.</summary>
    public TimeSpan Work { get; init; }

    /// <summary>Creates the signed message.</summary>
    public HttpRequestMessage ToMessage(S3Access access, DateTimeOffset now)
    {
        string[] steps = key.Split('/');
        if (Array.Exists(steps, static step => step is "." or ".."))
            throw new IOException("a key must not have . or .. between its slashes");
        var url = new Uri(access.Url + string.Join('/', Array.ConvertAll(steps, Uri.EscapeDataString)) + query);
        string hash = Convert.ToHexStringLower(SHA256.HashData(Body.Span));
        List<(string Name, string Value)> signed = [("x-amz-content-sha256", hash), .. Headers];
        var message = new HttpRequestMessage(method, url) { Content = Body.IsEmpty ? null : new ReadOnlyMemoryContent(Body) };
        if (method == HttpMethod.Put)
        {
#pragma warning disable CA5351 // A bucket with Object Lock demands this sum.
            signed.Add(("content-md5", Convert.ToBase64String(MD5.HashData(Body.Span))));
#pragma warning restore CA5351
            // Otherwise a refusal would arrive as a broken connection.
            message.Headers.ExpectContinue = true;
        }

        foreach (var (name, value) in AwsSignature.Headers(method.Method, url, hash, access.Key, access.Region, "s3", now, [.. signed]))
        {
            if (!message.Headers.TryAddWithoutValidation(name, value))
                message.Content?.Headers.TryAddWithoutValidation(name, value);
        }

        return message;
    }
}
