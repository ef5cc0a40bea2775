using System.Buffers;
using System.Text;

namespace Praetor.Transport.Http1;

/// <summary>What may stand in a message (RFC 9110). A proxy writes only texts that have passed these tests.</summary>
public static class HttpSyntax
{
    private const string Alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    private const string Token = Alphanumeric + "!#$%&'*+-.^_`|~";
    private const string OddControls =
        "\x01\x02\x03\x04\x05\x06\a\b\v\f\x0E\x0F\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1A\e\x1C\x1D\x1E\x1F\x7F";
    private const string ControlsButTab = OddControls + "\0\n\r";

    private static readonly SearchValues<char> s_token = SearchValues.Create(Token);
    private static readonly SearchValues<char> s_host = SearchValues.Create(Alphanumeric + "-._~:[]%");
    private static readonly SearchValues<char> s_notInValue = SearchValues.Create(ControlsButTab);
    private static readonly SearchValues<char> s_notInTarget = SearchValues.Create(ControlsButTab + "\t #");

    internal static readonly SearchValues<byte> TokenBytes = Bytes(Token);
    internal static readonly SearchValues<byte> ControlBytes = Bytes(ControlsButTab);

    /// <summary>ASCII but for NUL, white space and the colon.</summary>
    internal static readonly SearchValues<byte> LenientNameBytes = Bytes(Token + "\"(),/;<=>?@[\\]{}" + OddControls);

    /// <summary>What Go's server takes in a host.</summary>
    internal static readonly SearchValues<char> LenientHostChars = SearchValues.Create(Alphanumeric + "!$%&'()*+,-.:;=[]_~");

    public static bool IsToken(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(s_token);

    public static bool IsValue(string text) => !text.AsSpan().ContainsAny(s_notInValue);

    public static bool IsHost(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(s_host);

    public static bool IsTarget(string text) => text.StartsWith('/') && !text.AsSpan().ContainsAny(s_notInTarget);

    /// <summary>Returns a text as messages hold it: one character for each byte of its UTF-8.</summary>
    public static string BytesOf(string text) => Ascii.IsValid(text) ? text : Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    /// <summary>Percent-encodes the bytes that are not printable ASCII, and those in <paramref name="reserved"/>.</summary>
    public static string AsAscii(string bytes, string reserved = "")
    {
        if (!bytes.AsSpan().ContainsAnyExceptInRange(' ', '~') && !bytes.AsSpan().ContainsAny(reserved))
            return bytes;
        var encoded = new StringBuilder();
        foreach (char each in bytes)
        {
            bool isEscaped = each is < ' ' or > '~' || reserved.Contains(each, StringComparison.Ordinal);
            _ = isEscaped ? encoded.Append(Uri.HexEscape(each)) : encoded.Append(each);
        }

        return encoded.ToString();
    }

    /// <summary>True if a setting may give a message a header of this name.</summary>
    public static bool IsSettable(string name) => IsToken(name) && KindOf(new Header(name, "")) == HeaderKind.EndToEnd;

    internal static bool IsLenientInMethod(byte each) => each >= 0x80 || TokenBytes.Contains(each);

    internal static HeaderKind KindOf(Header header) => header.Name.Length switch
    {
        2 when header.Is("te") && header.Value != "trailers" => HeaderKind.OfConnection,
        4 when header.Is("host") => HeaderKind.Host,
        6 when header.Is("expect") && header.Value.Equals("100-continue", StringComparison.OrdinalIgnoreCase) => HeaderKind.ExpectContinue,
        7 when header.Is("upgrade") => HeaderKind.Upgrade,
        10 when header.Is("connection") => HeaderKind.Connection,
        10 when header.Is("keep-alive") => HeaderKind.OfConnection,
        14 when header.Is("content-length") => HeaderKind.Length,
        14 when header.Is("http2-settings") => HeaderKind.OfConnection,
        16 when header.Is("proxy-connection") => HeaderKind.OfConnection,
        17 when header.Is("transfer-encoding") => HeaderKind.Encoding,
        _ => HeaderKind.EndToEnd,
    };

    private static SearchValues<byte> Bytes(string characters) => SearchValues.Create(Encoding.ASCII.GetBytes(characters));
}

/// <summary>What a header means to the connection.</summary>
internal enum HeaderKind : byte
{
    EndToEnd,
    ExpectContinue,
    Host,
    Length,
    Encoding,
    Connection,
    Upgrade,

    /// <summary>It describes one connection, and is dropped.</summary>
    OfConnection,
}
