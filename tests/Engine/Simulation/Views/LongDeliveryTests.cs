using System.Diagnostics.Metrics;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Simulation.Views;

/// <summary>A delivery that takes long on a slow link, and the reads beside it.</summary>
public sealed class LongDeliveryTests : IViewServers, IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(2);

    private readonly DirectStream _stream = new();
    private readonly ManualTime _time = new();
    private readonly Meter _meter = new(nameof(LongDeliveryTests));
    private readonly ViewFollower _views;
    private bool _isReceiving;
    private Action? _held;
    private bool _holds;

    public LongDeliveryTests()
    {
        _views = new ViewFollower(this, 64 << 20, _time, _meter);
        _stream.State.Put("small", "v");
        _stream.State.Put("large", new string('x', 400_000));
        _stream.Advance();
    }

    bool IViewServers.IsReceiving => _isReceiving;

    [Theory]
    [InlineData(60_000, 1)]
    [InlineData(80_000, 0)]
    public void A_server_keeps_a_silent_stream_while_its_delivery_may_be_on_its_way(int silentMs, int agents)
    {
        _stream.Follow(ViewKind.Key, "large");
        _stream.Publisher.Take("agent", _stream.Follower.NextCall(0)!, isConfirmed: true, static _ => { });

        _stream.NowMs += silentMs;
        _stream.Advance();

        Assert.Equal(agents, _stream.Publisher.Agents);
    }

    [Fact]
    public async Task A_read_waits_for_first_rows_that_are_arriving()
    {
        _holds = _isReceiving = true;
        View view = Follow("large");
        int timers = _time.ActiveTimers;
        Task<ViewContent?> reading = _views.BeginAsync(view, s_limit).AsTask();

        _time.Advance(s_limit);
        await Wire.UntilAsync(() => reading.IsCompleted || _time.ActiveTimers > timers);
        _held!();

        Assert.NotNull(await reading);
    }

    [Fact]
    public async Task A_read_does_not_wait_for_a_server_that_sends_nothing()
    {
        _holds = true;
        Task<ViewContent?> reading = _views.BeginAsync(Follow("large"), s_limit).AsTask();

        _time.Advance(s_limit);

        await Wire.UntilAsync(() => reading.IsCompleted);
        Assert.Null(await reading);
    }

    [Fact]
    public async Task A_read_does_not_wait_for_the_first_rows_of_another_view()
    {
        _holds = _isReceiving = true;
        Follow("large");
        Task<ViewContent?> reading = _views.BeginAsync(Follow("small"), s_limit).AsTask();

        _time.Advance(s_limit);

        await Wire.UntilAsync(() => reading.IsCompleted);
        Assert.Null(await reading);
    }

    [Theory]
    [InlineData("small", true, true)]
    [InlineData("small", false, false)]
    [InlineData("large", true, false)]
    public async Task Only_the_read_of_a_small_view_leaves_a_barrier_behind_a_long_answer(string key, bool isReceiving, bool leaves)
    {
        View view = Follow(key);
        await _views.BeginAsync(view, s_limit);
        _holds = true;
        _isReceiving = isReceiving;
        Task<ViewContent?> reading = _views.ReadAfterAsync(view, BarrierKind.Default).AsTask();

        _time.Advance(TimeSpan.FromMilliseconds(500));
        _held!();

        Assert.Equal(leaves, await reading is null);
    }

    public void Dispose()
    {
        _views.Dispose();
        _meter.Dispose();
    }

    ValueTask<ReadOnlyMemory<byte>> IViewServers.CallViewsAsync(
        ReadOnlyMemory<byte> request, PartReceiver? pushed, TimeSpan timeout, CancellationToken cancellation)
    {
        var answered = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        var call = ViewCall.Decode(request.ToArray());
        if (!call.Waits)
            _stream.Publisher.Take("agent", call, isConfirmed: true, Send);
        return new(answered.Task);

        void Send(byte[] answer)
        {
            if (_holds)
                _held = () => answered.SetResult(answer);
            else
                answered.SetResult(answer);
        }
    }

    private View Follow(string key) => _views.Find("", ViewTopic.Named(ViewKind.Key, key), willRepeat: true, waits: false)!;
}
