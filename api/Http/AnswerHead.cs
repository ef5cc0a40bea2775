using System.Globalization;
using System.Runtime.CompilerServices;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http;

/// <summary>
/// Status and headers of an answer. Those that nearly all answers have are prepared bytes and numbers; they become a list only when they
/// are changed, or travel by another protocol than HTTP/1.1. Not thread-safe.
/// </summary>
internal sealed class AnswerHead
{
    private HeaderList? _others;
    private PreparedHeaders _prepared = PreparedHeaders.None;
    private ReadHeaders? _read;

    /// <summary>The list may have names of <see cref="ReadHeaders"/>.</summary>
    private bool _listsRead;

    public int Status { get; set; } = 200;

    /// <summary>Length of the body; null if it is not known.</summary>
    public long? ContentLength { get; set; }

    /// <summary>Begins another answer.</summary>
    public void Clear()
    {
        _others?.Clear();
        (Status, ContentLength, _prepared, _read, _listsRead) = (200, null, PreparedHeaders.None, null, false);
    }

    /// <summary>Lets go of a list that is empty.</summary>
    public void Trim() => _others = _others is { All.IsEmpty: false } ? _others : null;

    /// <summary>Sets the standard headers, in place of earlier ones. Call it before others are set.</summary>
    public void Set(PreparedHeaders prepared) => _prepared = prepared;

    /// <summary>Sets the headers of a read.</summary>
    public void Set(in ReadHeaders read) => _read = read;

    /// <summary>Sets a header to a value that is fit for the wire (<see cref="HeaderText"/>).</summary>
    public void Set(string name, string value)
    {
        string? prepared = _prepared.First(name);
        if (prepared != value)
            (prepared is null && !ReadHeaders.Has(name) ? _others ??= new() : ToList()).Set(name, value);
    }

    /// <summary>Takes headers of another message, in place of those with the same names. It leaves out those of its connection.</summary>
    public void Take(HeaderList passed)
    {
        HeaderList all = ToList();
        foreach (Header header in passed.All)
            all.Remove(header.Name);
        foreach (Header header in passed.All)
        {
            if (HttpSyntax.IsSettable(header.Name))
                all.Add(header.Name, HeaderText.Passed(header.Value));
        }
    }

    /// <summary>Returns the first value of a header; null if it is not set.</summary>
    public string? First(string name) => ReadHeaders.Has(name) ? ToList().First(name) : _others?.First(name) ?? _prepared.First(name);

    /// <summary>Returns all headers but the length. Changes of the list change the answer.</summary>
    public HeaderList ToList()
    {
        HeaderList all = _others ??= new();
        foreach (Header header in _prepared.All)
            all.Add(header.Name, header.Value);
        _read?.SetIn(all);
        (_prepared, _read, _listsRead) = (PreparedHeaders.None, null, true);
        return all;
    }

    /// <summary>Writes all headers but the length, as lines of HTTP/1.1.</summary>
    public void WriteTo(PooledBuffer output)
    {
        if (_listsRead || _prepared.HasReadNames)
            ToList();
        output.Append(_prepared.Lines);
        _read?.WriteTo(output);
        if (_others is not null)
            PreparedHeaders.WriteLines(_others.All, output);
    }
}

/// <summary>Headers that many answers have, also as the lines of HTTP/1.1. Immutable.</summary>
internal sealed class PreparedHeaders
{
    private readonly HeaderList _headers = new();
    private readonly byte[] _lines;

    /// <summary>Prepares headers. A later one replaces an earlier one of the same name. The framing is never among them.</summary>
    public PreparedHeaders(params IEnumerable<Header> headers)
    {
        foreach (Header header in headers)
        {
            if (HttpSyntax.IsToken(header.Name) && !header.Is("Content-Length") && !header.Is("Transfer-Encoding"))
                _headers.Set(header.Name, HeaderText.Passed(header.Value));
            HasReadNames |= ReadHeaders.Has(header.Name);
        }

        using var lines = new PooledBuffer();
        WriteLines(All, lines);
        _lines = lines.Span.ToArray();
    }

    public static PreparedHeaders None { get; } = new();

    public ReadOnlySpan<Header> All => _headers.All;

    public ReadOnlySpan<byte> Lines => _lines;

    /// <summary>True if an operator has configured a name of <see cref="ReadHeaders"/>.</summary>
    public bool HasReadNames { get; }

    public string? First(string name) => _headers.First(name);

    public static void WriteLines(ReadOnlySpan<Header> headers, PooledBuffer output)
    {
        foreach ((string name, string value) in headers)
        {
            if ((name, value) is (HeaderNames.ContentType, ContentTypes.Json))
                output.Append("Content-Type: application/json\r\n"u8);
            else
                output.Append(name).Append(": "u8).Append(value).Append("\r\n"u8);
        }
    }
}

/// <summary>The headers of a read (http-core 1.5).</summary>
/// <param name="Index">The index; 0 for an answer without index and back end.</param>
/// <param name="KnowsLeader">True if a leader is known.</param>
/// <param name="ContactMs">Time since the last message of the leader.</param>
/// <param name="Consistency">Name of the effective consistency. Optional.</param>
internal readonly record struct ReadHeaders(long Index, bool KnowsLeader, long ContactMs, string? Consistency)
{
    private static readonly Header[] s_names =
    [
        new(HeaderNames.Index, ""), new(HeaderNames.KnownLeader, ""), new(HeaderNames.LastContact, ""), new(HeaderNames.QueryBackend, ""),
        new(HeaderNames.EffectiveConsistency, ""),
    ];

    /// <summary>True for the name of one of them.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool Has(string name) => name is ['X' or 'x', ..] && IsListed(name);

    private static bool IsListed(string name)
    {
        foreach (Header header in s_names)
        {
            if (header.Is(name))
                return true;
        }

        return false;
    }

    public void SetIn(HeaderList headers)
    {
        if (Index > 0)
        {
            headers.Set(HeaderNames.Index, Index.ToString(CultureInfo.InvariantCulture));
            headers.Set(HeaderNames.QueryBackend, "blocking-query");
        }

        headers.Set(HeaderNames.KnownLeader, KnowsLeader ? "true" : "false");
        headers.Set(HeaderNames.LastContact, ContactMs.ToString(CultureInfo.InvariantCulture));
        if (Consistency is not null)
            headers.Set(HeaderNames.EffectiveConsistency, Consistency);
    }

    /// <summary>Writes the same as lines of HTTP/1.1.</summary>
    public void WriteTo(PooledBuffer output)
    {
        if (Index > 0)
            output.Append("X-Consul-Index: "u8).Append(Index).Append("\r\nX-Consul-Query-Backend: blocking-query\r\n"u8);
        if (KnowsLeader)
            output.Append("X-Consul-Knownleader: true\r\nX-Consul-Lastcontact: "u8);
        else
            output.Append("X-Consul-Knownleader: false\r\nX-Consul-Lastcontact: "u8);
        output.Append(ContactMs).Append("\r\n"u8);
        if (Consistency is not null)
            output.Append("X-Consul-Effective-Consistency: "u8).Append(Consistency).Append("\r\n"u8);
    }
}
