using System.Collections.Concurrent;
using Praetor.Core.Ports;

namespace Praetor.Storage.Heap;

/// <summary>
/// The in-memory record heap for <c>-dev</c>, tests and the simulator. Version ids only grow, so records are stored in pages of consecutive
/// ids. A read is two array accesses without a lock. A page is dropped when all its records are freed.
/// </summary>
public sealed class MemoryRecordHeap : IRecordHeap
{
    private const int PageBits = 10;
    private const int PageSize = 1 << PageBits;

    private sealed class Page
    {
        public readonly byte[]?[] Records = new byte[]?[PageSize];
        public int Live;
    }

    private readonly ConcurrentDictionary<long, byte[][]> _appended = new();
    // Replaced as a whole when it grows, so that readers always see a consistent array.
    private Page?[] _pages = new Page?[16];
    private long _count;
    private long _liveBytes;

    /// <inheritdoc/>
    public long Count => Volatile.Read(ref _count);

    /// <inheritdoc/>
    public long LiveBytes => Volatile.Read(ref _liveBytes);

    /// <inheritdoc/>
    public void Put(long version, ReadOnlySpan<byte> record)
    {
        int at = checked((int)(version >> PageBits));
        if (at >= _pages.Length)
        {
            var larger = new Page?[Math.Max(_pages.Length * 2, at + 1)];
            _pages.CopyTo(larger, 0);
            Volatile.Write(ref _pages, larger);
        }

        Page page = _pages[at] ?? new Page();
        Volatile.Write(ref page.Records[version & (PageSize - 1)], record.ToArray());
        page.Live++;
        Volatile.Write(ref _pages[at], page);
        Volatile.Write(ref _count, _count + 1);
        Volatile.Write(ref _liveBytes, _liveBytes + record.Length);
    }

    /// <inheritdoc/>
    public void Append(long version, ReadOnlySpan<byte> bytes)
    {
        if (!_appended.TryGetValue(version, out byte[][]? parts))
            Volatile.Write(ref _count, _count + 1);
        _appended[version] = [.. parts ?? [], bytes.ToArray()];
        Volatile.Write(ref _liveBytes, _liveBytes + bytes.Length);
    }

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> ReadPartAsync(long version, int number, CancellationToken cancellation) =>
        new(_appended.TryGetValue(version, out byte[][]? parts) ? parts.ElementAtOrDefault(number) : number == 0 ? Find(version) : null);

    /// <inheritdoc/>
    public void Free(long version)
    {
        if (_appended.TryRemove(version, out byte[][]? parts))
        {
            Volatile.Write(ref _count, _count - 1);
            Volatile.Write(ref _liveBytes, _liveBytes - LengthOf(parts));
        }

        if (Find(version) is not { } record)
            return;
        int at = (int)(version >> PageBits);
        Page page = _pages[at]!;
        Volatile.Write(ref page.Records[version & (PageSize - 1)], null);
        if (--page.Live == 0)
            Volatile.Write(ref _pages[at], null);
        Volatile.Write(ref _count, _count - 1);
        Volatile.Write(ref _liveBytes, _liveBytes - record.Length);
    }

    /// <inheritdoc/>
    public RecordRead TryRead<TReader>(long version, ref TReader reader) where TReader : struct, IRecordReader
    {
        if ((Find(version) ?? Join(version)) is not { } record)
            return RecordRead.Missing;
        reader.OnRecord(record);
        return RecordRead.Found;
    }

    /// <inheritdoc/>
    public ValueTask<byte[]?> ReadAsync(long version, CancellationToken cancellation) =>
        ValueTask.FromResult(Find(version)?.ToArray() ?? Join(version));

    /// <inheritdoc/>
    public int LengthOf(long version) => _appended.TryGetValue(version, out byte[][]? parts) ? LengthOf(parts) : Find(version)?.Length ?? 0;

    /// <inheritdoc/>
    public void Dispose() => _pages = [];

    private static int LengthOf(byte[][] parts) => parts.Sum(static part => part.Length);

    private byte[]? Join(long version)
    {
        if (!_appended.TryGetValue(version, out byte[][]? parts))
            return null;
        byte[] whole = new byte[LengthOf(parts)];
        for (int i = 0, at = 0; i < parts.Length; at += parts[i++].Length)
            parts[i].CopyTo(whole, at);
        return whole;
    }

    private byte[]? Find(long version)
    {
        Page?[] pages = Volatile.Read(ref _pages);
        long at = version >> PageBits;
        if ((ulong)at >= (ulong)pages.Length || Volatile.Read(ref pages[at]) is not { } page)
            return null;
        return Volatile.Read(ref page.Records[version & (PageSize - 1)]);
    }
}
