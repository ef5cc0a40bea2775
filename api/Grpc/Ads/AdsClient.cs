using System.Threading.Channels;
using Grpc.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>A feed's handle on its stream: the caller, the wanted resources, and the time of the next update. Thread-safe.</summary>
internal sealed class AdsClient : IConfiguredStream, IDisposable
{
    private readonly AdsWire _wire;
    private readonly string _token;
    private readonly TimeProvider _time;
    private readonly long _openedAt;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private readonly Queue<XdsResponse> _unsent = new();
    private readonly Channel<string> _wakes = Channel.CreateBounded<string>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private long _dueUs = long.MaxValue;
    private int _revision;

    /// <param name="wire">The call.</param>
    /// <param name="token">Its token.</param>
    /// <param name="time">Clock.</param>
    public AdsClient(AdsWire wire, string token, TimeProvider time)
    {
        (_wire, _token, _time, _openedAt) = (wire, token, time, time.GetTimestamp());
        _timer = new DutyTimer(time, "xDS stream", OnDue);
    }

    /// <summary>The node of the first request, which always precedes the feed.</summary>
    public XdsNode Node => _wire.Stream.Node ?? _wire.Node!;

    /// <summary>The node that the client names in its metadata; empty for none.</summary>
    public string NodeName => _wire.NodeName;

    /// <summary>Empty for the anonymous one. Secret.</summary>
    public string Token => _token.Length > 0 ? _token : _wire.NodeToken;

    /// <summary>The rights of the token when it was last checked.</summary>
    public Caller Caller { get; set; } = Caller.None;

    /// <inheritdoc cref="ProxyConfig.IEnvoyStream.MeshSigners"/>
    public string MeshSigners { get; set; } = "";

    /// <summary>Set by a feed once the stream is authorized for a registered proxy.</summary>
    public bool IsAdmitted { get; set; }

    /// <inheritdoc cref="XdsStream.SizeBytes"/>
    public long SubscriptionBytes
    {
        get
        {
            lock (_gate)
                return _wire.Stream.SizeBytes;
        }
    }

    /// <summary>Microseconds of a steady clock, which all streams share.</summary>
    public long NowUs => MicrosecondsOf(_time);

    public TimeSpan Age => _time.GetElapsedTime(_openedAt);

    /// <summary>Rises when <see cref="Status"/> may have changed. Sending and accepting endpoints does not count.</summary>
    public int Revision => Volatile.Read(ref _revision);

    /// <summary>Why this side has ended the stream; empty if it has not. It is set before the feed is disposed.</summary>
    public string EndCause { get; set; } = "";

    /// <summary>The status of that end; OK if it had none.</summary>
    public StatusCode EndCode { get; set; }

    /// <inheritdoc cref="NowUs"/>
    public static long MicrosecondsOf(TimeProvider time) => time.GetElapsedTime(0).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Timers count whole milliseconds, and must not fire early.</summary>
    public static TimeSpan DelayOf(long us) => TimeSpan.FromMilliseconds(Math.Min((us + 999) / 1000, int.MaxValue));

    /// <summary>Schedules an update of the feed.</summary>
    public void Wake() => _wakes.Writer.TryWrite("");

    /// <summary>The same at a time. Only the earliest time is kept, so an update that comes too early must ask again.</summary>
    public void WakeAt(long us)
    {
        long leftUs = us - NowUs;
        if (leftUs <= 0)
        {
            Wake();
            return;
        }

        lock (_gate)
        {
            if (us >= _dueUs)
                return;
            _dueUs = us;
            _timer.Change(DelayOf(leftUs), Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Sets all that the client should have. Only within an update of the feed.</summary>
    /// <inheritdoc cref="XdsStream.Configure"/>
    public void Configure(
        IReadOnlyList<XdsResource> resources, Func<OlderRoutes, XdsResource?>? standIns = null, IReadOnlyList<string>? unknown = null)
    {
        lock (_gate)
        {
            Queue(_wire.Stream.Configure(resources, standIns, unknown));
            _revision++;
        }
    }

    /// <summary>See <see cref="XdsStream.CloseGuarded"/>. Returns true if the client had such a listener. Only within an update.</summary>
    public bool CloseGuarded(Func<string, XdsResource> closedRoutes)
    {
        lock (_gate)
        {
            XdsStep step = _wire.Stream.CloseGuarded(closedRoutes);
            Queue(step);
            _revision++;
            return step.Responses.Count > 0;
        }
    }

    /// <inheritdoc cref="XdsStream.Spare"/>
    public void Spare(Func<XdsType, string, bool> isSpared)
    {
        lock (_gate)
            _wire.Stream.Spare(isSpared);
    }

    /// <summary>Replaces some resources. Only within an update of the feed.</summary>
    public void Change(params IReadOnlyList<XdsResource> resources)
    {
        lock (_gate)
            Queue(_wire.Stream.Change(resources));
    }

    /// <inheritdoc cref="XdsStream.EndpointsOf"/>
    public string? EndpointsOf(string cluster)
    {
        lock (_gate)
            return _wire.Stream.EndpointsOf(cluster);
    }

    /// <inheritdoc cref="XdsStream.Held"/>
    public string? Held(XdsType type, string name)
    {
        lock (_gate)
            return _wire.Stream.Held(type, name);
    }

    /// <inheritdoc cref="XdsStream.Status"/>
    public IReadOnlyList<XdsStatus> Status()
    {
        lock (_gate)
            return _wire.Stream.Status();
    }

    /// <summary>For the pump: processes a request. Returns a line for the log, if the client has refused something new.</summary>
    public string? Receive(XdsRequest request)
    {
        lock (_gate)
        {
            bool isRoutine = request is DeltaRequest { Error: null, Subscribe.Count: 0, Unsubscribe.Count: 0 }
                && request.TypeUrl == XdsType.Endpoints.Url();
            _revision += isRoutine ? 0 : 1;
            return Queue(_wire.Receive(request));
        }
    }

    /// <summary>For the pump: offers refused resources again.</summary>
    public void Retry()
    {
        lock (_gate)
            Queue(_wire.Stream.Retry());
    }

    /// <summary>For the pump: the next response to write, or null.</summary>
    public XdsResponse? TakeResponse()
    {
        lock (_gate)
            return _unsent.TryDequeue(out XdsResponse? next) ? next : null;
    }

    /// <summary>For the pump: waits for a wake. False after the end.</summary>
    public ValueTask<bool> WaitAsync() => _wakes.Reader.WaitToReadAsync();

    /// <summary>For the pump: an update begins, which covers all wakes so far.</summary>
    public void ForgetWakes() => _wakes.Reader.TryRead(out _);

    public void Dispose()
    {
        _wakes.Writer.TryComplete();
        _timer.Dispose();
    }

    private string? Queue(XdsStep step)
    {
        for (int i = 0; i < step.Responses.Count; i++)
            _unsent.Enqueue(step.Responses[i]);
        return step.Refusal;
    }

    private void OnDue()
    {
        lock (_gate)
            _dueUs = long.MaxValue;
        Wake();
    }
}
