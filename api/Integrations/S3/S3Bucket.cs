using System.Globalization;
using System.Security;
using System.Text;
using System.Xml;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core.Background;
using Praetor.Runtime.Backups;

namespace Praetor.Api.Integrations.S3;

/// <summary>The operations of S3 that backups need.</summary>
internal sealed class S3Bucket(S3Settings settings, CloudClient cloud) : IObjectStore
{
    /// <summary>One part is in memory at a time. With S3's 10,000 parts, an object can have 80 GB.</summary>
    public const int PartBytes = 8 << 20;

    private const int MaxParts = 10_000;
    private const int MaxPages = 1000;
    private const int MaxListed = 100_000;

    /// <summary>A process that stops waits this long for the removal of its parts.</summary>
    private static readonly TimeSpan s_abortLimit = TimeSpan.FromSeconds(5);

    private readonly S3Client _client = new(settings, cloud);

    public string Address => $"{BackupFile.Scheme}{settings.Bucket}/";

    public List<StoredObject> List(string prefix, CancellationToken cancellation)
    {
        List<StoredObject> found = [];
        Run("list", prefix + "*", () =>
        {
            string next = "";
            for (int pages = 0; pages < MaxPages && found.Count <= MaxListed; pages++)
            {
                string query = $"?{next}list-type=2&prefix={Uri.EscapeDataString(prefix)}";
                XmlTree page = XmlTree.Parse(Send(new(HttpMethod.Get, "", "ListBucket", query), cancellation));
                foreach (XmlTree entry in page.All("Contents"))
                {
                    if (Need(entry, "Key") is var key && key.StartsWith(prefix, StringComparison.Ordinal))
                        found.Add(new(key, DateTimeOffset.Parse(Need(entry, "LastModified"), CultureInfo.InvariantCulture)));
                }

                if (Need(page, "IsTruncated") != "true")
                    return;
                next = $"continuation-token={Uri.EscapeDataString(Need(page, "NextContinuationToken"))}&";
            }

            string limit = found.Count > MaxListed ? $"{MaxListed} keys" : $"{MaxPages} pages";
            throw new IOException($"the list has more than {limit}. Use another prefix");
        });
        return found;
    }

    public void Upload(string key, Stream content, CancellationToken cancellation) => Run("upload", key, () =>
    {
        if (content.Length > (long)MaxParts * PartBytes)
            throw new IOException($"it has {content.Length} bytes, and an object can have {MaxParts} parts of {PartBytes >> 20} MiB");
        content.Position = 0;
        byte[] buffer = new byte[Math.Min(content.Length, PartBytes)];
        if (content.Length <= PartBytes)
        {
            Send(new(HttpMethod.Put, key, "PutObject") { Body = NextPart(), Headers = Encryption() }, cancellation);
            return;
        }

        string begun = Send(new(HttpMethod.Post, key, "PutObject", "?uploads=") { Headers = Encryption() }, cancellation);
        string upload = $"uploadId={Uri.EscapeDataString(Need(XmlTree.Parse(begun), "UploadId"))}";
        try
        {
            List<string> parts = [];
            for (int number = 1; content.Position < content.Length; number++)
            {
                var part = new S3Request(HttpMethod.Put, key, "PutObject", $"?partNumber={number}&{upload}") { Body = NextPart() };
                string tag = Send(part, cancellation);
                parts.Add($"<Part><PartNumber>{number}</PartNumber><ETag>{SecurityElement.Escape(tag)}</ETag></Part>");
            }

            byte[] all = Encoding.UTF8.GetBytes($"<CompleteMultipartUpload>{string.Concat(parts)}</CompleteMultipartUpload>");
            Send(new(HttpMethod.Post, key, "PutObject", $"?{upload}") { Body = all, Work = TimeSpan.FromMinutes(5) }, cancellation);
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException)
        {
            if (Abort(key, upload) || failed is not IOException)
                throw;
            throw new IOException($"{failed.Message}. The upload could not be aborted, so its parts may remain");
        }

        ReadOnlyMemory<byte> NextPart() => buffer.AsMemory(0, content.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
    });

    public void Download(string key, Stream output, int headBytes, CancellationToken cancellation)
    {
        var request = new S3Request(HttpMethod.Get, key, "GetObject")
        {
            Output = output,
            Headers = headBytes > 0 ? [("range", $"bytes=0-{headBytes - 1}")] : [],
            MaxBytes = headBytes > 0 ? headBytes : long.MaxValue,
        };
        Run("read", key, () => Send(request, cancellation));
    }

    public void Delete(string key, CancellationToken cancellation) =>
        Run("remove", key, () => Send(new(HttpMethod.Delete, key, "DeleteObject"), cancellation));

    private static string Need(XmlTree element, string child) => element.Text(child) ?? throw new XmlException();

    private string Send(S3Request request, CancellationToken cancellation) =>
        CloudClient.GuardAsync(() => _client.SendAsync(request, cancellation)).GetAwaiter().GetResult();

    /// <summary>Puts the operation and its address before each error.</summary>
    private void Run(string verb, string key, Action operation)
    {
        try
        {
            operation();
        }
        catch (Exception failed) when (failed is IOException or XmlException or FormatException)
        {
            string message = $"cannot {verb} {Address}{key}: "
                + (failed is IOException ? failed.Message : "the response is not one of S3. Check the endpoint");
            // An empty object has no range to read.
            bool isWithheld = failed is S3RefusalException { Status: 403 or 404 or 416 };
            throw isWithheld ? new FileNotFoundException(message) : new IOException(message);
        }
    }

    private bool Abort(string key, string upload)
    {
        using var late = cloud.Time.Deadline(s_abortLimit);
        try
        {
            Send(new(HttpMethod.Delete, key, "AbortMultipartUpload", $"?{upload}"), late.Token);
            return true;
        }
        catch (Exception failed) when (failed is IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private List<(string Name, string Value)> Encryption()
    {
        const string header = "x-amz-server-side-encryption";
        return settings.Has("s3_kms_key") ? [(header, "aws:kms"), ($"{header}-aws-kms-key-id", settings["s3_kms_key"])]
            : settings.Has("s3_enable_kms") ? [(header, "aws:kms")]
            : settings.Has("s3_server_side_encryption") ? [(header, "AES256")] : [];
    }
}
