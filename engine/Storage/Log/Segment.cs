using System.Buffers.Binary;
using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Praetor.Storage.Log;

/// <summary>
/// One file of the log: a header, batches one after the other, then zeros up to its pre-allocated size.
/// <code>
///   0  u64  magic "PRAETWAL"      8  u32  format version (1)
///  12  u32  CRC-32C of bytes 0..12 and 16..24      16  u64  index of the first entry
/// </code>
/// </summary>
internal sealed class Segment : IDisposable
{
    public const int HeaderBytes = 24;
    private const ulong Magic = 0x4c41575445415250;
    private const uint FormatVersion = 1;

    /// <summary>Distance between two index marks. Finding an index scans at most this many bytes.</summary>
    private const int MarkEveryBytes = 64 * 1024;

    /// <summary>
    /// Number of zeros written ahead. Writing them takes a tenth of a millisecond and lasts for some hundred batches of a busy server.
    /// </summary>
    private static readonly byte[] s_zeros = new byte[256 * 1024];

    /// <summary>
    /// Larger batches need no zeros ahead. They pay for the journal once for many blocks, and zeros would double the written bytes.
    /// </summary>
    private const int SmallBatchBytes = 16 * 1024;

    private readonly List<(long Index, long Offset)> _marks = [];
    private long _writtenBytes;
    private long _lastBatchAt;

    private Segment(string path, SafeFileHandle file, long firstIndex, long sizeBytes)
    {
        Path = path;
        File = file;
        FirstIndex = firstIndex;
        LastIndex = firstIndex - 1;
        SizeBytes = sizeBytes;
        UsedBytes = HeaderBytes;
    }

    public string Path { get; }

    public SafeFileHandle File { get; }

    /// <summary>Index of the first entry, even before it is written.</summary>
    public long FirstIndex { get; }

    /// <summary>Index of the last entry; FirstIndex - 1 if there is none.</summary>
    public long LastIndex { get; private set; }

    /// <summary>Allocated size.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Size of the header and all intact batches.</summary>
    public long UsedBytes { get; private set; }

    public static string NameOf(long firstIndex) => firstIndex.ToString("d20", CultureInfo.InvariantCulture) + ".log";

    /// <summary>
    /// Creates a segment under a temporary name and renames it when it is durable, so that an incomplete one is never used.
    /// </summary>
    public static Segment Create(string directory, long firstIndex, long sizeBytes, ReadOnlySpan<byte> frame, long lastIndex)
    {
        string path = System.IO.Path.Combine(directory, NameOf(firstIndex));
        string temporary = path + ".new";
        System.IO.File.Delete(temporary);
        sizeBytes = Math.Max(sizeBytes, HeaderBytes + frame.Length);
        using (SafeFileHandle file = System.IO.File.OpenHandle(temporary, FileMode.CreateNew, FileAccess.Write, FileShare.None,
            FileOptions.None, preallocationSize: sizeBytes))
        {
            DurableFile.MakePrivate(file);
            // Blocks and length are fixed from now on. ZeroAhead explains the remaining metadata.
            RandomAccess.SetLength(file, sizeBytes);
            Span<byte> header = stackalloc byte[HeaderBytes];
            WriteHeader(header, firstIndex);
            RandomAccess.Write(file, header, 0);
            RandomAccess.Write(file, frame, HeaderBytes);
            // The allocation must be durable, because later batches only sync data.
            DurableFile.Sync(file, temporary);
        }

        DurableFile.Rename(temporary, path);
        // The file is opened again, because errors name the path of their handle.
        var segment = new Segment(path, OpenFile(path), firstIndex, sizeBytes);
        if (!frame.IsEmpty)
            segment.Appended(firstIndex, lastIndex, frame.Length);
        return segment;
    }

    /// <summary>Opens a segment and checks its header. <see cref="SegmentScan"/> finds its batches.</summary>
    public static Segment Open(string path)
    {
        SafeFileHandle file = OpenFile(path);
        try
        {
            Span<byte> header = stackalloc byte[HeaderBytes];
            int read = RandomAccess.Read(file, header, 0);
            if (read != HeaderBytes || BinaryPrimitives.ReadUInt64LittleEndian(header) != Magic
                || BinaryPrimitives.ReadUInt32LittleEndian(header[12..]) != HeaderCrc(header))
                throw new InvalidDataException($"log segment {path} is damaged: its header is not one");
            if (BinaryPrimitives.ReadUInt32LittleEndian(header[8..]) != FormatVersion)
                throw new InvalidDataException($"log segment {path} has a format that this version does not know");
            return new Segment(path, file, BinaryPrimitives.ReadInt64LittleEndian(header[16..]), RandomAccess.GetLength(file));
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Records a batch that was written at <see cref="UsedBytes"/>.</summary>
    public void Appended(long firstIndex, long lastIndex, long frameBytes)
    {
        if (_marks.Count == 0 || UsedBytes - _marks[^1].Offset >= MarkEveryBytes)
            _marks.Add((firstIndex, UsedBytes));
        LastIndex = lastIndex;
        _lastBatchAt = UsedBytes;
        UsedBytes += frameBytes;
        SizeBytes = Math.Max(SizeBytes, UsedBytes);
    }

    /// <summary>
    /// Makes the last batch of an earlier process durable. If its sync failed or never ran, it may be only in the kernel's cache. After a
    /// failed sync the kernel takes those pages for written, so another sync alone would do nothing.
    /// </summary>
    public void RewriteLastBatch()
    {
        if (LastIndex < FirstIndex)
            return;
        using var window = new FrameWindow(File);
        RandomAccess.Write(File, window.At(_lastBatchAt, (int)(UsedBytes - _lastBatchAt)).Span, _lastBatchAt);
        DurableFile.Sync(File, Path);
    }

    /// <summary>
    /// Writes zeros ahead of the batches. A file system records which blocks were never written, and a sync must wait for its journal when
    /// this changes. With zeros ahead, only one sync in many changes it. The others write data only and take two thirds of the time.
    /// </summary>
    /// <param name="frameBytes">Size of the next batch, which will be written at <see cref="UsedBytes"/>.</param>
    public void ZeroAhead(int frameBytes)
    {
        long end = UsedBytes + frameBytes;
        if (frameBytes > SmallBatchBytes || end <= _writtenBytes || end >= SizeBytes)
            return;
        int ahead = (int)Math.Min(s_zeros.Length, SizeBytes - end);
        RandomAccess.Write(File, s_zeros.AsSpan(0, ahead), end);
        _writtenBytes = end + ahead;
    }

    /// <summary>Removes everything from an offset on, where the batch with <paramref name="index"/> begins.</summary>
    public void CutAt(long offset, long index)
    {
        _marks.RemoveAll(mark => mark.Offset >= offset);
        UsedBytes = offset;
        LastIndex = index - 1;
        Zero(offset);
    }

    /// <summary>Returns an offset from which to search for an index.</summary>
    public long OffsetBefore(long index)
    {
        int low = 0, high = _marks.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (_marks[middle].Index <= index)
                low = middle + 1;
            else
                high = middle;
        }

        return low == 0 ? HeaderBytes : _marks[low - 1].Offset;
    }

    public void Delete()
    {
        // If the file cannot be deleted, the segment stays usable.
        System.IO.File.Delete(Path);
        Dispose();
    }

    public void Dispose() => File.Dispose();

    /// <summary>Overwrites the rest with zeros, so that no old batch can follow the end.</summary>
    private void Zero(long from)
    {
        long end = RandomAccess.GetLength(File);
        for (long at = from; at < end; at += s_zeros.Length)
            RandomAccess.Write(File, s_zeros.AsSpan(0, (int)Math.Min(s_zeros.Length, end - at)), at);
        DurableFile.Sync(File, Path, isDataOnly: true);
        _writtenBytes = end;
    }

    private static SafeFileHandle OpenFile(string path) =>
        System.IO.File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete);

    private static void WriteHeader(Span<byte> header, long firstIndex)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(header, Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], FormatVersion);
        BinaryPrimitives.WriteInt64LittleEndian(header[16..], firstIndex);
        BinaryPrimitives.WriteUInt32LittleEndian(header[12..], HeaderCrc(header));
    }

    private static uint HeaderCrc(ReadOnlySpan<byte> header)
    {
        Span<byte> covered = stackalloc byte[20];
        header[..12].CopyTo(covered);
        header[16..24].CopyTo(covered[12..]);
        return Crc32C.Of(covered);
    }
}
