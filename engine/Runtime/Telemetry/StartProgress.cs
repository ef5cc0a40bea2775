using Microsoft.Extensions.Logging;
using Praetor.Core;

namespace Praetor.Runtime.Telemetry;

/// <summary>
/// Tells how far a long start of a server has come. It has no timer: the steps report as they advance, so a start that hangs says
/// nothing, and its supervisor can end it. One thread at a time.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="log">Takes a line every few seconds.</param>
/// <param name="advanced">Called with each of these lines.</param>
public sealed partial class StartProgress(TimeProvider time, ILogger log, Action advanced)
{
    /// <summary>Time before the first line, and between two.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    private readonly long _begun = time.GetTimestamp();
    private long _toldAt = time.GetTimestamp();
    private bool _isLong;
    private long _replayFrom;
    private long _replayed;
    private long _replayThrough;

    /// <summary>Called once, when the server has applied all that it had stored. Optional.</summary>
    public Action? Loaded { get; init; }

    private long Seconds => (long)time.GetElapsedTime(_begun).TotalSeconds;

    /// <summary>Notes how many of the log's segments are verified.</summary>
    public void VerifiedLog(long done, long total) => Report("verifying the log", done, total);

    /// <summary>Notes how many bytes of the snapshot's file are loaded.</summary>
    internal void LoadedSnapshot(long done, long total) => Report("loading the snapshot", done, total);

    /// <summary>Notes of how many entries the term and size are known.</summary>
    internal void ReadLog(long done, long total) => Report("reading the log", done, total);

    /// <summary>Returns a stream that notes what is written through it, for a recovery with peers.json.</summary>
    internal Stream WatchSnapshot(Stream output, long totalBytes) =>
        new WatchedStream(output, done => Report("writing a snapshot", done, totalBytes));

    /// <summary>Notes how many entries are applied.</summary>
    internal void Replayed(long done, long total) => Report("replaying the log", done, total);

    /// <summary>Announces the last step: the entries that the server applies once a leader has committed them.</summary>
    internal void ExpectReplay(long appliedIndex, long lastIndex) =>
        (_replayFrom, _replayed, _replayThrough) = (appliedIndex, appliedIndex, lastIndex);

    /// <summary>Called after each applied batch, for as long as the server runs.</summary>
    internal void OnApplied(long index)
    {
        if (_replayed > _replayThrough || index <= _replayed)
            return;
        // The wait for a leader does not make a start long.
        if (_replayed == _replayFrom && !_isLong)
            _toldAt = time.GetTimestamp();
        _replayed = index < _replayThrough ? index : long.MaxValue;
        long seconds = Seconds;
        if (index < _replayThrough)
        {
            Replayed(index - _replayFrom, _replayThrough - _replayFrom);
            return;
        }

        if (_isLong)
            LogEnd(log, seconds);
        Loaded?.Invoke();
    }

    [LoggerMessage(LogLevel.Information, "the start goes on, {Step}: done={Percent}% elapsed={Seconds}s")]
    private static partial void LogStep(ILogger logger, string step, long percent, long seconds);

    [LoggerMessage(LogLevel.Information, "the stored state is loaded: elapsed={Seconds}s")]
    private static partial void LogEnd(ILogger logger, long seconds);

    private void Report(string step, long done, long total)
    {
        if (time.GetElapsedTime(_toldAt) < Period)
            return;
        (_toldAt, _isLong) = (time.GetTimestamp(), true);
        long percent = 100 * done / Math.Max(total, 1), seconds = Seconds;
        LogStep(log, step, percent, seconds);
        advanced();
    }

    private sealed class WatchedStream(Stream inner, Action<long> written) : SequentialStream
    {
        private long _bytes;

        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            inner.Write(buffer);
            written(_bytes += buffer.Length);
        }

        public override void Flush() => inner.Flush();
    }
}
