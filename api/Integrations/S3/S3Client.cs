using System.Text;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core.Background;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Integrations.S3;

/// <summary>Sends requests to a bucket, within time limits, and repeats those that fail in passing. One call at a time.</summary>
internal sealed class S3Client(S3Settings settings, CloudClient cloud)
{
    private const int Attempts = 3;
    private const int MaxAnswerBytes = 4 << 20;

    /// <summary>A transfer gets <see cref="CloudClient.Limit"/> for each so many bytes.</summary>
    private const int BytesPerLimit = 2 << 20;

    /// <summary>The key of a role is valid for at least five more minutes when it is handed out.</summary>
    private static readonly TimeSpan s_accessLife = TimeSpan.FromMinutes(4);

    private S3Access? _access;
    private long _found;

    /// <summary>Returns the ETag for a PUT, and else the body, unless the request has an output.</summary>
    public async Task<string> SendAsync(S3Request request, CancellationToken cancellation)
    {
        if (_access is null || cloud.Time.GetElapsedTime(_found) > s_accessLife)
            (_access, _found) = (await S3Access.FindAsync(settings, cloud, cancellation).ConfigureAwait(false), cloud.Time.GetTimestamp());
        S3Access access = _access;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await SendOnceAsync(request, access, cancellation).ConfigureAwait(false);
            }
            catch (Exception failed) when (attempt < Attempts
                && failed is HttpRequestException or BrokenBodyException or S3RefusalException { IsPassing: true })
            {
                await cloud.Time.Delay(TimeSpan.FromMilliseconds(250 * attempt), cancellation).ConfigureAwait(false);
            }
            catch (S3RefusalException)
            {
                // The credentials may have been replaced.
                _access = null;
                throw;
            }
            catch (Exception failed) when (failed is HttpRequestException or BrokenBodyException or OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                string cause = failed is OperationCanceledException ? "the store is too slow" : failed.GetBaseException().Message;
                throw new IOException($"{new Uri(access.Url).Authority}: {cause.TrimEnd('.')}. Check the endpoint, region and network");
            }
        }
    }

    private async Task<string> SendOnceAsync(S3Request request, S3Access access, CancellationToken cancellation)
    {
        using HttpRequestMessage message = request.ToMessage(access, cloud.Time.GetUtcNow());
        cloud.BeforeRequest?.Invoke(message.RequestUri!);
        using HttpMessageInvoker client = new HttpClientFactory(ProxyUse.Environment).CreateInvoker();
        TimeSpan limit = request.Work + (CloudClient.Limit * (1 + (request.Body.Length / BytesPerLimit)));
        using var late = cloud.Time.Deadline(limit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        using HttpResponseMessage response = await client.SendAsync(message, either.Token).ConfigureAwait(false);
        Stream body = await response.Content.ReadAsStreamAsync(either.Token).ConfigureAwait(false);
        if (response.IsSuccessStatusCode && request.Output is { } output)
        {
            // What an earlier attempt has delivered is passed over, so the object must be the same.
            string version = response.Headers.NonValidated.TryGetValues("ETag", out var sent) ? sent.ToString() : "";
            if ((request.Version ??= version) != version && request.CopiedBytes > 0)
                throw new IOException("the object was replaced while it was read");
            byte[] buffer = new byte[64 * 1024];
            Task<int> ReadAsync() => OfBodyAsync(body.ReadAsync(buffer, either.Token).AsTask());
            for (long at = 0; at < request.MaxBytes && await ReadAsync().ConfigureAwait(false) is > 0 and var read;)
            {
                int known = (int)Math.Clamp(request.CopiedBytes - at, 0, read);
                await output.WriteAsync(buffer.AsMemory(known, read - known), cancellation).ConfigureAwait(false);
                request.CopiedBytes += read - known;
                if ((at += read) % BytesPerLimit < read)
                    late.SetDeadline(CloudClient.Limit);
            }

            return "";
        }

        byte[]? bytes = await OfBodyAsync(BoundedHttp.ReadAsync(body, MaxAnswerBytes, either.Token)).ConfigureAwait(false);
        if (bytes is null && response.IsSuccessStatusCode)
            throw new IOException($"the response has more than {MaxAnswerBytes >> 20} MB. Check the endpoint");
        string text = Encoding.UTF8.GetString(bytes ?? []);
        if (!response.IsSuccessStatusCode || S3RefusalException.ErrorIn(text) is not null)
            throw S3RefusalException.Of(response, text, request.Permission, access.Region);
        return message.Method == HttpMethod.Put && response.Headers.NonValidated.TryGetValues("ETag", out var tag) ? tag.ToString() : text;
    }

    /// <summary>Tells a failure of the connection from one of the output.</summary>
    private static async Task<T> OfBodyAsync<T>(Task<T> reading)
    {
        try
        {
            return await reading.ConfigureAwait(false);
        }
        catch (IOException broken)
        {
            throw new BrokenBodyException(broken);
        }
    }

    private sealed class BrokenBodyException(IOException cause) : IOException(cause.Message, cause);
}
