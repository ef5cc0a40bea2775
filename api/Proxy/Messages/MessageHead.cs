using System.Globalization;

namespace Praetor.Api.Proxy.Messages;

/// <summary>
/// The head of a request or response, in any version of HTTP. Framing is kept apart from <see cref="Headers"/> and written anew for the next hop. That hop therefore cannot
/// disagree with the proxy about where a message ends.
/// </summary>
internal abstract class MessageHead
{
    private string? _connection;

    /// <summary>The end-to-end headers.</summary>
    public HeaderList Headers { get; } = new();

    public long? ContentLength { get; set; }

    public bool IsChunked { get; private set; }

    /// <summary>True if the sender closes the connection after this exchange.</summary>
    public bool Closes { get; set; }

    /// <summary>The protocol to change to. Optional.</summary>
    public string? Upgrade { get; set; }

    public string? Host { get; set; }

    public void Clear()
    {
        Headers.Clear();
        (ContentLength, IsChunked, Closes, Upgrade, Host, _connection) = (null, false, false, null, null, null);
    }

    /// <summary>Takes a received header.</summary>
    /// <exception cref="BadMessageException">It is malformed or ambiguous.</exception>
    public void Receive(Header header)
    {
        if (!HttpSyntax.IsToken(header.Name) || !HttpSyntax.IsValue(header.Value))
            throw new BadMessageException("malformed header");
        if (!HttpSyntax.IsOfConnection(header))
            Headers.Add(header.Name, header.Value);
        else if (header.Is("host"))
            Host = Host is null ? header.Value : throw new BadMessageException("two hosts");
        else if (header.Is("content-length"))
            ContentLength = ContentLength is null && long.TryParse(header.Value, NumberStyles.None, CultureInfo.InvariantCulture, out long length) ? length : throw new BadMessageException("bad content length");
        else if (header.Is("transfer-encoding"))
            IsChunked = !IsChunked && header.Value.Equals("chunked", StringComparison.OrdinalIgnoreCase) ? true : throw new BadMessageException("unsupported transfer encoding", 501);
        else if (header.Is("connection"))
            _connection = _connection is null ? header.Value : $"{_connection},{header.Value}";
        else if (header.Is("upgrade"))
            Upgrade = header.Value;
    }

    /// <summary>Follows the last header. What <c>Connection</c> names is removed now, before intentions see the headers and the proxy adds its own.</summary>
    /// <exception cref="BadMessageException">The framing is ambiguous.</exception>
    public void Complete()
    {
        if (IsChunked && ContentLength is not null)
            throw new BadMessageException("both a content length and chunks");
        bool upgrades = false;
        foreach (Range each in _connection.AsSpan().Split(','))
        {
            ReadOnlySpan<char> option = _connection.AsSpan()[each].Trim();
            Closes |= option.Equals("close", StringComparison.OrdinalIgnoreCase);
            upgrades |= option.Equals("upgrade", StringComparison.OrdinalIgnoreCase);
            if (!option.IsEmpty)
                Headers.Remove(option);
        }

        // Some clients offer h2c with every request, and go on without it.
        if (!upgrades || Upgrade == "h2c")
            Upgrade = null;
    }
}

/// <summary>The head of a response.</summary>
internal sealed class ResponseHead : MessageHead
{
    public int Status { get; set; }

    /// <summary>False if no body follows, whatever the headers say.</summary>
    public bool HasBodyFor(RequestHead request) => Status is >= 200 and not (204 or 304) && request.Method != "HEAD";
}
