using System.Globalization;
using System.Text;

namespace Praetor.Api.Cli;

/// <summary>
/// Writes UTF-8 text and raw bytes to one standard stream, unbuffered. A reader that went away is no error. No text can control the
/// terminal, unless a command asks for <see cref="WriteExact"/> or writes bytes.
/// </summary>
public sealed class CliOutput(Stream stream)
{
    private bool _closed;

    /// <summary>
    /// Makes stored text one line without control and formatting characters, so that it cannot forge lines, move the cursor or reverse
    /// what follows.
    /// </summary>
    public static string Plain(string text) => Clean(text, keepsLines: false);

    /// <summary>Writes cleaned text without a line end. Its line breaks stay, so pass stored names through <see cref="Plain"/>.</summary>
    public void Write(string text) => WriteExact(Clean(text, keepsLines: true));

    /// <summary>Writes text unchanged: JSON and values that scripts read.</summary>
    public void WriteExact(string text) => Write(Encoding.UTF8.GetBytes(text));

    /// <summary>Writes unchanged text and a line end.</summary>
    public void WriteExactLine(string text) => WriteExact(text + "\n");

    /// <summary>Writes text and a line end.</summary>
    public void WriteLine(string text = "") => Write(text + "\n");

    /// <summary>Writes bytes unchanged.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (_closed)
            return;
        try
        {
            stream.Write(bytes);
        }
        catch (IOException)
        {
            // `consul ... | head` closes the pipe: what remains has no reader.
            _closed = true;
        }
    }

    private static string Clean(string text, bool keepsLines)
    {
        if (!text.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            return text;
        var clean = new StringBuilder(text.Length);
        Span<char> letters = stackalloc char[2];
        foreach (Rune rune in text.EnumerateRunes())
        {
            if (rune.Value is '\n' or '\t' or 0x2028 or 0x2029)
                clean.Append(keepsLines && rune.IsAscii ? (char)rune.Value : ' ');
            // The two joiners belong to the spelling of some scripts and of emoji.
            else if (rune.Value is 0x200c or 0x200d
                || Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format))
                clean.Append(letters[..rune.EncodeToUtf16(letters)]);
        }

        return clean.ToString();
    }
}
