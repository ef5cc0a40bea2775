using System.Globalization;

namespace Praetor.Transport.Http1;

/// <summary>
/// The head of a request or response, in any version of HTTP. Framing is kept apart from <see cref="Headers"/>, and a proxy writes it anew.
/// The next hop therefore cannot disagree about where a message ends.
/// </summary>
public abstract class MessageHead
{
    private string? _connection;
    private string? _length;
    private bool _hasEncoding;

    /// <summary>The end-to-end headers: neither the host, nor the framing, nor those that describe the connection.</summary>
    public HeaderList Headers { get; } = new();

    /// <summary>Null if none was sent, and for a body in chunks.</summary>
    public long? ContentLength { get; set; }

    public bool IsChunked { get; private set; }

    /// <summary>True if the connection ends after this exchange.</summary>
    public bool Closes { get; set; }

    /// <summary>The protocol to change to. Optional.</summary>
    public string? Upgrade { get; set; }

    public string? Host { get; set; }

    private protected bool HasContinue { get; private set; }

    public void Clear()
    {
        Headers.Clear();
        (ContentLength, IsChunked, Closes, Upgrade, Host) = (null, false, false, null, null);
        (_connection, _length, _hasEncoding, HasContinue) = (null, null, false, false);
    }

    /// <summary>Takes a header that another parser has read, by the strict policy.</summary>
    /// <exception cref="BadMessageException">It is malformed or ambiguous.</exception>
    public void Receive(Header header)
    {
        if (!HttpSyntax.IsToken(header.Name) || !HttpSyntax.IsValue(header.Value))
            throw new BadMessageException("malformed header");
        Take(header, HttpSyntax.KindOf(header), isLenient: false);
    }

    /// <summary>Follows the last <see cref="Receive"/>.</summary>
    /// <exception cref="BadMessageException">The framing is ambiguous.</exception>
    public void Complete() => Complete(isLenient: false, isHttp10: false);

    /// <summary>Takes a header whose characters were checked.</summary>
    internal void Take(Header header, HeaderKind kind, bool isLenient)
    {
        switch (kind)
        {
            case HeaderKind.EndToEnd:
                Headers.Add(header.Name, header.Value);
                break;
            case HeaderKind.ExpectContinue:
                Headers.Add(header.Name, header.Value);
                HasContinue = true;
                break;
            case HeaderKind.Host:
                Host = Host is null ? header.Value : throw new BadMessageException("too many Host headers");
                break;
            case HeaderKind.Length:
                TakeLength(header.Value, isLenient);
                break;
            case HeaderKind.Encoding:
                TakeEncoding(header.Value, isLenient);
                break;
            case HeaderKind.Connection:
                TakeOptions(header.Value, isLenient);
                break;
            case HeaderKind.Upgrade:
                Upgrade = header.Value;
                break;
        }
    }

    internal void Complete(bool isLenient, bool isHttp10)
    {
        if (_hasEncoding && !IsChunked)
            throw UnsupportedEncoding();
        if (IsChunked && ContentLength is not null && !isLenient)
            throw new BadMessageException("both a content length and chunks");
        // RFC 9112 6.1: an earlier hop may have read the length, so what follows this message is not trusted.
        if (IsChunked && (ContentLength is not null || isHttp10))
            (ContentLength, Closes) = (null, true);
        bool upgrades = false, keepsAlive = false;
        if (_connection is not null)
            ReadOptions(isLenient, out upgrades, out keepsAlive);
        Closes |= isHttp10 && !(keepsAlive && isLenient);
        // Some clients offer h2c with every request, and go on without it.
        if (!upgrades || Upgrade == "h2c")
            Upgrade = null;
    }

    private static BadMessageException UnsupportedEncoding() => new("unsupported transfer encoding", 501);

    /// <summary>A proxy removes the headers that the options name now, before intentions see the headers and it adds its own.</summary>
    private void ReadOptions(bool isLenient, out bool upgrades, out bool keepsAlive)
    {
        (upgrades, keepsAlive) = (false, false);
        foreach (Range each in _connection.AsSpan().Split(','))
        {
            ReadOnlySpan<char> option = _connection.AsSpan()[each].Trim();
            Closes |= option.Equals("close", StringComparison.OrdinalIgnoreCase);
            upgrades |= option.Equals("upgrade", StringComparison.OrdinalIgnoreCase);
            keepsAlive |= option.Equals("keep-alive", StringComparison.OrdinalIgnoreCase);
            if (!isLenient && !option.IsEmpty)
                Headers.Remove(option);
        }
    }

    private void TakeOptions(string options, bool isLenient)
    {
        // Joining thousands of long headers would take quadratic time. Of what came before, only three words matter to a lenient reader.
        if (isLenient && _connection is not null)
        {
            ReadOptions(isLenient, out bool upgrades, out bool keepsAlive);
            _connection = (upgrades ? "upgrade," : "") + (keepsAlive ? "keep-alive" : "");
        }

        _connection = _connection is null ? options : $"{_connection},{options}";
    }

    private void TakeLength(string text, bool isLenient)
    {
        // RFC 9110 8.6: a length that is repeated, in lines or in a list, is unambiguous. A strict reader takes that from a service.
        if (this is ResponseHead && text.Contains(',', StringComparison.Ordinal))
        {
            foreach (string each in text.Split(',', StringSplitOptions.TrimEntries))
                TakeLength(each, isLenient);
            return;
        }

        if ((isLenient && text.Length == 0) || (text == _length && (isLenient || this is ResponseHead)))
            return;
        NumberStyles style = isLenient ? NumberStyles.Integer : NumberStyles.None;
        if (_length is not null || !long.TryParse(text, style, CultureInfo.InvariantCulture, out long length) || length < 0)
            throw new BadMessageException("bad content length");
        // An earlier hop may have read a length with a sign or padding otherwise.
        Closes |= !char.IsAsciiDigit(text[0]) || !char.IsAsciiDigit(text[^1]);
        (ContentLength, _length) = (length, text);
    }

    /// <summary>A lenient reader takes any list of encodings that ends in chunks.</summary>
    private void TakeEncoding(ReadOnlySpan<char> text, bool isLenient)
    {
        if (isLenient)
        {
            text = text.TrimEnd(", \t");
            text = text[(text.LastIndexOf(',') + 1)..].TrimStart(" \t");
        }

        bool isChunked = text.Equals("chunked", StringComparison.OrdinalIgnoreCase);
        if (!isLenient && (_hasEncoding || !isChunked))
            throw UnsupportedEncoding();
        (IsChunked, _hasEncoding) = (text.IsEmpty ? IsChunked : isChunked, true);
    }
}

/// <summary>The head of a response.</summary>
public sealed class ResponseHead : MessageHead
{
    public int Status { get; set; }

    /// <summary>False if no body follows, whatever the headers say.</summary>
    public bool HasBodyFor(RequestHead request) => Status is >= 200 and not (204 or 304) && request.Method != "HEAD";
}
