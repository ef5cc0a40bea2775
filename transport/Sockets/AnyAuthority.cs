using System.Buffers;
using System.Text;

namespace Praetor.Transport.Sockets;

/// <summary>
/// Decodes the authority of a request. Kestrel resets a stream whose authority is no host, and has no setting for that. But gRPC's
/// libraries send the path of a Unix socket there, or a list of addresses. Such a value is read as a name that no host has.
/// </summary>
internal sealed class AnyAuthority : Encoding
{
    private static readonly SearchValues<byte> s_inName =
        SearchValues.Create("!$&'()-.0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz~"u8);

    private static readonly SearchValues<byte> s_inAddress = SearchValues.Create(".0123456789:ABCDEFabcdef"u8);
    private static readonly AnyAuthority s_instance = new();

    /// <summary>Reserved by RFC 2606.</summary>
    private static ReadOnlySpan<byte> NoHost => "invalid"u8;

    /// <summary>Returns the encoding of a header's value.</summary>
    public static Encoding For(string header) => header is ":authority" or "Host" ? s_instance : Latin1;

    public override int GetCharCount(byte[] bytes, int index, int count) => HostOf(bytes.AsSpan(index, count)).Length;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        Latin1.GetChars(HostOf(bytes.AsSpan(byteIndex, byteCount)), chars.AsSpan(charIndex));

    public override int GetMaxCharCount(int byteCount) => Math.Max(byteCount, NoHost.Length);

    public override int GetByteCount(char[] chars, int index, int count) => Latin1.GetByteCount(chars, index, count);

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetMaxByteCount(int charCount) => Latin1.GetMaxByteCount(charCount);

    /// <summary>Keeps what Kestrel accepts: nothing, or a name or an address in brackets, with or without a port.</summary>
    public static ReadOnlySpan<byte> HostOf(ReadOnlySpan<byte> authority)
    {
        int colon = authority.LastIndexOfAnyExceptInRange((byte)'0', (byte)'9');
        bool hasPort = colon > 0 && colon < authority.Length - 1 && authority[colon] == ':';
        ReadOnlySpan<byte> host = hasPort ? authority[..colon] : authority;
        bool isHost = host is [(byte)'[', _, _, _, .., (byte)']']
            ? !host[1..^1].ContainsAnyExcept(s_inAddress)
            : !host.ContainsAnyExcept(s_inName);
        return isHost ? authority : NoHost;
    }
}
