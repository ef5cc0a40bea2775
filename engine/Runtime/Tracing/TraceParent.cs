using System.Buffers;

namespace Praetor.Runtime.Tracing;

/// <summary>
/// The header <c>traceparent</c> of W3C Trace Context: <c>00-TRACE-SPAN-FLAGS</c>, with 32, 16 and 2 hexadecimal digits in lower case. It is a
/// view of the text, so a request that is not traced allocates nothing.
/// </summary>
public readonly ref struct TraceParent
{
    /// <summary>Length of the text in version 00.</summary>
    public const int Length = 55;

    /// <summary>Tells the next agent that a request was not sampled, so that it does not decide again.</summary>
    public const string NotSampled = "00-00000000000000000000000000000001-0000000000000001-00";

    private static readonly SearchValues<char> s_digits = SearchValues.Create("0123456789abcdef");

    private readonly ReadOnlySpan<char> _text;

    /// <summary>Takes any text. The other members require <see cref="IsValid"/>.</summary>
    public TraceParent(ReadOnlySpan<char> text) => _text = text;

    /// <summary>True for a well-formed header. Later versions may append fields.</summary>
    public bool IsValid => _text.Length >= Length && _text[2] == '-' && _text[35] == '-' && _text[52] == '-'
        && IsHex(_text[..2]) && _text[..2] is not "ff" && IsId(TraceId) && IsId(SpanId) && IsHex(_text[53..Length])
        && (_text.Length == Length || (_text[..2] is not "00" && _text[Length] == '-'));

    /// <summary>Id of the trace.</summary>
    public ReadOnlySpan<char> TraceId => _text[3..35];

    /// <summary>Id of the caller's span.</summary>
    public ReadOnlySpan<char> SpanId => _text[36..52];

    /// <summary>True if the caller records the trace: the lowest bit of the flags.</summary>
    public bool IsSampled => "13579bdf".Contains(_text[Length - 1], StringComparison.Ordinal);

    /// <summary>Returns the header that makes a span the parent of the next agent's span.</summary>
    public static string Of(TraceSpan span) => $"00-{span.TraceId}-{span.Id}-01";

    private static bool IsHex(ReadOnlySpan<char> text) => !text.ContainsAnyExcept(s_digits);

    private static bool IsId(ReadOnlySpan<char> text) => IsHex(text) && text.ContainsAnyExcept('0');
}
