using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Praetor.Core;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Outbound;

/// <summary>Which requests go through the proxy that HTTP_PROXY, HTTPS_PROXY and NO_PROXY name.</summary>
public enum ProxyUse
{
    /// <summary>No request.</summary>
    Never,

    /// <summary>Those that <see cref="EnvironmentProxy"/> selects.</summary>
    Environment,
}

/// <summary>
/// Creates every HTTP client of the product. By default a client trusts the CAs of the system, fetches nothing to verify a certificate,
/// follows no redirect, keeps no cookie and adds no trace header.
/// </summary>
/// <param name="proxyUse">Has no default: a proxy reads the secrets in requests without TLS.</param>
public sealed class HttpClientFactory(ProxyUse proxyUse)
{
    /// <summary>Other CAs or a client certificate, based on <see cref="OfflineTrust"/>. Optional.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>Accepts every certificate. Only for an operator's explicit setting.</summary>
    public bool SkipsVerification { get; init; }

    /// <summary>Follows redirects, with all headers except Authorization.</summary>
    public bool FollowsRedirects { get; init; }

    /// <summary>Sends cookies back for as long as the client lives.</summary>
    public bool KeepsCookies { get; init; }

    /// <summary>Opens connections in place of TCP to the host of the URL. Optional.</summary>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>Sets the details of pooling and encoding that only one caller needs. Optional.</summary>
    public Action<SocketsHttpHandler>? Tune { get; init; }

    /// <summary>Creates a client that returns when the headers have arrived. The caller limits time and size.</summary>
    public HttpMessageInvoker CreateInvoker() => new(CreateHandler());

    /// <summary>Creates a client that reads whole answers, within these limits.</summary>
    public HttpClient CreateClient(TimeSpan timeout, int maxAnswerBytes = int.MaxValue) =>
        new(CreateHandler()) { Timeout = ClientLimit(timeout), MaxResponseContentBufferSize = maxAnswerBytes };

    /// <summary>A limit that is not positive is none, as in Go. So is one above 24 days, which <see cref="HttpClient"/> refuses.</summary>
    private static TimeSpan ClientLimit(TimeSpan timeout) =>
        timeout.TotalMilliseconds is > 0 and <= int.MaxValue ? timeout : Timeout.InfiniteTimeSpan;

    private HttpMessageHandler CreateHandler()
    {
#pragma warning disable RS0030 // The one place that creates a handler.
        var handler = new SocketsHttpHandler
        {
            UseProxy = proxyUse != ProxyUse.Never,
            Proxy = proxyUse == ProxyUse.Never ? null : EnvironmentProxy.OfProcess,
            SslOptions = Tls ?? OfflineTrust.ClientOptions(),
            AllowAutoRedirect = FollowsRedirects,
            UseCookies = KeepsCookies,
            ActivityHeadersPropagator = null,
            ConnectCallback = Connect ?? ConnectAsync,
        };
#pragma warning restore RS0030
#pragma warning disable CA5359 // The operator asked for exactly this.
        if (SkipsVerification)
            handler.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        Tune?.Invoke(handler);
        HttpMessageHandler guarded = handler;
        if (handler.Proxy is EnvironmentProxy { HasSocks4: true } proxy)
            guarded = new Socks4Guard(proxy, handler);
        return new ResetWrapper(Connect is null ? new AddressGuard(guarded) : guarded);
    }

    /// <summary>Without a callback, the handler would look the name up on the shared pool.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        DnsEndPoint target = context.DnsEndPoint;
        Socket socket = await SystemResolver.ConnectAsync(target.Host, target.Port, SocketType.Stream, cancellation).ConfigureAwait(false);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>SOCKS 4 takes no names, so the handler looks them up itself, on the shared pool. It gets only those that answer.</summary>
    private sealed class Socks4Guard(EnvironmentProxy proxy, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri is { } url && proxy.GetProxy(url)?.Scheme == EnvironmentProxy.Socks4)
                await SystemResolver.ResolveAsync(url.IdnHost, cancellationToken).ConfigureAwait(false);
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary><see cref="Uri"/> reads a leading zero as octal, so the host is checked as it was written.</summary>
    private sealed class AddressGuard(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            GoAddress.Ambiguity(request.RequestUri?.OriginalString) is { } reason
                ? Task.FromException<HttpResponseMessage>(new HttpRequestException(HttpRequestError.NameResolutionError, reason))
                : base.SendAsync(request, cancellationToken);
    }

    /// <summary>Makes a reset that directly follows the connect fail like any other request. The runtime throws it unwrapped.</summary>
    private sealed class ResetWrapper(HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (SocketException reset)
            {
                throw new HttpRequestException(HttpRequestError.ConnectionError, reset.Message, reset);
            }
        }
    }
}
