using System.Buffers;
using System.Text;

namespace Praetor.Api.Http;

/// <summary>
/// Converts header values. Headers contain bytes, and each is one character here (Latin-1), so that forwarded values do not change. Texts of this program are sent as UTF-8.
/// Control characters become spaces, because a line break would begin another header. Stateless.
/// </summary>
internal static class HeaderText
{
    private static readonly SearchValues<char> s_controls = SearchValues.Create([.. Enumerable.Range(0, 32).Where(static code => code != '\t').Select(static code => (char)code), '\x7f']);

    /// <summary>Converts a text to a header value.</summary>
    public static string Of(string text) => Ascii.IsValid(text) ? Passed(text) : Passed(Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text)));

    /// <summary>Converts a header value from another message.</summary>
    public static string Passed(string value) =>
        value.AsSpan().IndexOfAny(s_controls) < 0 ? value : string.Create(value.Length, value, static (text, given) => given.AsSpan().ReplaceAny(text, s_controls, ' '));
}
