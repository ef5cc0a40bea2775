using Praetor.Core.Ports;

namespace Praetor.Tests.Runtime;

/// <summary>A log on a disk that fails: at an append, or whenever old entries are dropped.</summary>
internal sealed class FailingLog(IRaftLog inner, int failAfter = int.MaxValue, bool compacts = true) : IRaftLog
{
    private int _appends;

    /// <summary>Called at each append, on the thread that syncs.</summary>
    public Action? OnAppend { get; init; }

    public long FirstIndex => inner.FirstIndex;

    public long LastIndex => inner.LastIndex;

    public HardState HardState => inner.HardState;

    public long SizeBytes => inner.SizeBytes;

    public void SaveHardState(HardState state) => inner.SaveHardState(state);

    public void Append(ReadOnlySpan<LogEntry> batch)
    {
        if (++_appends > failAfter)
            throw new IOException("disk gone");
        OnAppend?.Invoke();
        inner.Append(batch);
    }

    public void TruncateSuffix(long fromIndex) => inner.TruncateSuffix(fromIndex);

    public void CompactPrefix(long throughIndex)
    {
        if (!compacts)
            throw new IOException("Too many open files");
        inner.CompactPrefix(throughIndex);
    }

    public void Reset(long index) => inner.Reset(index);

    public IReadOnlyList<LogEntry> Read(long fromIndex, int maxBytes) => inner.Read(fromIndex, maxBytes);

    public void Walk(Action<LogEntry> visit) => inner.Walk(visit);

    public void Dispose() => inner.Dispose();
}
