using System.Buffers;
using System.Globalization;
using System.Text;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Checks and cleans paths before routing (http-core 1.2.1, 1.2.2). Stateless.</summary>
internal static class PathRules
{
    private static readonly SearchValues<char> s_plainChars =
        SearchValues.Create("!\"#$&'()*+,-./0123456789:;<=>@ABCDEFGHIJKLMNOPQRSTUVWXYZ[\\]^_`abcdefghijklmnopqrstuvwxyz{|}~");

    /// <summary>Result of the check.</summary>
    public enum Verdict
    {
        /// <summary>All characters are printable.</summary>
        Printable,

        /// <summary>A character is not printable.</summary>
        Unprintable,

        /// <summary>A broken escape.</summary>
        Malformed,
    }

    /// <summary>Checks the decoded characters of a path. Invalid UTF-8 counts as U+FFFD, which is printable.</summary>
    public static Verdict Judge(ReadOnlySpan<char> encodedPath)
    {
        if (encodedPath.IndexOfAnyExcept(s_plainChars) < 0)
            return Verdict.Printable;
        byte[] bytes = ArrayPool<byte>.Shared.Rent(encodedPath.Length);
        try
        {
            return PercentCoding.TryDecode(encodedPath, bytes, plusIsSpace: false, out int length)
                ? Judge(bytes.AsSpan(0, length))
                : Verdict.Malformed;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }

    /// <summary>True if the path contains empty, "." or ".." segments.</summary>
    public static bool NeedsCleaning(ReadOnlySpan<char> encodedPath)
    {
        if (encodedPath.IsEmpty || encodedPath[0] != '/' || encodedPath.IndexOf("//") >= 0)
            return true;
        while (true)
        {
            int slash = encodedPath.Contains('.') ? encodedPath.IndexOf("/.") : -1;
            if (slash < 0)
                return false;
            encodedPath = encodedPath[(slash + 2)..];
            if (encodedPath.StartsWith('.'))
                encodedPath = encodedPath[1..];
            if (encodedPath.IsEmpty || encodedPath[0] == '/')
                return true;
        }
    }

    /// <summary>Returns the path without empty, "." and ".." segments. A final slash remains.</summary>
    public static string Clean(ReadOnlySpan<char> encodedPath)
    {
        List<string> kept = [];
        bool endsInSlash = true;
        foreach (Range range in encodedPath.Split('/'))
        {
            ReadOnlySpan<char> segment = encodedPath[range];
            endsInSlash = segment.IsEmpty;
            if (segment is "..")
            {
                if (kept.Count > 0)
                    kept.RemoveAt(kept.Count - 1);
            }
            else if (segment is not ("" or "."))
            {
                kept.Add(segment.ToString());
            }
        }
        string path = "/" + string.Join('/', kept);
        return endsInSlash && kept.Count > 0 ? path + "/" : path;
    }

    private static Verdict Judge(ReadOnlySpan<byte> path)
    {
        while (!path.IsEmpty)
        {
            OperationStatus status = Rune.DecodeFromUtf8(path, out Rune rune, out int consumed);
            if (status != OperationStatus.Done)
                consumed = 1;
            else if (!IsPrintable(rune))
                return Verdict.Unprintable;
            path = path[consumed..];
        }
        return Verdict.Printable;
    }

    /// <summary>Letters, marks, numbers, punctuation, symbols and the ASCII space.</summary>
    private static bool IsPrintable(Rune rune) => Rune.GetUnicodeCategory(rune) switch
    {
        UnicodeCategory.SpaceSeparator => rune.Value == ' ',
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
            or UnicodeCategory.PrivateUse or UnicodeCategory.Surrogate or UnicodeCategory.OtherNotAssigned => false,
        _ => true,
    };
}
