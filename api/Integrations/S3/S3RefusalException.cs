using System.Xml;
using Praetor.Api.Integrations.CloudCredentials;

namespace Praetor.Api.Integrations.S3;

/// <summary>An error response of a store, with the way out. Only its code and region are quoted: the rest may echo the request.</summary>
internal sealed class S3RefusalException(int status, string code, string message) : IOException(message)
{
    public int Status => status;

    /// <summary>The same request may succeed a moment later.</summary>
    public bool IsPassing => status is 429 or 500 or 502 or 503 or 504
        || code is "InternalError" or "RequestTimeout" or "SlowDown" or "ServiceUnavailable";

    /// <summary>Explains the response to a request that needs a permission.</summary>
    public static S3RefusalException Of(HttpResponseMessage response, string body, string permission, string signedRegion)
    {
        XmlTree? error = ErrorIn(body);
        int status = (int)response.StatusCode;
        string code = Word(error?.Text("Code"));
        string region = Word(response.Headers.TryGetValues("x-amz-bucket-region", out var named) ? named.First() : error?.Text("Region"));
        string advice = code switch
        {
            _ when region.Length > 0 && region != signedRegion && status is 301 or 307 or 400 =>
                $"The bucket is in the region {region}, not in {signedRegion}",
            "NoSuchBucket" => "Check the name of the bucket, or create it",
            "NoSuchKey" => "Check the key. A prefix must end with a slash",
            "InvalidAccessKeyId" => "The store does not know this access key",
            "SignatureDoesNotMatch" => "Check the secret access key",
            "ExpiredToken" or "InvalidToken" => "Renew the session token",
            "RequestTimeTooSkewed" => "Correct the clock of this machine",
            "RequestTimeout" => "The upload has stalled. Check the network",
            "InvalidObjectState" => "Fetch the object from cold storage first",
            _ when status == 507 || code.Contains("Quota", StringComparison.Ordinal) => "The store is full. Free space there",
            _ when status == 403 => $"Check the credentials, which need the permission s3:{permission}",
            _ when status is 200 or 429 or >= 500 => "The store is failing, full or overloaded. See its log",
            _ => "Check the endpoint, the region and the encryption settings",
        };
        return new S3RefusalException(status, code, $"{$"the store answered {status} {code}".TrimEnd()}. {advice}");
    }

    /// <summary>The error in a body; else null. The end of a multipart upload can fail after the status 200.</summary>
    public static XmlTree? ErrorIn(string body)
    {
        try
        {
            return body.Contains("<Error", StringComparison.Ordinal) ? XmlTree.Parse(body.TrimStart()) : null;
        }
        catch (XmlException)
        {
            return null;
        }
    }

    private static string Word(string? text) => text is { Length: <= 64 } && Uri.EscapeDataString(text) == text ? text : "";
}
