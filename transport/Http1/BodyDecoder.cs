namespace Praetor.Transport.Http1;

/// <summary>Finds the data of one body: by length, in chunks or to the end of the connection. The default is no body.</summary>
public struct BodyDecoder
{
    /// <summary>More could overflow. The lenient policy does not count leading zeros.</summary>
    private const int MaxSizeDigits = 15;

    private Http1Policy _policy;
    private ResponseHead? _trailers;

    /// <summary>What is left of the data, or of the bytes that trailers may take. While a size is read, its value so far.</summary>
    private long _left;
    private int _lineBytes;
    private Part _part;
    private bool _allowsPadding;

    /// <summary>What the next byte belongs to.</summary>
    private enum Part : byte
    {
        End,
        Counted,
        UntilClose,
        ChunkData,
        DataReturn,
        DataFeed,
        Size,
        Padding,
        Extension,
        SizeFeed,
        Trailer,
        TrailerName,
        TrailerValue,
        TrailerFeed,
        LastFeed,
    }

    public readonly bool IsComplete => _part == Part.End;

    /// <summary>True for a response without framing. Its body is whole when the connection ends; any other has broken off then.</summary>
    public readonly bool EndsWithConnection => _part == Part.UntilClose;

    /// <summary>Known at the end. Null if there are none; the lenient policy drops them.</summary>
    public readonly HeaderList? Trailers => _trailers?.Headers;

    /// <summary>Begins the body that follows a head. For a response, ask <see cref="ResponseHead.HasBodyFor"/> first.</summary>
    public static BodyDecoder For(MessageHead head, Http1Policy policy) => head switch
    {
        { IsChunked: true } => new() { _part = Part.Size, _policy = policy, _allowsPadding = policy.IsLenient || head is ResponseHead },
        { ContentLength: > 0 and long length } => new() { _part = Part.Counted, _left = length },
        ResponseHead { ContentLength: null } => new() { _part = Part.UntilClose, _left = long.MaxValue },
        _ => default,
    };

    /// <summary>Reads framing up to the next run of data, and that run.</summary>
    /// <param name="bytes">All that has arrived and was not consumed.</param>
    /// <param name="data">Where the data lie in <paramref name="bytes"/>. Empty if the body has ended, or more must arrive.</param>
    /// <returns>The bytes consumed. Framing may be cut anywhere; only a strict reader waits for the whole line of a trailer.</returns>
    /// <exception cref="BadMessageException">The chunks are malformed.</exception>
    public int Decode(ReadOnlySpan<byte> bytes, out Range data)
    {
        data = default;
        int at = 0;
        while (_part > Part.ChunkData && at < bytes.Length)
        {
            if (_part != Part.Trailer || _policy.IsLenient)
                Pass(bytes[at++]);
            else if (ReadTrailer(bytes[at..]) is > 0 and int line)
                at += line;
            else
                return at;
        }

        if (IsComplete || at == bytes.Length)
            return at;
        int length = (int)Math.Min(_left, bytes.Length - at);
        if ((_left -= length) == 0)
            _part = _part == Part.ChunkData ? Part.DataReturn : Part.End;
        data = at..(at + length);
        return at + length;
    }

    private static BadMessageException Malformed() => new("malformed chunked encoding");

    /// <summary>Takes one byte of framing. Extensions are dropped. Only a line of the trailers may end without a carriage return.</summary>
    private void Pass(byte next)
    {
        if (++_lineBytes > _policy.MaxChunkLineBytes || (_part >= Part.Trailer && --_left < 0))
            throw Malformed();
        char sign = (char)next;
        if (_part == Part.Size && char.IsAsciiHexDigit(sign)
            && (_policy.IsLenient ? _left >> (4 * (MaxSizeDigits - 1)) == 0 : _lineBytes <= MaxSizeDigits))
        {
            _left = (_left << 4) + (next & 0xF) + (sign > '9' ? 9 : 0);
            return;
        }

        _part = (_part, sign) switch
        {
            (Part.DataReturn, '\r') => Part.DataFeed,
            (Part.DataFeed, '\n') => Part.Size,
            (Part.Size, _) when _lineBytes == 1 => throw Malformed(),
            (Part.Size or Part.Padding, ' ' or '\t') when _allowsPadding => Part.Padding,
            (Part.Size or Part.Padding or Part.Extension, '\r') => Part.SizeFeed,
            (Part.Size or Part.Padding, ';') or (Part.Extension, not '\n') => Part.Extension,
            (Part.SizeFeed, '\n') => _left > 0 ? Part.ChunkData : BeginTrailers(),
            (Part.Trailer, '\r') => Part.LastFeed,
            (Part.Trailer or Part.LastFeed, '\n') => Part.End,
            (Part.Trailer or Part.TrailerName, _) when HttpSyntax.LenientNameBytes.Contains(next) => Part.TrailerName,
            (Part.TrailerValue, '\r') => Part.TrailerFeed,
            (Part.TrailerValue or Part.TrailerFeed, '\n') => Part.Trailer,
            (Part.TrailerName, ':') or (Part.TrailerValue, not '\0') => Part.TrailerValue,
            _ => throw Malformed(),
        };
        if (sign == '\n')
            _lineBytes = 0;
    }

    private Part BeginTrailers()
    {
        _left = _policy.MaxHeadBytes + (long)"\r\n".Length;
        return Part.Trailer;
    }

    /// <summary>Keeps one trailer, by the strict policy. Returns the length of its line; 0 if that is not complete.</summary>
    private int ReadTrailer(ReadOnlySpan<byte> bytes)
    {
        int end = bytes[..Math.Min(bytes.Length, _policy.MaxChunkLineBytes)].IndexOf((byte)'\n');
        if (end < 0 && bytes.Length < _policy.MaxChunkLineBytes)
            return 0;
        if (end < 1 || bytes[end - 1] != '\r' || (_left -= end + 1) < 0)
            throw Malformed();
        if (end == 1)
        {
            _part = Part.End;
            return end + 1;
        }

        if ((_trailers ??= new()).Headers.All.Length == _policy.MaxHeaders)
            throw Malformed();
        Header trailer = HeadParser.HeaderOf(bytes[..(end - 1)], isLenient: false);
        _trailers.Take(trailer, HttpSyntax.KindOf(trailer), isLenient: false);
        return end + 1;
    }
}
