using System.Text;
using Praetor.Api.Proxy.Clusters;

namespace Praetor.Api.Proxy.Http2;

/// <summary>The HTTP/2 connections to an instance. The runtime's client speaks the protocol over connections that the instance opens. Thread-safe.</summary>
internal sealed class Http2Pool(Instance instance)
{
    private readonly Lock _gate = new();
    private HttpMessageInvoker? _client;

    /// <summary>The caller has entered the instance.</summary>
    public Http2Call NewCall()
    {
        lock (_gate)
            return new Http2Call(_client ??= NewClient());
    }

    /// <summary>Closes the connections, unless a request has entered the instance meanwhile.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            if (instance.Active > 0)
                return;
            _client?.Dispose();
            _client = null;
        }
    }

    private HttpMessageInvoker NewClient() => new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, cancellation) => (await instance.ConnectAsync(isHttp2: true, cancellation).ConfigureAwait(false)).AsStream(),
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        // The trace context of the request passes unchanged.
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        PooledConnectionIdleTimeout = ProxyLimits.IdleConnection,
        RequestHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1,
    });
}
