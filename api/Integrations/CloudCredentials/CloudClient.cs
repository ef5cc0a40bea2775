using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml;
using Praetor.Core.Background;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>The one way in which providers reach the world: environment variables, files, commands, requests. Thread-safe.</summary>
internal sealed partial class CloudClient(
    TimeProvider time, Func<string, string?> readVariable, Func<string, CancellationToken, Task<byte[]>> readFile)
{
    /// <summary>The largest answer that is read: a page of 1,000 instances takes some 5 MB.</summary>
    private const int MaxAnswerBytes = 32 * 1024 * 1024;

    private const int MaxErrorBytes = 16 * 1024;

    private const int MaxPrintedBytes = 1024 * 1024;

    /// <summary>Outside of the cloud the metadata address does not answer at all.</summary>
    private static readonly TimeSpan s_metadataLimit = TimeSpan.FromSeconds(3);

    /// <summary>With the environment and the files of this machine.</summary>
    public CloudClient(TimeProvider time)
        : this(time, Environment.GetEnvironmentVariable, File.ReadAllBytesAsync)
    {
    }

    /// <summary>Longest time for one answer.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <summary>The clock, for signatures and limits.</summary>
    public TimeProvider Time => time;

    /// <summary>Sees the URL of each request before it is sent. Tests throw here for every host but their own.</summary>
    public Action<Uri>? BeforeRequest { get; init; }

    /// <summary>Runs work that parses files or answers. Every failure becomes an <see cref="IOException"/> without secrets.</summary>
    public static async Task<T> GuardAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception odd) when (odd is JsonException or XmlException or InvalidOperationException or KeyNotFoundException
            or IndexOutOfRangeException or FormatException or ArgumentException or CryptographicException or NotSupportedException)
        {
            // Their messages quote what they could not read.
            throw new IOException($"a setting, a file or an answer is not of the documented form ({odd.GetType().Name})");
        }
    }

    /// <summary>An environment variable; empty if it is not set.</summary>
    public string Variable(string name) =>
        readVariable(name) ?? (OperatingSystem.IsWindows() && name == "HOME" ? readVariable("USERPROFILE") : null) ?? "";

    /// <summary>A file's text; null if there is none. <paramref name="what"/> names it in errors, for its path may be a value of the line.</summary>
    public async Task<string?> ReadFileAsync(string path, string what, CancellationToken cancellation)
    {
        if (await ReadBytesAsync(path, what, cancellation).ConfigureAwait(false) is not { } bytes)
            return null;
        // The reader follows a byte order mark.
        using var reader = new StreamReader(new MemoryStream(bytes));
        return await reader.ReadToEndAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>A file's content; null if there is none.</summary>
    public async Task<byte[]?> ReadBytesAsync(string path, string what, CancellationToken cancellation)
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

    /// <summary>The text of a file that must exist, without the space around it.</summary>
    public async Task<string> NeedFileAsync(string path, string what, CancellationToken cancellation) =>
        (await ReadFileAsync(path, what, cancellation).ConfigureAwait(false))?.Trim() ?? throw new IOException($"{what} does not exist");

    /// <summary>Runs a command that prints credentials as JSON. <paramref name="what"/> names it in errors.</summary>
    public async Task<JsonElement> RunAsync(ChildCommand command, string what, CancellationToken cancellation)
    {
        // What it warns of on standard error is not part of the answer.
        command = command.WithoutErrors();
        using var late = time.Deadline(Limit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await using var child = ChildProcess.Start(command);
            var printed = await ReadAsync(child.Output, MaxPrintedBytes, either.Token).ConfigureAwait(false)
                ?? throw new IOException($"{what} prints too much");
            var code = await child.WaitForExitAsync(either.Token).ConfigureAwait(false);
            return code == 0 ? JsonElement.Parse(printed) : throw new IOException($"{what} failed with exit code {code}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"{what} does not end");
        }
        catch (ChildStartException)
        {
            throw new IOException($"{what} cannot be started");
        }
        catch (JsonException)
        {
            throw new IOException($"{what} prints no JSON");
        }
    }

    /// <summary>Asks for JSON.</summary>
    public async Task<JsonElement> GetJsonAsync(Uri uri, string? token, SslClientAuthenticationOptions? tls, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, uri);
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        return JsonElement.Parse(await SendAsync(request, tls, cancellation).ConfigureAwait(false));
    }

    /// <summary>Posts a form and reads the answer as JSON.</summary>
    public async Task<JsonElement> PostFormAsync(Uri uri, IReadOnlyDictionary<string, string> form, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, uri) { Content = new FormUrlEncodedContent(form) };
        return JsonElement.Parse(await SendAsync(request, tls: null, cancellation).ConfigureAwait(false));
    }

    /// <summary>Posts JSON with a bearer token and reads the answer as JSON.</summary>
    public async Task<JsonElement> PostJsonAsync(Uri uri, string token, string json, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, uri);
        request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        return JsonElement.Parse(await SendAsync(request, tls: null, cancellation).ConfigureAwait(false));
    }

    /// <summary>Asks a service that only this machine can reach, such as the cloud's metadata; it answers at once or not at all.</summary>
    public async Task<string> AskLocallyAsync(HttpMethod method, string url, string header, string value, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, new Uri(url));
        if (header.Length > 0)
            request.Headers.TryAddWithoutValidation(header, value);
        return await SendAsync(request, s_metadataLimit, useProxy: false, tls: null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Sends a request; the body of a good answer.</summary>
    /// <exception cref="IOException">There is none. The message names the host and the error's code, nothing else of request and answer.</exception>
    public Task<string> SendAsync(HttpRequestMessage request, SslClientAuthenticationOptions? tls, CancellationToken cancellation) =>
        SendAsync(request, Limit, useProxy: true, tls, cancellation);

    /// <summary>Sends a request past any proxy, to a service beside this machine that may take its time.</summary>
    public Task<string> SendDirectlyAsync(HttpRequestMessage request, CancellationToken cancellation) =>
        SendAsync(request, Limit, useProxy: false, tls: null, cancellation);

    private async Task<string> SendAsync(HttpRequestMessage request, TimeSpan limit, bool useProxy, SslClientAuthenticationOptions? tls, CancellationToken cancellation)
    {
        var host = request.RequestUri!.Host;
        BeforeRequest?.Invoke(request.RequestUri);
        // A client for each request: joining is rare, and idle connections would only stay.
        using var client = new HttpClientFactory(useProxy ? ProxyUse.Environment : ProxyUse.Never) { Tls = tls }.CreateInvoker();
        using var late = time.Deadline(limit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            using var response = await client.SendAsync(request, either.Token).ConfigureAwait(false);
            var stream = await response.Content.ReadAsStreamAsync(either.Token).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.OK)
                return await ReadAsync(stream, MaxAnswerBytes, either.Token).ConfigureAwait(false) ?? throw new IOException($"{host}: the answer is too large");
            var code = ErrorCode().Match(await ReadAsync(stream, MaxErrorBytes, either.Token).ConfigureAwait(false) ?? "").Groups["code"].Value;
            var message = string.Create(CultureInfo.InvariantCulture, $"{host} answered {(int)response.StatusCode} {code}");
            throw new CloudRefusalException(response.StatusCode, message.TrimEnd());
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
    private static async Task<string?> ReadAsync(Stream from, int maxBytes, CancellationToken cancellation) =>
        await BoundedHttp.ReadAsync(from, maxBytes, cancellation).ConfigureAwait(false) is { } body ? Encoding.UTF8.GetString(body) : null;

    /// <summary>The short code that each of these APIs gives an error, in XML or JSON.</summary>
    [GeneratedRegex("""(?:<Code>|"(?:error|code|reason|Code|__type)"\s*:\s*")(?<code>[A-Za-z_.]{1,64})[<"]""")]
    private static partial Regex ErrorCode();
}

/// <summary>A server has answered, but not with 200.</summary>
internal sealed class CloudRefusalException(HttpStatusCode status, string message) : IOException(message)
{
    /// <summary>The status of the answer.</summary>
    public HttpStatusCode Status => status;
}
