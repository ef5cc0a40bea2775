using System.Net;
using System.Text;
using Praetor.Api.Proxy.Clusters;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Proxy.Http2;

/// <summary>
/// Calls that share their connections to an instance. Many servers give all streams of a connection one small window, which an upload that
/// is not read fills. New calls therefore take another lane. Thread-safe.
/// </summary>
internal sealed class Lane(Instance instance, Greeting greeting)
{
    /// <summary>Half of the window that HTTP/2 begins with. A smaller upload is not counted.</summary>
    public const int LargeBytes = 32 * 1024;

    private int _waiting;

    public HttpMessageInvoker Client { get; } = new HttpClientFactory(ProxyUse.Never)
    {
        Connect = async (_, cancellation) =>
            greeting.Watch((await instance.ConnectAsync(HttpVersion.Version20, cancellation).ConfigureAwait(false)).AsStream()),
        Tune = static handler =>
        {
            handler.EnableMultipleHttp2Connections = true;
            handler.Expect100ContinueTimeout = ProxyLimits.Continue;
            handler.PooledConnectionIdleTimeout = ProxyLimits.IdleConnection;
            handler.RequestHeaderEncodingSelector = handler.ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1;
        },
    }.CreateInvoker();

    public Greeting Greeting => greeting;

    /// <summary>The large uploads that wait for the instance to take their bytes.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    public void AddWaiting(int count) => Interlocked.Add(ref _waiting, count);
}
