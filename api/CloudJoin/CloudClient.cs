using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Core;

namespace Praetor.Api.CloudJoin;

/// <summary>The one way in which providers reach the world: environment variables, files, requests. Thread-safe.</summary>
internal sealed partial class CloudClient(TimeProvider time, Func<string, string?> readVariable, Func<string, CancellationToken, Task<string>> readFile)
{
    /// <summary>The largest answer that is read: a page of 1,000 instances takes some 5 MB.</summary>
    private const int MaxAnswerBytes = 32 * 1024 * 1024;

    private const int MaxErrorBytes = 16 * 1024;

    /// <summary>Outside of the cloud the metadata address does not answer at all.</summary>
    private static readonly TimeSpan s_metadataLimit = TimeSpan.FromSeconds(3);

    /// <summary>With the environment and the files of this machine.</summary>
    public CloudClient(TimeProvider time)
        : this(time, Environment.GetEnvironmentVariable, static (path, cancellation) => File.ReadAllTextAsync(path, cancellation))
    {
    }

    /// <summary>Longest time for one answer.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>The clock, for signatures and limits.</summary>
    public TimeProvider Time => time;

    /// <summary>An environment variable; empty if it is not set.</summary>
    public string Variable(string name) => readVariable(name) ?? "";

    /// <summary>The first text that is not empty; else empty.</summary>
    public static string First(params ReadOnlySpan<string> texts)
    {
        foreach (var text in texts)
        {
            if (text.Length > 0)
                return text;
        }

        return "";
    }

    /// <summary>A file's text; null if there is none. <paramref name="what"/> names it in errors, for its path may be a value of the line.</summary>
    public async Task<string?> ReadFileAsync(string path, string what, CancellationToken cancellation)
    {
        try
        {
            return await readFile(path, cancellation).ConfigureAwait(false);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"{what} cannot be read");
        }
    }

    /// <summary>Asks for JSON.</summary>
    public async Task<JsonElement> GetJsonAsync(Uri uri, string? token, SslClientAuthenticationOptions? tls, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, uri);
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        return Json(await SendAsync(request, tls, cancellation).ConfigureAwait(false));
    }

    /// <summary>Posts a form and reads the answer as JSON.</summary>
    public async Task<JsonElement> PostFormAsync(Uri uri, IReadOnlyDictionary<string, string> form, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, uri) { Content = new FormUrlEncodedContent(form) };
        return Json(await SendAsync(request, tls: null, cancellation).ConfigureAwait(false));
    }

    /// <summary>Asks a service that only this machine can reach, such as the cloud's metadata; it answers at once or not at all.</summary>
    public Task<string> AskLocallyAsync(HttpMethod method, string url, string header, string value, CancellationToken cancellation) =>
        AskLocallyAsync(method, new Uri(url), header, value, cancellation);

    /// <summary>An answer as JSON.</summary>
    public static JsonElement Json(string text)
    {
        using var document = JsonDocument.Parse(text);
        return document.RootElement.Clone();
    }

    /// <summary>Sends a request; the body of a good answer.</summary>
    /// <exception cref="IOException">There is none. The message names the host and the error's code, nothing else of request and answer.</exception>
    public Task<string> SendAsync(HttpRequestMessage request, SslClientAuthenticationOptions? tls, CancellationToken cancellation) =>
        SendAsync(request, Limit, useProxy: true, tls, cancellation);

    private async Task<string> AskLocallyAsync(HttpMethod method, Uri uri, string header, string value, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, uri);
        if (header.Length > 0)
            request.Headers.TryAddWithoutValidation(header, value);
        return await SendAsync(request, s_metadataLimit, useProxy: false, tls: null, cancellation).ConfigureAwait(false);
    }

    private async Task<string> SendAsync(HttpRequestMessage request, TimeSpan limit, bool useProxy, SslClientAuthenticationOptions? tls, CancellationToken cancellation)
    {
        var host = request.RequestUri!.Host;
        // A client for each request: joining is rare, and idle connections would only stay.
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, UseProxy = useProxy, ActivityHeadersPropagator = null };
        handler.SslOptions = tls ?? OfflineTrust.ClientOptions();
        using var client = new HttpMessageInvoker(handler);
        using var late = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            using var response = await client.SendAsync(request, either.Token).ConfigureAwait(false);
            var stream = await response.Content.ReadAsStreamAsync(either.Token).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.OK)
                return await ReadAsync(stream, MaxAnswerBytes, either.Token).ConfigureAwait(false) ?? throw new IOException($"{host}: the answer is too large");
            var code = ErrorCode().Match(await ReadAsync(stream, MaxErrorBytes, either.Token).ConfigureAwait(false) ?? "").Groups["code"].Value;
            throw new IOException(string.Create(CultureInfo.InvariantCulture, $"{host} answered {(int)response.StatusCode} {code}").TrimEnd());
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"{host} did not answer in time");
        }
        catch (HttpRequestException failed)
        {
            throw new IOException($"{host}: {failed.GetBaseException().Message}");
        }
    }

    /// <summary>A whole text; null if it is longer than allowed.</summary>
    private static async Task<string?> ReadAsync(Stream from, int maxBytes, CancellationToken cancellation)
    {
        using var into = new MemoryStream();
        var buffer = new byte[16 * 1024];
        int count;
        while ((count = await from.ReadAsync(buffer, cancellation).ConfigureAwait(false)) > 0)
        {
            if (into.Length + count > maxBytes)
                return null;
            into.Write(buffer, 0, count);
        }

        return Encoding.UTF8.GetString(into.GetBuffer(), 0, (int)into.Length);
    }

    /// <summary>The short code that each of these APIs gives an error, in XML or JSON.</summary>
    [GeneratedRegex("""(?:<Code>|"(?:error|code|reason|Code)"\s*:\s*")(?<code>[A-Za-z_.]{1,64})[<"]""")]
    private static partial Regex ErrorCode();
}
