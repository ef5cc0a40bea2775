using System.Diagnostics;
using System.Net;
using System.Text;
using Praetor.Load.Datacenters;
using Praetor.Load.Wire;

namespace Praetor.Load.Envoys;

/// <summary>The streams of all proxies, and the connections that write changes, on one thread. Not thread-safe.</summary>
internal sealed class EnvoyFleet(MeshCluster cluster, Deliveries deliveries, bool repeatsNode) : IDisposable
{
    public const int GrpcPort = 8502;

    private const int HttpPort = 8500;
    private const int Writers = 128;
    private const long NanosecondsPerSecond = 1_000_000_000;

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(50);

    private readonly Epoll _epoll = new();
    private readonly byte[] _buffer = new byte[256 * 1024];
    private readonly int[] _ready = new int[512];
    private readonly RequestWriter _frames = new();
    private readonly RequestWriter _request = new(Site.Token);
    private readonly List<EnvoyChannel> _proxies = [];
    private readonly List<HttpChannel> _writers = [];
    private readonly Stack<int> _freeWriters = new();
    private readonly int[] _changeOfWriter = new int[Writers];
    private int _subscribed;
    private int _configured;

    /// <summary>Nanoseconds of a steady clock.</summary>
    public static long Now => Stopwatch.GetElapsedTime(0).Ticks * TimeSpan.NanosecondsPerTick;

    public long Responses => _proxies.Sum(static proxy => proxy.Responses);

    /// <summary>Opens streams until there are so many. They send no request yet.</summary>
    public void Connect(int count)
    {
        while (_proxies.Count < count)
        {
            var agent = new IPEndPoint(cluster.AgentOf(_proxies.Count).Address, GrpcPort);
            var proxy = new EnvoyChannel(_proxies.Count, repeatsNode, deliveries, agent, _buffer, _frames);
            _proxies.Add(proxy);
            proxy.Call(EnvoyChannel.Method, MeshLayout.SecretOf(_proxies.Count - 1));
            _epoll.Watch(proxy, _proxies.Count - 1);
            Serve(TimeSpan.Zero);
        }
    }

    /// <summary>Lets all open streams subscribe at once, and waits until each has its listeners.</summary>
    public void Configure()
    {
        for (; _subscribed < _proxies.Count; _subscribed++)
        {
            _proxies[_subscribed].AskForClusters(namesNode: cluster.Clients.Count == 0);
            // An agent closes a connection whose ping has no answer.
            Serve(TimeSpan.Zero);
        }

        if (!ServeUntil(() => _configured == _proxies.Count, s_patience))
            throw new IOException($"only {_configured} of {_proxies.Count} proxies were configured");
    }

    /// <summary>Writes changes by schedule, and waits for the answers. With all writers busy, a change starts late.</summary>
    public void Change(double rate, int seconds)
    {
        while (_writers.Count < Math.Min(Writers, rate))
        {
            _freeWriters.Push(_writers.Count);
            _writers.Add(new HttpChannel(new IPEndPoint(cluster.Server.Address, HttpPort), _buffer));
            _writers[^1].Open();
            _epoll.Watch(_writers[^1], ~_freeWriters.Peek());
        }

        for (var begun = Now; deliveries.Changes < rate * seconds;)
        {
            var early = begun + (long)(deliveries.Changes * NanosecondsPerSecond / rate) - Now;
            if (early > 0)
                Serve(TimeSpan.FromTicks(early / TimeSpan.NanosecondsPerTick));
            else if (_freeWriters.TryPop(out var writer))
                Write(writer);
            else
                AwaitWriters(1);
        }

        AwaitWriters(_writers.Count);
    }

    /// <summary>Answers the server until a condition holds. Returns false if the time is over before.</summary>
    public bool ServeUntil(Func<bool> isDone, TimeSpan limit)
    {
        for (var watch = Stopwatch.StartNew(); !isDone(); Serve(s_tick))
        {
            if (watch.Elapsed >= limit)
                return false;
        }

        return true;
    }

    public void Dispose()
    {
        foreach (var channel in _proxies.Concat<Channel>(_writers))
            channel.Dispose();
        _epoll.Dispose();
    }

    private void AwaitWriters(int count)
    {
        if (!ServeUntil(() => _freeWriters.Count >= count, s_patience))
            throw new IOException("writes get no answer");
    }

    private void Write(int writer)
    {
        (_changeOfWriter[writer], var instance, var isHealthy) = deliveries.Begin();
        _request.Clear();
        _request.Put("/v1/catalog/register", -1, Encoding.ASCII.GetBytes(MeshLayout.HealthChange(instance, isHealthy)));
        if (!_writers[writer].Send(0, _request.Written))
            throw new IOException("the server has closed the connection of a writer");
    }

    /// <summary>Writers have negative tags. They come first, because a late look at their answers would shorten the delays.</summary>
    private void Serve(TimeSpan timeout)
    {
        var ready = _ready.AsSpan(0, _epoll.Wait(_ready, timeout));
        foreach (var tag in ready)
        {
            if (tag < 0)
                ReadAnswer(~tag);
        }

        foreach (var tag in ready)
        {
            if (tag < 0)
                continue;
            var wasConfigured = _proxies[tag].IsConfigured;
            _proxies[tag].Receive(out _);
            _configured += _proxies[tag].IsConfigured == wasConfigured ? 0 : 1;
        }
    }

    private void ReadAnswer(int writer)
    {
        var received = _writers[writer].Receive(out _);
        if (received == Received.Pending)
            return;
        if (received != Received.Ok)
            throw new IOException($"a change was not written: {received}, status {_writers[writer].Status}");
        deliveries.Answered(_changeOfWriter[writer], Now);
        _freeWriters.Push(writer);
    }
}
