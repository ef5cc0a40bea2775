using System.Buffers;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Praetor.Core;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks.Dialing;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Processes;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>
/// One HTTP request per run over a connection of its own: 2xx is passing, 429 warning, all else critical. The timeout covers the whole
/// run; of the body the last part is shown. Proxies of the environment are used, except for this machine.
/// </summary>
internal sealed class HttpProbe : ICheckProbe
{
    /// <summary>For the headers that reach the handler: all of HTTP/2, and the few that <see cref="LenientHeadStream"/> keeps.</summary>
    public static int MaxResponseHeadersKb => 2 * LenientHeadStream.MaxLineBytes / 1024;

    private const string DeadlineExceeded = SocketErrors.DeadlineExceeded + " (Client.Timeout exceeded while awaiting headers)";
    private const int MaxRedirects = 10;
    private const int ReadBytes = 4096;

    private readonly CheckSpec _spec;
    private readonly string _method;
    private readonly string _outputStart;

    /// <summary>Null if the definition makes no request. Then <see cref="_refusal"/> says why.</summary>
    private readonly HttpHop? _firstHop;
    private readonly string _refusal;
    private readonly string _userAgent;
    private readonly int _outputMaxSizeBytes;
    private readonly Dialer _dialer;
    private readonly TlsDialer _tls;
    private readonly HttpMessageInvoker _http;
    private (EndPoint? Local, EndPoint? Remote) _connection;
    private string? _certificateRefusal;
    private bool _hasAgreedOnVersion;
    private bool _speaksHttp2;
    private Stream? _http2Connection;

    // The handler lets a connection attempt go on when its request is given up; with the run's own deadline it ends with the run.
    private CancellationToken _deadline;

    public HttpProbe(CheckSpec spec, string userAgent, int outputMaxSizeBytes, Dialer dialer, TlsDialer tls)
    {
        _spec = spec;
        string written = spec.ProxyHttp.Length > 0 ? spec.ProxyHttp : spec.Http;
        _method = spec.Method.Length > 0 ? spec.Method : "GET";
        _outputStart = $"HTTP {_method} {HttpTarget.WithoutPassword(written)}";
        if (HttpTarget.Read(written, _method, spec.Header, out _refusal) is { } url)
            _firstHop = new HttpHop(url, _method, spec.Body, spec.Header, Referer: null);
        _userAgent = userAgent;
        _outputMaxSizeBytes = outputMaxSizeBytes;
        _dialer = dialer;
        _tls = tls;
        Timeout = ProbeTimeout.Of(spec, ProbeTimeout.Network);
        _http = new HttpClientFactory(ProxyUse.Environment)
        {
            Connect = ConnectAsync,
            Tls = tls.ClientOptions(spec.TlsServerName, TlsDialer.WideSuites, text => _certificateRefusal = text),
            Tune = handler =>
            {
                handler.AutomaticDecompression = DecompressionMethods.GZip;
                handler.PooledConnectionLifetime = TimeSpan.Zero;
                handler.MaxResponseDrainSize = 0;
                handler.MaxResponseHeadersLength = MaxResponseHeadersKb;
                handler.RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8;
                handler.PlaintextStreamFilter = (context, _) => new(context.NegotiatedHttpVersion.Major == 1
                    ? new LenientHeadStream(context.PlaintextStream)
                    : _http2Connection = context.PlaintextStream);
            },
        }.CreateInvoker();
    }

    public TimeSpan Timeout { get; }

    public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
    {
        _connection = default;
        _certificateRefusal = null;
        _deadline = deadline;
        if (_firstHop is not { } hop)
            return CheckResult.Critical(_refusal);

        for (var redirects = 0; ; redirects++)
        {
            try
            {
                using var response = await SendAsync(hop, deadline).ConfigureAwait(false);
                var location = _spec.DisableRedirects ? null : HttpHop.LocationOf(response);
                if (location is null)
                    return await DescribeAsync(response, deadline).ConfigureAwait(false);
                if (redirects == MaxRedirects)
                    return Failed(location, "stopped after 10 redirects");
                if (hop.Follow(response.StatusCode, location, out var refused) is not { } next)
                    return Failed(hop.Url.ToString(), refused);
                hop = next;
            }
            catch (OperationCanceledException)
            {
                return Unanswered(hop.Url.ToString(), DeadlineExceeded);
            }
            catch (HttpRequestException) when (deadline.IsCancellationRequested)
            {
                return Unanswered(hop.Url.ToString(), DeadlineExceeded);
            }
            catch (HttpRequestException error)
            {
                return Unanswered(hop.Url.ToString(), _tls.Explain(Describe(error)));
            }
            finally
            {
                // The handler would leave it open, though it never uses it again.
                if (Interlocked.Exchange(ref _http2Connection, null) is { } connection)
                    await connection.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>HTTP/2 is for servers that speak nothing else. The next run begins with the version that has worked.</summary>
    private async Task<HttpResponseMessage> SendAsync(HttpHop hop, CancellationToken deadline)
    {
        var isTls = hop.Url.Scheme == Uri.UriSchemeHttps;
        try
        {
            return await SendAsync(hop, isTls && _speaksHttp2, deadline).ConfigureAwait(false);
        }
        catch (HttpRequestException first)
            when (isTls && !_hasAgreedOnVersion && DialException.Find(first) is null or { Kind: DialFailure.Protocol })
        {
            try
            {
                var response = await SendAsync(hop, !_speaksHttp2, deadline).ConfigureAwait(false);
                _speaksHttp2 = !_speaksHttp2;
                return response;
            }
            catch (HttpRequestException) when (!_hasAgreedOnVersion && DialException.Find(first) is null)
            {
                // The version was not the cause.
            }

            throw;
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpHop hop, bool isHttp2, CancellationToken deadline)
    {
        _hasAgreedOnVersion = false;
        using var request = hop.ToRequest(_userAgent);
        if (isHttp2)
            (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        return await _http.SendAsync(request, deadline).ConfigureAwait(false);
    }

    private async Task<CheckResult> DescribeAsync(HttpResponseMessage response, CancellationToken deadline)
    {
        var body = new TailBuffer(_outputMaxSizeBytes);
        var buffer = ArrayPool<byte>.Shared.Rent(ReadBytes);
        try
        {
            var stream = await response.Content.ReadAsStreamAsync(deadline).ConfigureAwait(false);
            int count;
            while ((count = await stream.ReadAsync(buffer, deadline).ConfigureAwait(false)) > 0)
                body.Write(buffer.AsSpan(0, count));
        }
        catch (Exception error) when (error is IOException or InvalidDataException or HttpRequestException or OperationCanceledException)
        {
            // The status line decides; a body that ends early is shown as far as it came.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        var code = (int)response.StatusCode;
        var status = code switch
        {
            >= 200 and <= 299 => CheckStatus.Passing,
            429 => CheckStatus.Warning,
            _ => CheckStatus.Critical,
        };
        var statusLine = string.Create(CultureInfo.InvariantCulture, $"{code} {response.ReasonPhrase}").TrimEnd();
        return new CheckResult(status, $"{_outputStart}: {statusLine} Output: {body}");
    }

    private CheckResult Failed(string url, string reason) => CheckResult.Critical(HttpTarget.Failure(_method, url, reason));

    private CheckResult Unanswered(string url, string reason) => Failed(url, reason) with { IsUnanswered = true };

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _deadline);
        var target = context.DnsEndPoint;
        var url = context.InitialRequestMessage.RequestUri!;

        // Through a proxy the handshake follows later, inside the tunnel; the handler does that one with the same options.
        var isDirect = url.IdnHost.Trim('[', ']') == target.Host.Trim('[', ']') && url.Port == target.Port;
        if (url.Scheme != Uri.UriSchemeHttps || !isDirect)
            return new NetworkStream(await DialAsync().ConfigureAwait(false), ownsSocket: true);

        // Done here, for the handler would take the name to verify from the Host header.
        var isHttp2 = context.InitialRequestMessage.Version.Major == 2;
        var protocol = isHttp2 ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11;
        var stream = await _tls.ConnectAsync(DialAsync, url.IdnHost, protocol, either.Token).ConfigureAwait(false);
        _hasAgreedOnVersion = stream.NegotiatedApplicationProtocol == protocol;
        if (_hasAgreedOnVersion || !isHttp2)
            return stream;
        await stream.DisposeAsync().ConfigureAwait(false);
        throw new DialException("tls: no application protocol", DialFailure.Protocol);

        async Task<Socket> DialAsync()
        {
            var socket = await _dialer.ConnectAsync(new HostPort(target.Host, target.Port), either.Token).ConfigureAwait(false);
            _connection = (socket.LocalEndPoint, socket.RemoteEndPoint);
            return socket;
        }
    }

    private string Describe(HttpRequestException error)
    {
        if (DialException.Find(error) is { } dial)
            return dial.Kind == DialFailure.NotTls ? "http: server gave HTTP response to HTTPS client" : dial.Message;
        if ((_certificateRefusal ?? CertificateFault.AlertIn(error)) is { } refusal)
            return refusal;
        if (SocketErrors.Find(error) is { } socketError)
            return SocketErrors.Io("read", "tcp", _connection.Local, _connection.Remote, socketError);
        return error.HttpRequestError switch
        {
            HttpRequestError.ResponseEnded => "EOF",
            HttpRequestError.InvalidResponse => "net/http: HTTP/1.x transport connection broken: malformed HTTP response",
            HttpRequestError.ConfigurationLimitExceeded =>
                $"net/http: server response headers exceeded {LenientHeadStream.MaxHeadBytes} bytes; aborted",
            // With HTTP/2, the end of the connection may overtake the request.
            _ => error.GetBaseException() is var cause and not ObjectDisposedException ? cause.Message : "EOF",
        };
    }
}
