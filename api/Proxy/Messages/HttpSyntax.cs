using System.Buffers;
using System.Text;

namespace Praetor.Api.Proxy.Messages;

/// <summary>What may stand in a message (RFC 9110). Every text passes these tests before it is written, from whichever HTTP version or setting it comes.</summary>
internal static class HttpSyntax
{
    private const string Alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    private const string ControlsButTab = "\0\x01\x02\x03\x04\x05\x06\a\b\n\v\f\r\x0E\x0F\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1A\e\x1C\x1D\x1E\x1F\x7F";

    private static readonly SearchValues<char> s_token = SearchValues.Create(Alphanumeric + "!#$%&'*+-.^_`|~");
    private static readonly SearchValues<char> s_host = SearchValues.Create(Alphanumeric + "-._~:[]%");
    private static readonly SearchValues<char> s_notInValue = SearchValues.Create(ControlsButTab);
    private static readonly SearchValues<char> s_notInTarget = SearchValues.Create(ControlsButTab + "\t #");

    public static bool IsToken(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(s_token);

    public static bool IsValue(string text) => !text.AsSpan().ContainsAny(s_notInValue);

    public static bool IsHost(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(s_host);

    public static bool IsTarget(string text) => text.StartsWith('/') && !text.AsSpan().ContainsAny(s_notInTarget);

    /// <summary>True for the headers that describe one connection or the framing. The proxy writes its own.</summary>
    public static bool IsOfConnection(Header header) => header.Name.Length switch
    {
        2 => header.Is("te") && header.Value != "trailers",
        4 => header.Is("host"),
        7 => header.Is("upgrade"),
        10 => header.Is("connection") || header.Is("keep-alive"),
        14 => header.Is("content-length") || header.Is("http2-settings"),
        16 => header.Is("proxy-connection"),
        17 => header.Is("transfer-encoding"),
        _ => false,
    };

    /// <summary>Returns a text as messages hold it: one character for each byte of its UTF-8.</summary>
    public static string BytesOf(string text) => Ascii.IsValid(text) ? text : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>Percent-encodes the bytes that are not printable ASCII, and those in <paramref name="reserved"/>.</summary>
    public static string AsAscii(string bytes, string reserved = "")
    {
        if (!bytes.AsSpan().ContainsAnyExceptInRange(' ', '~') && !bytes.AsSpan().ContainsAny(reserved))
            return bytes;
        var encoded = new StringBuilder();
        foreach (char each in bytes)
            _ = each is < ' ' or > '~' || reserved.Contains(each, StringComparison.Ordinal) ? encoded.Append(Uri.HexEscape(each)) : encoded.Append(each);
        return encoded.ToString();
    }

    /// <summary>True if a setting may give a message a header of this name.</summary>
    public static bool IsSettable(string name) => IsToken(name) && !IsOfConnection(new Header(name, ""));
}

/// <summary>A message breaks the rules of HTTP. <paramref name="status"/> is the answer if it is a request.</summary>
internal sealed class BadMessageException(string message, int status = 400) : IOException(message)
{
    public int Status => status;
}
