using System.Net;
using System.Text;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Proxy.Http2;

/// <summary>
/// Calls that share their connections to an instance. Many servers give all streams of a connection one small window, which an upload that
/// is not read fills. New calls therefore take another lane. Thread-safe.
/// </summary>
internal sealed class Lane
{
    /// <summary>Half of the window that HTTP/2 begins with. A smaller upload is not counted.</summary>
    private const int LargeBytes = 32 * 1024;

    private int _large;
    private int _waiting;

    public Lane(Instance instance, Greeting greeting)
    {
        Greeting = greeting;
        Client = new HttpClientFactory(ProxyUse.Never)
        {
            Connect = async (_, cancellation) =>
            {
                Link link = await instance.ConnectAsync(HttpVersion.Version20, cancellation).ConfigureAwait(false);
                return new OrderlyEnd(greeting.Watch(link.AsStream()), Uploads, instance.Cluster.Time);
            },
            Tune = handler =>
            {
                handler.EnableMultipleHttp2Connections = true;
                handler.Expect100ContinueTimeout = ProxyLimits.Continue;
                handler.PooledConnectionIdleTimeout = ProxyLimits.IdleConnection;
                handler.PooledConnectionLifetime = instance.Cluster.MaxConnectionAge ?? Timeout.InfiniteTimeSpan;
                handler.RequestHeaderEncodingSelector = handler.ResponseHeaderEncodingSelector = static (_, _) => Encoding.Latin1;
            },
        }.CreateInvoker();
    }

    public HttpMessageInvoker Client { get; }

    public OpenUploads Uploads { get; } = new();

    public Greeting Greeting { get; }

    /// <summary>The open calls with a large upload. Their bytes may lie unread in the window, also when no write waits.</summary>
    public int Large => Volatile.Read(ref _large);

    /// <summary>The large uploads that wait for the instance to take their bytes.</summary>
    private int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Compares the uploads that are known to wait first, and then those that may.</summary>
    public bool IsFreerThan(Lane other) => Waiting == other.Waiting ? Large < other.Large : Waiting < other.Waiting;

    /// <summary>Counts one upload in its lane. Not thread-safe.</summary>
    internal sealed class Share(Lane lane)
    {
        private long _sentBytes;

        private bool IsLarge => _sentBytes > LargeBytes;

        public void BeginWrite(int bytes)
        {
            bool wasLarge = IsLarge;
            _sentBytes += bytes;
            if (!IsLarge)
                return;
            if (!wasLarge)
                Interlocked.Increment(ref lane._large);
            Interlocked.Increment(ref lane._waiting);
        }

        public void EndWrite()
        {
            if (IsLarge)
                Interlocked.Decrement(ref lane._waiting);
        }

        /// <summary>Call it when the call has ended, after the last write.</summary>
        public void Release()
        {
            if (IsLarge)
                Interlocked.Decrement(ref lane._large);
            _sentBytes = 0;
        }
    }
}
