using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Core;

namespace Praetor.Api.AuthMethods;

/// <summary>An HTTP answer.</summary>
internal sealed record HttpAnswer(int Status, byte[] Body);

/// <summary>
/// Sends the requests of one login, with limits for total time and size of each answer, and without redirects. Errors name the server and the cause, but never contain its answer.
/// Otherwise, an auth method could be used to read from internal servers.
/// </summary>
internal sealed class LoginHttp : IDisposable
{
    /// <summary>Maximum time for all requests together.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private const int MaxAnswerBytes = 1024 * 1024;

    private readonly TimeProvider _time;
    private readonly HttpMessageInvoker _client;
    private readonly CancellationTokenSource _late;
    private readonly CancellationTokenSource _either;
    private readonly CancellationToken _caller;

    /// <summary>Starts the time limit.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="authorities">Trusted authorities; null for those of the system.</param>
    /// <param name="cancellation">Cancelled when the client disconnects.</param>
    public LoginHttp(TimeProvider time, X509Certificate2Collection? authorities, CancellationToken cancellation)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, ActivityHeadersPropagator = null, SslOptions = OfflineTrust.ClientOptions(authorities) };
        _client = new HttpMessageInvoker(handler);
        _time = time;
        _caller = cancellation;
        _late = new CancellationTokenSource(Limit, time);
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

    /// <summary>Parses the URL of a server in the settings.</summary>
    /// <exception cref="LoginRefusedException">Not an HTTP URL.</exception>
    public static Uri Url(string name, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && (url.Scheme == Uri.UriSchemeHttps || url.Scheme == Uri.UriSchemeHttp) && url.UserInfo.Length == 0
            ? url
            : throw new LoginRefusedException($"{name} is not a URL that begins with https:// or http://");

    /// <summary>Waits before a retry.</summary>
    /// <exception cref="LoginRefusedException">The time limit has passed.</exception>
    public async Task PauseAsync(TimeSpan pause)
    {
        try
        {
            await Task.Delay(pause, _time, _either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_caller.IsCancellationRequested)
        {
            throw new LoginRefusedException("no answer in time");
        }
    }

    /// <summary>Sends a request and reads the answer.</summary>
    /// <exception cref="LoginRefusedException">There is no valid answer.</exception>
    /// <exception cref="OperationCanceledException">The client has disconnected.</exception>
    public async Task<HttpAnswer> SendAsync(HttpRequestMessage request)
    {
        string server = request.RequestUri!.Authority;
        try
        {
            using HttpResponseMessage response = await _client.SendAsync(request, _either.Token).ConfigureAwait(false);
            Stream body = await response.Content.ReadAsStreamAsync(_either.Token).ConfigureAwait(false);
            return new HttpAnswer((int)response.StatusCode, await ReadAsync(body, _either.Token).ConfigureAwait(false) ?? throw new LoginRefusedException($"{server}: the answer is too long"));
        }
        catch (OperationCanceledException) when (!_caller.IsCancellationRequested)
        {
            throw new LoginRefusedException($"{server} did not answer in time");
        }
        catch (HttpRequestException failed) when (failed.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError or HttpRequestError.NameResolutionError)
        {
            // The names in a refused certificate are quoted, and are a part of the server's answer.
            string[] cause = failed.GetBaseException().Message.Split('"', 2);
            throw new LoginRefusedException($"{server}: {cause[0]}{(cause.Length > 1 ? "(names withheld)" : "")}");
        }
        catch (Exception failed) when (failed is HttpRequestException or IOException)
        {
            throw new LoginRefusedException($"{server} gave no valid HTTP answer");
        }
    }

    /// <summary>Fetches a JSON object.</summary>
    /// <exception cref="LoginRefusedException">There is no valid answer.</exception>
    public async Task<JsonElement> GetJsonAsync(Uri url)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        HttpAnswer answer = await SendAsync(request).ConfigureAwait(false);
        return answer.Status == 200
            ? Json(answer) ?? throw new LoginRefusedException($"{url.Authority}: the answer is not a JSON object")
            : throw new LoginRefusedException(string.Create(CultureInfo.InvariantCulture, $"{url.Authority} answered {answer.Status}"));
    }

    /// <summary>Parses an answer; null if it is not a JSON object.</summary>
    public static JsonElement? Json(HttpAnswer answer)
    {
        try
        {
            using var document = JsonDocument.Parse(answer.Body);
            return document.RootElement.ValueKind == JsonValueKind.Object ? document.RootElement.Clone() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _either.Dispose();
        _late.Dispose();
        _client.Dispose();
    }

    /// <summary>Reads the whole body; null if it is too long.</summary>
    private static async Task<byte[]?> ReadAsync(Stream body, CancellationToken cancellation)
    {
        using var into = new MemoryStream();
        byte[] buffer = new byte[16 * 1024];
        int count;
        while ((count = await body.ReadAsync(buffer, cancellation).ConfigureAwait(false)) > 0)
        {
            if (into.Length + count > MaxAnswerBytes)
                return null;
            into.Write(buffer, 0, count);
        }

        return into.ToArray();
    }
}
