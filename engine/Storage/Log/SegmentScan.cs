using System.Buffers;

namespace Praetor.Storage.Log;

/// <summary>
/// Finds the batches of a segment. An invalid end is an incomplete write if no intact batch follows, and damage otherwise. Damage must
/// never be treated as the end of the log.
/// </summary>
internal static class SegmentScan
{
    private const int WindowBytes = 1024 * 1024;
    private const int SectorBytes = 512;

    /// <summary>Result of a scan.</summary>
    /// <param name="TornAt">Offset of an incomplete batch, or -1.</param>
    /// <param name="IsDamage">True if no crash explains that batch. It may then have been acknowledged.</param>
    public readonly record struct Result(long TornAt, bool IsDamage = false);

    /// <summary>Records every intact batch of the segment.</summary>
    /// <param name="segment">An opened segment.</param>
    /// <param name="isLast">True for the last segment. Only that one may end with an incomplete batch.</param>
    /// <param name="supersededFrom">First index of the next segment. Batches from there on were truncated and are ignored.</param>
    public static Result Run(Segment segment, bool isLast, long supersededFrom)
    {
        using var window = new FrameWindow(segment.File);
        while (true)
        {
            long at = segment.UsedBytes;
            if (window.At(at, BatchFrame.HeaderBytes).Span.IndexOfAnyExcept((byte)0) < 0 && IsZeroFrom(segment, at))
                return new Result(-1);
            // The rest was truncated. It may be cleared in part.
            if (segment.LastIndex + 1 == supersededFrom)
                return new Result(at);
            if (!TryIntactFrameAt(window, at, out BatchFrame.Header header))
                return Torn(segment, window, at, isLast);
            if (header.FirstIndex != segment.LastIndex + 1)
                throw Damage(segment, at);
            if (header.LastIndex >= supersededFrom)
                throw Damage(segment, at);
            segment.Appended(header.FirstIndex, header.LastIndex, header.FrameBytes);
        }
    }

    private static bool TryIntactFrameAt(FrameWindow window, long at, out BatchFrame.Header header) =>
        window.TryFrameAt(at, out header, out ReadOnlyMemory<byte> frame) && BatchFrame.IsIntact(frame.Span);

    private static Result Torn(Segment segment, FrameWindow window, long at, bool isLast)
    {
        if (!isLast || HasIntactFrameAfter(segment, at))
            throw Damage(segment, at);
        return new Result(at, IsDamage: !IsIncomplete(segment, window, at));
    }

    /// <summary>A crash leaves whole sectors of a batch unwritten, and these are zeros. It changes no bytes within a sector.</summary>
    private static bool IsIncomplete(Segment segment, FrameWindow window, long at)
    {
        bool hasHeader = BatchFrame.TryReadHeader(window.At(at, BatchFrame.HeaderBytes).Span, out BatchFrame.Header header);
        long end = at + (hasHeader ? header.FrameBytes : BatchFrame.HeaderBytes);
        if (end > segment.SizeBytes)
            return false;
        for (long from = at; from < end; from += SectorBytes - (from % SectorBytes))
        {
            int count = (int)Math.Min(SectorBytes - (from % SectorBytes), end - from);
            // A damaged length points into the zeros behind the batch. The checksum then fits a shorter one.
            if (!window.At(from, count).Span.ContainsAnyExcept((byte)0))
                return !hasHeader || !BatchFrame.HasOnlyWrongLength(window.At(at, header.FrameBytes).Span, header);
        }

        return false;
    }

    private static bool IsZeroFrom(Segment segment, long from)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(WindowBytes);
        try
        {
            for (long at = from; ;)
            {
                int have = RandomAccess.Read(segment.File, buffer.AsSpan(0, WindowBytes), at);
                if (have == 0)
                    return true;
                if (buffer.AsSpan(0, have).IndexOfAnyExcept((byte)0) >= 0)
                    return false;
                at += have;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static bool HasIntactFrameAfter(Segment segment, long from)
    {
        ReadOnlySpan<byte> magic = "PBAT"u8;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(WindowBytes);
        using var window = new FrameWindow(segment.File);
        try
        {
            for (long at = from + 1; ;)
            {
                int have = RandomAccess.Read(segment.File, buffer.AsSpan(0, WindowBytes), at);
                int found = buffer.AsSpan(0, have).IndexOf(magic);
                if (found < 0)
                {
                    if (have < WindowBytes)
                        return false;
                    at += have - (magic.Length - 1);
                    continue;
                }

                at += found;
                if (TryIntactFrameAt(window, at, out BatchFrame.Header header) && header.FirstIndex > segment.LastIndex)
                    return true;
                at++;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static InvalidDataException Damage(Segment segment, long at) =>
        new($"log segment {segment.Path} is damaged at byte {at}: a batch does not match its checksum, and it is not the end of the log");
}
