using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Praetor.Core;
using Praetor.Core.Background;

namespace Praetor.Api.Client;

/// <summary>Sends the requests of one command to the agent. Failures are values; only cancellation throws.</summary>
public sealed class ConsulClient : IDisposable
{
    private const string TokenHeader = "X-Consul-Token";
    private const int MaxRepeats = 5;

    /// <summary>A longer Retry-After is not awaited: the holder of a lock must learn in time that its renewal fails.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(1);
    private static readonly UriCreationOptions s_verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly HttpClient _http;
    private readonly Func<WatchedConnections?, HttpClient> _make;
    private readonly WatchedConnections? _watched;
    private readonly ClientEndpoint _endpoint;
    private readonly ClientSettings _settings;

    private ConsulClient(
        Func<WatchedConnections?, HttpClient> make, WatchedConnections? watched, ClientEndpoint endpoint, ClientSettings settings)
    {
        _http = make(watched);
        _make = make;
        _watched = watched;
        _endpoint = endpoint;
        _settings = settings;
    }

    /// <summary>Makes a client from settings.</summary>
    /// <returns>Null with the client, or what is wrong with them.</returns>
    public static string? Create(ClientSettings settings, out ConsulClient client)
    {
        client = null!;
        if (ClientEndpoint.Parse(settings.Address, settings.UseTls, out var endpoint) is { } addressError)
            return addressError;
        if (settings.GrpcPort is { UsesTls: true } && endpoint.SocketPath is not null)
            endpoint = endpoint with { BaseUri = new Uri("https://localhost") };
        if (ClientTransport.Create(endpoint, settings, out var make) is { } tlsError)
            return tlsError;
        client = new ConsulClient(make, null, endpoint, settings);
        return null;
    }

    /// <summary>Sent with each request. Change them only while none is under way.</summary>
    public Dictionary<string, string> Headers { get; } = [];

    /// <summary>False if requests are anonymous, or get the agent's default token.</summary>
    public bool HasToken => (_settings.TokenSource?.Invoke() ?? _settings.Token) is not (null or "" or "anonymous");

    /// <summary>True if requests go over HTTPS.</summary>
    public bool UsesTls => _endpoint.BaseUri.Scheme == Uri.UriSchemeHttps;

    /// <summary>A blocking query must not wait longer, or its server is taken to be silent.</summary>
    internal TimeSpan LongestWait => _watched?.LongestWait ?? TimeSpan.MaxValue;

    /// <summary>Returns a second client with the same settings and headers. It leaves a silent server, so its caller must retry.</summary>
    internal ConsulClient Over(WatchedConnections connections)
    {
        var client = new ConsulClient(_make, connections, _endpoint, _settings);
        foreach ((string name, string value) in Headers)
            client.Headers[name] = value;
        return client;
    }

    /// <summary>GET.</summary>
    public Task<ApiAnswer> GetAsync(ApiQuery query, CancellationToken cancellation) => SendAsync(HttpMethod.Get, query, null, cancellation);

    /// <summary>PUT with an optional body.</summary>
    public Task<ApiAnswer> PutAsync(ApiQuery query, ReadOnlyMemory<byte>? body, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Put, query, body, cancellation);

    /// <summary>DELETE.</summary>
    public Task<ApiAnswer> DeleteAsync(ApiQuery query, CancellationToken cancellation) => SendAsync(HttpMethod.Delete, query, null, cancellation);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>GET whose answer is read as it comes.</summary>
    public async Task<StreamedAnswer> OpenAsync(ApiQuery query, CancellationToken cancellation)
    {
        var target = TargetOf(query);
        try
        {
            var response = await SendRepeatedlyAsync(HttpMethod.Get, target, static () => null, HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
                return new StreamedAnswer(response, null);
            using (response)
                return new StreamedAnswer(null, new ApiAnswer((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false)).Error);
        }
        catch (HttpRequestException e)
        {
            return new StreamedAnswer(null, Explain(HttpMethod.Get, target, e));
        }
    }

    /// <summary>PUT of a body of any length.</summary>
    public Task<ApiAnswer> UploadAsync(ApiQuery query, Stream body, CancellationToken cancellation) => ExchangeAsync(HttpMethod.Put, query, () => new StreamContent(body), cancellation);

    /// <summary>Any method with an optional body.</summary>
    public Task<ApiAnswer> SendAsync(HttpMethod method, ApiQuery query, ReadOnlyMemory<byte>? body, CancellationToken cancellation) =>
        ExchangeAsync(method, query, () => body is { } bytes ? new ReadOnlyMemoryContent(bytes) : null, cancellation);

    private async Task<ApiAnswer> ExchangeAsync(HttpMethod method, ApiQuery query, Func<HttpContent?> body, CancellationToken cancellation)
    {
        var target = TargetOf(query);
        try
        {
            if (_watched is not null)
                return await _watched.ExchangeAsync(method, target, WithinAsync, cancellation).ConfigureAwait(false);
            using var response = await SendRepeatedlyAsync(method, target, body, HttpCompletionOption.ResponseContentRead, cancellation).ConfigureAwait(false);
            var content = await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
            return AnswerOf(response, content);
        }
        catch (HttpRequestException e)
        {
            return new ApiAnswer(0, [], Explain(method, target, e));
        }

        async Task<ApiAnswer> WithinAsync(SilenceLimit limit)
        {
            using var response = await SendRepeatedlyAsync(method, target, body, HttpCompletionOption.ResponseHeadersRead, limit.Token)
                .ConfigureAwait(false);
            byte[] content = await limit.ReadAsync(response.Content).ConfigureAwait(false);
            return AnswerOf(response, content);
        }
    }

    /// <summary>A request that gets 429 with Retry-After was not carried out, so even a write can be repeated (http-core 1.8). A stream is sent once.</summary>
    private async Task<HttpResponseMessage> SendRepeatedlyAsync(HttpMethod method, string target, Func<HttpContent?> body, HttpCompletionOption completion, CancellationToken cancellation)
    {
        for (var repeats = 0; ; repeats++)
        {
            using var request = NewRequest(method, target, body());
            var response = await _http.SendAsync(request, completion, cancellation).ConfigureAwait(false);
            if (response is not { StatusCode: HttpStatusCode.TooManyRequests, Headers.RetryAfter.Delta: { } pause }
                || pause > s_longestPause || repeats == MaxRepeats || request.Content is StreamContent)
            {
                return response;
            }

            response.Dispose();
            await TimeProvider.System.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    private static ApiAnswer AnswerOf(HttpResponseMessage response, byte[] content) => new((int)response.StatusCode, content)
    {
        Index = ulong.TryParse(HeaderOf(response, "X-Consul-Index"), out ulong index) ? (long)index : 0,
        IsFiltered = HeaderOf(response, "X-Consul-Results-Filtered-By-ACLs") == "true",
        DeniesByDefault = HeaderOf(response, "X-Consul-Default-ACL-Policy") == "deny",
    };

    private static string? HeaderOf(HttpResponseMessage response, string name) =>
        response.Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.First() : null;

    private string TargetOf(ApiQuery query) => _endpoint.PathPrefix + query
        .WithOptional("dc", _settings.Datacenter)
        .WithOptional("ns", _settings.Namespace)
        .WithOptional("partition", _settings.Partition);

    private HttpRequestMessage NewRequest(HttpMethod method, string target, HttpContent? body)
    {
        // The path goes out as it was built: a key such as "a/../b" must not be tidied up on the way.
        var request = new HttpRequestMessage(method, new Uri(_endpoint.BaseUri.GetLeftPart(UriPartial.Authority) + target, s_verbatim));
        if (_settings.GrpcPort is not null)
            (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        else if (_watched is not null)
            request.Version = HttpVersion.Version20;
        foreach ((string name, string value) in Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        // The library takes the name that it verifies from here; the agent does not look at it.
        if (_settings.TlsServerName is { } serverName && UsesTls)
            request.Headers.Host = serverName;
        if ((_settings.TokenSource?.Invoke() ?? _settings.Token) is { Length: > 0 } token)
            request.Headers.TryAddWithoutValidation(TokenHeader, token);
        if (_settings.BasicAuthorization is { } user)
        {
            var credentials = user.Contains(':', StringComparison.Ordinal) ? user : user + ":";
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        }

        request.Content = body;
        return request;
    }

    /// <summary>The text of a transport failure, such as <c>Get "http://a:1/v1/x": dial tcp a:1: connect: connection refused</c> (cli 6).</summary>
    private string Explain(HttpMethod method, string target, HttpRequestException error)
    {
        var name = method.Method[0] + method.Method[1..].ToLowerInvariant();
        var host = _endpoint.SocketPath is { } path ? "http://" + Uri.EscapeDataString(path) : _endpoint.BaseUri.GetLeftPart(UriPartial.Authority);
        return $"{name} \"{host}{target}\": {ExplainCause(error)}";
    }

    private string ExplainCause(HttpRequestException error)
    {
        var network = _endpoint.SocketPath is { } path ? $"dial unix {path}" : $"dial tcp {_endpoint.BaseUri.Authority}";
        return error.InnerException switch
        {
            SocketException { SocketErrorCode: SocketError.ConnectionRefused } => $"{network}: connect: connection refused",
            SocketException { SocketErrorCode: SocketError.HostNotFound } => $"dial tcp: lookup {_endpoint.BaseUri.Host}: no such host",
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable } when _endpoint.SocketPath is not null =>
                $"{network}: connect: no such file or directory",
            SocketException { SocketErrorCode: SocketError.NetworkUnreachable } => $"{network}: connect: network is unreachable",
            SocketException { SocketErrorCode: SocketError.HostUnreachable } => $"{network}: connect: no route to host",
            SocketException { SocketErrorCode: SocketError.TimedOut } => $"{network}: connect: connection timed out",
            SocketException socket => $"{network}: connect: {socket.Message}",
            // SslStream's words for an answer that is no TLS.
            AuthenticationException tls when tls.Message.Contains("frame size", StringComparison.Ordinal) => "http: server gave HTTP response to HTTPS client",
            { } inner when CertificateFault.AlertIn(inner) is { } alert => alert,
            AuthenticationException tls => tls.GetBaseException().Message,
            IOException when error.GetBaseException() is SilentServerException silent => silent.Message,
            IOException => "EOF",
            { } inner => inner.Message,
            null => error.Message,
        };
    }
}
