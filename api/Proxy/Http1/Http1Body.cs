using System.Globalization;
using System.Runtime.CompilerServices;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;

namespace Praetor.Api.Proxy.Http1;

/// <summary>Reads the bodies of one HTTP/1.1 connection: by length, in chunks, or to the end of the connection.</summary>
internal sealed class Http1Body(Link link) : IBody
{
    private const int MaxLineBytes = 8 * 1024;
    private const int MaxSizeDigits = 15;

    private Part _part;
    private long _left;
    private ResponseHead? _trailers;

    private enum Part
    {
        End,
        Counted,
        UntilClose,
        ChunkSize,
        ChunkData,
        ChunkEnd,
        Trailer,
    }

    public HeaderList? Trailers => _trailers?.Headers;

    public bool IsComplete => _part == Part.End;

    /// <summary>Begins the body after a head. Returns null if there is none.</summary>
    public Http1Body? Begin(MessageHead head)
    {
        _part = head.IsChunked ? Part.ChunkSize : head.ContentLength > 0 ? Part.Counted : head is ResponseHead { ContentLength: null } ? Part.UntilClose : Part.End;
        head.Closes |= _part == Part.UntilClose;
        (_left, _trailers) = (head.ContentLength ?? long.MaxValue, null);
        return IsComplete ? null : this;
    }

    public bool TryRead(out ReadOnlyMemory<byte> piece)
    {
        piece = default;
        while (_part is Part.ChunkSize or Part.ChunkEnd or Part.Trailer)
        {
            if (!TryReadLine())
                return false;
        }

        if (IsComplete)
        {
            link.ReleaseIfEmpty();
            return true;
        }

        piece = link.Unread[..(int)Math.Min(_left, link.Unread.Length)];
        link.Consume(piece.Length);
        if ((_left -= piece.Length) == 0)
            _part = _part == Part.ChunkData ? Part.ChunkEnd : Part.End;
        return !piece.IsEmpty;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        if (!await link.FillAsync(cancellation).ConfigureAwait(false))
            _part = _part == Part.UntilClose ? Part.End : throw new IOException("the connection ended within a body");
    }

    private bool TryReadLine()
    {
        ReadOnlySpan<byte> bytes = link.Unread.Span;
        int end = bytes.IndexOf((byte)'\n');
        if (end < 0 && bytes.Length <= MaxLineBytes)
            return false;
        if (end is < 1 or > MaxLineBytes || bytes.IndexOf((byte)'\r') != end - 1)
            throw new BadMessageException("malformed chunk");
        ReadOnlySpan<byte> line = bytes[..(end - 1)];
        if (_part == Part.ChunkSize)
            (_part, _left) = SizeOf(line) is > 0 and long size ? (Part.ChunkData, size) : (Part.Trailer, ProxyLimits.MaxHeadBytes);
        else if (line.IsEmpty)
            _part = _part == Part.Trailer ? Part.End : Part.ChunkSize;
        else if (_part == Part.Trailer && (_left -= end) > 0 && (_trailers ??= new()).Headers.All.Length < ProxyLimits.MaxHeaders)
            _trailers.Receive(HeadParser.HeaderOf(line));
        else
            throw new BadMessageException("malformed chunk");
        link.Consume(end + 1);
        return true;
    }

    /// <summary>Extensions after the size are dropped.</summary>
    private static long SizeOf(ReadOnlySpan<byte> line)
    {
        ReadOnlySpan<byte> digits = line.IndexOf((byte)';') is >= 0 and int end ? line[..end] : line;
        return digits.Length <= MaxSizeDigits && !digits.Contains((byte)0) && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long size)
            ? size
            : throw new BadMessageException("malformed chunk size");
    }
}
