using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Runtime.Outbound;

/// <summary>An HTTP answer.</summary>
public sealed record HttpAnswer(int Status, byte[] Body);

/// <summary>
/// Sends a few requests to a server that a stored setting names, with limits for the total time and the size of each answer.
/// Errors name the server and the cause, but never contain its answer. Otherwise, the setting could be used to read from internal servers.
/// </summary>
public sealed class BoundedHttp : IDisposable
{
    /// <summary>Maximum time for all requests together.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private const int MaxAnswerBytes = 1024 * 1024;

    private readonly TimeProvider _time;
    private readonly HttpMessageInvoker _client;
    private readonly Func<string, Exception> _failure;
    private readonly CancellationTokenSource _late;
    private readonly CancellationTokenSource _either;
    private readonly CancellationToken _caller;

    /// <summary>Starts the time limit.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="authorities">Trusted authorities; null for those of the system.</param>
    /// <param name="failure">Creates the exception for a request without a valid answer in time.</param>
    /// <param name="cancellation">Ends the requests with an <see cref="OperationCanceledException"/>.</param>
    public BoundedHttp(
        TimeProvider time, X509Certificate2Collection? authorities, Func<string, Exception> failure, CancellationToken cancellation)
    {
        _client = new HttpClientFactory(ProxyUse.Environment) { Tls = OfflineTrust.ClientOptions(authorities) }.CreateInvoker();
        _failure = failure;
        _time = time;
        _caller = cancellation;
        _late = time.Deadline(Limit);
        _either = CancellationTokenSource.CreateLinkedTokenSource(_late.Token, cancellation);
    }

    /// <summary>Reads the certificates of authorities; null if the text contains none.</summary>
    public static X509Certificate2Collection? Authorities(string pem)
    {
        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPem(pem);
            return authorities.Count > 0 ? authorities : null;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>Parses a URL; null unless <see cref="IsHttp"/> holds.</summary>
    public static Uri? Url(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && IsHttp(url) ? url : null;

    /// <summary>True for an HTTP or HTTPS URL without user and password.</summary>
    public static bool IsHttp(Uri url) => (url.Scheme == Uri.UriSchemeHttps || url.Scheme == Uri.UriSchemeHttp) && url.UserInfo.Length == 0;

    /// <summary>Waits before a retry.</summary>
    public async Task PauseAsync(TimeSpan pause)
    {
        try
        {
            await _time.Delay(pause, _either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_caller.IsCancellationRequested)
        {
            throw _failure("no answer in time");
        }
    }

    /// <summary>Sends a request and reads the answer.</summary>
    public async Task<HttpAnswer> SendAsync(HttpRequestMessage request)
    {
        string server = request.RequestUri!.Authority;
        try
        {
            using HttpResponseMessage response = await _client.SendAsync(request, _either.Token).ConfigureAwait(false);
            Stream body = await response.Content.ReadAsStreamAsync(_either.Token).ConfigureAwait(false);
            byte[]? bytes = await ReadAsync(body, MaxAnswerBytes, _either.Token).ConfigureAwait(false);
            return new HttpAnswer((int)response.StatusCode, bytes ?? throw _failure($"{server}: the answer is too long"));
        }
        catch (OperationCanceledException) when (!_caller.IsCancellationRequested)
        {
            throw _failure($"{server} did not answer in time");
        }
        catch (HttpRequestException failed) when (failed.HttpRequestError
            is HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError or HttpRequestError.NameResolutionError)
        {
            // The names in a refused certificate are quoted, and are a part of the server's answer.
            string[] cause = failed.GetBaseException().Message.Split('"', 2);
            throw _failure($"{server}: {cause[0]}{(cause.Length > 1 ? "(names withheld)" : "")}");
        }
        catch (Exception failed) when (failed is HttpRequestException or IOException)
        {
            throw _failure($"{server} gave no valid HTTP answer");
        }
    }

    /// <summary>Fetches a JSON object.</summary>
    public async Task<JsonElement> GetJsonAsync(Uri url)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        HttpAnswer answer = await SendAsync(request).ConfigureAwait(false);
        return answer.Status == 200
            ? JsonObjects.Parse(answer.Body) ?? throw _failure($"{url.Authority}: the answer is not a JSON object")
            : throw _failure(string.Create(CultureInfo.InvariantCulture, $"{url.Authority} answered {answer.Status}"));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _either.Dispose();
        _late.Dispose();
        _client.Dispose();
    }

    /// <summary>Reads the whole body; null if it is too long.</summary>
    public static async Task<byte[]?> ReadAsync(Stream body, int maxBytes, CancellationToken cancellation)
    {
        using var into = new MemoryStream();
        byte[] buffer = new byte[16 * 1024];
        int count;
        while ((count = await body.ReadAsync(buffer, cancellation).ConfigureAwait(false)) > 0)
        {
            if (into.Length + count > maxBytes)
                return null;
            into.Write(buffer, 0, count);
        }

        return into.ToArray();
    }
}
