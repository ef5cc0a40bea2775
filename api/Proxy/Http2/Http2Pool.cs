using System.Text;
using Praetor.Api.Proxy.Clusters;
using Praetor.Runtime.Outbound;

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

    private HttpMessageInvoker NewClient() => new HttpClientFactory(ProxyUse.Never)
    {
        Connect = async (_, cancellation) => (await instance.ConnectAsync(isHttp2: true, cancellation).ConfigureAwait(false)).AsStream(),
        Tune = static handler =>
        {
            handler.EnableMultipleHttp2Connections = true;
            handler.PooledConnectionIdleTimeout = ProxyLimits.IdleConnection;
            handler.RequestHeaderEncodingSelector = handler.ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1;
        },
    }.CreateInvoker();
}
