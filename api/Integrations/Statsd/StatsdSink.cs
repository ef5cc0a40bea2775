using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Integrations.Statsd;

/// <summary>
/// Sends measurements to a statsd daemon (config 5.11). They are combined by series between two sends, so no count is lost under load and
/// no caller waits for the daemon. Thread-safe.
/// </summary>
public sealed class StatsdSink : IAsyncDisposable
{
    /// <summary>Series that wait at most, each with up to 1 KB.</summary>
    internal const int MaxSeries = 8192;

    /// <summary>A datagram stays within what any network passes in one piece.</summary>
    private const int MaxPacketBytes = 1400;

    private static readonly TimeSpan s_gathering = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromSeconds(5);

    /// <summary>A dead daemon delays the end of the agent by this time at most.</summary>
    private static readonly TimeSpan s_drainLimit = TimeSpan.FromSeconds(1);

    /// <summary>The first datagram of a new socket seems to arrive, so a success proves nothing.</summary>
    private readonly DutyState _delivery = DutyState.Lapsing("statsd");

    private readonly Duties _duties;
    private readonly StatsdOptions _sink;
    private readonly MetricStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _gate = new();
    private readonly Channel<bool> _hasPending = Channel.CreateBounded<bool>(1);
    private readonly LogPace _overflows = new(1, pauseMs: 60_000);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _sending;
    private Dictionary<MetricSeries, PendingSeries> _pending = [];
    private Socket? _socket;
    private long _dropped;

    private StatsdSink(StatsdOptions sink, MetricStore store, TimeProvider time, ILogger log)
    {
        _duties = new Duties(time);
        _sink = sink;
        _store = store;
        _time = time;
        _log = log;
        store.Measured += Add;
        _sending = _duties.Loop("statsd", _ => SendAllAsync());
    }

    /// <summary>Number of measurements since the start that could not be sent.</summary>
    public long Dropped => Volatile.Read(ref _dropped);

    /// <summary>Begins to send what the store measures; connects in the background and again whenever the daemon was lost.</summary>
    public static StatsdSink Start(StatsdOptions sink, MetricStore store, TimeProvider time, ILogger log) => new(sink, store, time, log);

    /// <summary>Tries whether the daemon's address can be used at all.</summary>
    /// <returns>Null, or why not.</returns>
    public static async Task<string?> TryAsync(StatsdOptions sink, CancellationToken cancellation)
    {
        try
        {
            using Socket socket = await StatsdConnection.OpenAsync(sink, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (Exception refused) when (IsFailure(refused))
        {
            return refused.Message;
        }
    }

    /// <summary>Returns what is wrong with the syntax of the address, or null.</summary>
    public static string? Refusal(StatsdOptions sink)
    {
        try
        {
            StatsdConnection.Check(sink);
            return null;
        }
        catch (Exception malformed) when (IsFailure(malformed))
        {
            return malformed.Message;
        }
    }

    /// <summary>Sends what is pending and stops.</summary>
    public async ValueTask DisposeAsync()
    {
        _store.Measured -= Add;
        _hasPending.Writer.TryComplete();
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _sending.WithinAsync(s_drainLimit, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _duties.DisposeAsync().ConfigureAwait(false);
        _socket?.Dispose();
        _stopping.Dispose();
    }

    private static bool IsFailure(Exception cause) => cause is SocketException or FormatException or ArgumentException;

    private void Add(MetricSeries series, double value)
    {
        if (!double.IsFinite(value))
            return;
        lock (_gate)
        {
            if (!_pending.TryGetValue(series, out PendingSeries? pending))
            {
                if (_pending.Count == MaxSeries)
                {
                    Interlocked.Increment(ref _dropped);
                    return;
                }

                if (_pending.Count == 0)
                    _hasPending.Writer.TryWrite(true);
                _pending[series] = pending = new PendingSeries(series.Kind);
            }

            pending.Add(value);
        }
    }

    private async Task SendAllAsync()
    {
        try
        {
            await foreach (bool _ in _hasPending.Reader.ReadAllAsync(_duties.Stopping).ConfigureAwait(false))
            {
                await PauseAsync(s_gathering).ConfigureAwait(false);
                if (!await TrySendAsync(TakePending()).ConfigureAwait(false))
                    await PauseAsync(s_pauseAfterFailure).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The agent stops.
        }
    }

    private async Task PauseAsync(TimeSpan pause) =>
        await _time.Delay(pause, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Dictionary<MetricSeries, PendingSeries> TakePending()
    {
        Dictionary<MetricSeries, PendingSeries> taken;
        lock (_gate)
            (taken, _pending) = (_pending, []);
        if (taken.Count == MaxSeries && _overflows.MayWrite(0, (long)_time.GetElapsedTime(0).TotalMilliseconds, out _))
            StatsdLog.Lost(_log, _sink.Address, Dropped, "too many series at once");
        return taken;
    }

    private async Task<bool> TrySendAsync(Dictionary<MetricSeries, PendingSeries> batch)
    {
        long unsent = 0, inPacket = 0;
        foreach (PendingSeries pending in batch.Values)
            unsent += pending.Count;
        var lines = new StringBuilder();
        try
        {
            foreach ((MetricSeries series, PendingSeries pending) in batch)
            {
                for (int line = 0; line < pending.Lines; line++)
                {
                    int end = lines.Length;
                    StatsdLine.Append(lines, _store.Options, _sink, series, pending.ValueOf(line), pending.WeightOf(line));
                    if (end > 0 && lines.Length > MaxPacketBytes)
                    {
                        await SendAsync(lines.ToString(0, end)).ConfigureAwait(false);
                        lines.Remove(0, end);
                        (unsent, inPacket) = (unsent - inPacket, 0);
                    }

                    inPacket += pending.WeightOf(line);
                }
            }

            await SendAsync(lines.ToString()).ConfigureAwait(false);
            return true;
        }
        catch (Exception lost) when (IsFailure(lost))
        {
            StatsdLog.Lost(_log, _sink.Address, Interlocked.Add(ref _dropped, unsent), lost.Message);
            _delivery.Set($"{_sink.Address}: {lost.Message}");
            _socket?.Dispose();
            _socket = null;
            return false;
        }
    }

    private async Task SendAsync(string lines)
    {
        _socket ??= await StatsdConnection.OpenAsync(_sink, _duties.Stopping).ConfigureAwait(false);
        ReadOnlyMemory<byte> bytes = Encoding.UTF8.GetBytes(lines);
        while (!bytes.IsEmpty)
            bytes = bytes[await _socket.SendAsync(bytes, SocketFlags.None, _duties.Stopping).ConfigureAwait(false)..];
    }
}

/// <summary>Log lines of the sinks.</summary>
internal static partial class StatsdLog
{
    [LoggerMessage(119, LogLevel.Warning, "metrics do not reach their daemon: address={Address} dropped={Dropped} error={Error}")]
    public static partial void Lost(ILogger logger, string address, long dropped, string error);
}
