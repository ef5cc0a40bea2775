using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Praetor.Core.Codec;

#pragma warning disable RS0030 // The one place that calls .NET's parsers, after it has checked the text.

/// <summary>
/// The syntax of IP addresses: four decimal numbers, or IPv6. .NET also takes <c>10.1</c> and <c>0x7f.1</c>, and reads <c>010</c> as 8.
/// Leading zeros pass only where they cannot change the number, as in <c>10.0.0.001</c>. IPv6 may have brackets and a zone.
/// </summary>
public static class GoAddress
{
    /// <summary>Parses an address without a port.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, [NotNullWhen(true)] out IPAddress? address)
    {
        address = null;
        return IsPlausible(text) && IPAddress.TryParse(text, out address);
    }

    /// <summary>Parses <c>address:port</c>, or an address alone, whose port is then 0.</summary>
    public static bool TryParseEndPoint(ReadOnlySpan<char> text, [NotNullWhen(true)] out IPEndPoint? endPoint)
    {
        endPoint = null;
        int colon = text.LastIndexOf(':');
        bool hasPort = colon > 0 && (text[colon - 1] == ']' || text.IndexOf(':') == colon);
        return IsPlausible(hasPort ? text[..colon] : text) && IPEndPoint.TryParse(text, out endPoint);
    }

    /// <summary>Parses <c>address/length</c>. Bits of the host part are ignored.</summary>
    public static bool TryParseNetwork(ReadOnlySpan<char> text, out IPNetwork network)
    {
        network = default;
        return text.LastIndexOf('/') is > 0 and var slash && IsPlausible(text[..slash]) && IPNetwork.TryParse(text, out network);
    }

    /// <summary>Parses an address without a port.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static IPAddress Parse(string text) => TryParse(text, out IPAddress? address) ? address : throw Invalid(text);

    /// <summary>Parses <c>address:port</c>.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static IPEndPoint ParseEndPoint(string text) => TryParseEndPoint(text, out IPEndPoint? point) ? point : throw Invalid(text);

    /// <summary>Parses <c>address/length</c>.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static IPNetwork ParseNetwork(string text) => TryParseNetwork(text, out IPNetwork network) ? network : throw Invalid(text);

    /// <summary>
    /// Parses as Go's <c>net.ParseIP</c>, for texts that are host names otherwise: no brackets, zone or leading zero.
    /// An IPv4-mapped address becomes IPv4.
    /// </summary>
    public static IPAddress? ParsePlain(string text) =>
        text.AsSpan().ContainsAny('[', '%') || !IsPlausible(text, allowsZeros: false) || !IPAddress.TryParse(text, out IPAddress? address)
            ? null
            : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>True for all that resolvers take for an address, also <c>10.1</c>. Such a text cannot name a host.</summary>
    public static bool IsNumeric(string host) => IPAddress.TryParse(host, out _);

    /// <summary>
    /// Returns why a text must not be dialed or bound, if its host has a number that resolvers would read as octal; otherwise null.
    /// </summary>
    /// <param name="text">A host, <c>host:port</c>, a network or a URL.</param>
    public static string? Ambiguity(ReadOnlySpan<char> text)
    {
        ReadOnlySpan<char> host = HostOf(text);
        bool isAmbiguous = false;
        foreach (Range range in host.Split('.'))
        {
            if (host[range].ContainsAnyExceptInRange('0', '9'))
                return null;
            isAmbiguous |= HasTwoReadings(host[range]);
        }

        return isAmbiguous ? $"{host} has a number with a leading zero, which some programs read as octal: remove the zero" : null;
    }

    /// <summary>Returns a warning if a host has only numbers but is no address, as <c>127.1</c> or <c>10.0.0.256</c>; else null.</summary>
    /// <param name="text">A host, <c>host:port</c> or a URL.</param>
    public static string? Doubt(ReadOnlySpan<char> text)
    {
        ReadOnlySpan<char> host = HostOf(text);
        foreach (Range range in host.Split('.'))
        {
            if (host[range] is not ['0', 'x' or 'X', ..] && host[range].ContainsAnyExceptInRange('0', '9'))
                return null;
        }

        return host.IsEmpty || TryParse(host, out _) ? null
            : Ambiguity(text) ?? $"{host} is no IP address, and hardly a host name: write four decimal numbers up to 255";
    }

    /// <summary>Returns the text, and behind it its <see cref="Ambiguity"/> if it has one. For messages that refuse an address.</summary>
    public static string Explained(string text) => Ambiguity(text) is { } reason ? $"{text} ({reason})" : text;

    private static ReadOnlySpan<char> HostOf(ReadOnlySpan<char> text)
    {
        ReadOnlySpan<char> host = text.IndexOf("://") is >= 0 and var scheme ? text[(scheme + 3)..] : text;
        host = host.IndexOfAny("/?#") is >= 0 and var end ? host[..end] : host;
        host = host[(host.LastIndexOf('@') + 1)..].Trim();
        return host.LastIndexOf(':') is >= 0 and var colon ? host[..colon] : host;
    }

    private static FormatException Invalid(string text) => new($"invalid IP address: {Explained(text)}");

    private static bool IsPlausible(ReadOnlySpan<char> text, bool allowsZeros = true)
    {
        if (!text.Contains(':'))
            return IsDottedQuad(text, allowsZeros);
        // .NET would accept a port after the brackets, and ignore it.
        if (text is ['[', .., not ']'])
            return false;
        ReadOnlySpan<char> bare = text.IndexOfAny('%', ']') is >= 0 and var end ? text[..end] : text;
        return !bare.Contains('.') || IsDottedQuad(bare[(bare.LastIndexOf(':') + 1)..], allowsZeros);
    }

    private static bool IsDottedQuad(ReadOnlySpan<char> text, bool allowsZeros)
    {
        int parts = 0;
        foreach (Range range in text.Split('.'))
        {
            ReadOnlySpan<char> part = text[range];
            bool hasBadZero = allowsZeros ? HasTwoReadings(part) : part is ['0', _, ..];
            if (++parts > 4 || hasBadZero || part.Length is 0 or > 3 || part.ContainsAnyExceptInRange('0', '9'))
                return false;
        }

        return parts == 4;
    }

    private static bool HasTwoReadings(ReadOnlySpan<char> digits) => digits is ['0', ..] && digits.TrimStart('0') is not ([] or [< '8']);
}
