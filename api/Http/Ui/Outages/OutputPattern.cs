using System.Buffers;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>What the outputs of checks can have in common (ui 4.1).</summary>
/// <param name="General">The output with a star for each address and number.</param>
/// <param name="Specific">
/// A text that points away from the instance, so that those who share it share a cause: the pattern with the addresses of other hosts, or
/// an output without any address. Null if there is none.
/// </param>
/// <param name="OtherAddress">The first address of another host that it names. Optional.</param>
internal sealed record OutputPattern(string General, string? Specific, string? OtherAddress);

/// <summary>Makes the patterns of outputs. Thousands of failures have the same one, so equal patterns are one object.</summary>
internal sealed class OutputPatterns
{
    /// <summary>An HTTP check puts this between its own words and the answer of the service.</summary>
    private const string BeforeAnswer = " Output: ";

    private static readonly SearchValues<char> s_ofWords =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:_-[]");

    /// <summary>The agent's own words, which are equal for unrelated failures.</summary>
    private static readonly string[] s_saysNothing = ["TTL expired", "Timed out", "context deadline exceeded", "exit status"];

    /// <summary>By the specific text if there is one, and otherwise by the general one.</summary>
    private readonly Dictionary<string, OutputPattern> _ofSpecific = new(StringComparer.Ordinal), _ofGeneral = new(StringComparer.Ordinal);
    private readonly ArrayBufferWriter<char> _general = new(), _specific = new();

    /// <summary>Returns the pattern of an output.</summary>
    /// <param name="output">The output.</param>
    /// <param name="node">The node of its check.</param>
    /// <param name="ownAddress">The address of its instance.</param>
    public OutputPattern Of(string output, NodeRecord node, string ownAddress)
    {
        ReadOnlySpan<char> text = TellingPartOf(output), rest = text, other = [];
        _general.ResetWrittenCount();
        _specific.ResetWrittenCount();
        bool hasAddress = false;
        while (NextVariable(rest) is ( >= 0 and int start, int length))
        {
            ReadOnlySpan<char> word = rest.Slice(start, length), host = HostOf(word);
            bool isOther = !host.IsEmpty && !IsOwn(host, node, ownAddress);
            hasAddress |= !host.IsEmpty;
            other = isOther && other.IsEmpty ? word : other;
            Append(rest[..start], rest[..start]);
            Append("*", isOther ? word : "*");
            rest = rest[(start + length)..];
        }

        Append(rest, rest);
        return Find(!other.IsEmpty ? _specific.WrittenSpan : hasAddress || SaysNothing(text) ? [] : text, other);
    }

    private void Append(ReadOnlySpan<char> general, ReadOnlySpan<char> specific)
    {
        _general.Write(general);
        _specific.Write(specific);
    }

    private OutputPattern Find(ReadOnlySpan<char> specific, ReadOnlySpan<char> otherAddress)
    {
        var known = (specific.IsEmpty ? _ofGeneral : _ofSpecific).GetAlternateLookup<ReadOnlySpan<char>>();
        ReadOnlySpan<char> key = specific.IsEmpty ? _general.WrittenSpan : specific;
        if (!known.TryGetValue(key, out OutputPattern? pattern))
            known[key] = pattern = new OutputPattern(_general.WrittenSpan.ToString(), TextOrNull(specific), TextOrNull(otherAddress));
        return pattern;
    }

    private static string? TextOrNull(ReadOnlySpan<char> text) => text.IsEmpty ? null : text.ToString();

    /// <summary>Returns the first line of what the service has answered, or else of the output.</summary>
    private static ReadOnlySpan<char> TellingPartOf(ReadOnlySpan<char> output)
    {
        int at = output.IndexOf(BeforeAnswer, StringComparison.Ordinal);
        ReadOnlySpan<char> answer = at < 0 ? [] : output[(at + BeforeAnswer.Length)..].Trim();
        ReadOnlySpan<char> text = answer.IsEmpty ? output.Trim() : answer;
        // The first line of JSON or HTML is the same for all failures.
        return text is ['{' or '[' or '<', ..] || text.IndexOf('\n') is not (>= 0 and int end) ? text : text[..end].TrimEnd();
    }

    /// <summary>Finds the first word with a digit. Its start is negative if there is none.</summary>
    private static (int Start, int Length) NextVariable(ReadOnlySpan<char> text)
    {
        int digit = text.IndexOfAnyInRange('0', '9');
        if (digit < 0)
            return (-1, 0);
        int start = text[..digit].LastIndexOfAnyExcept(s_ofWords) + 1;
        start += text[start..].IndexOfAnyExcept(".:-");
        int length = text[start..].IndexOfAnyExcept(s_ofWords) is >= 0 and int end ? end : text.Length - start;
        return (start, text.Slice(start, length).TrimEnd(".:-").Length);
    }

    /// <summary>Returns the host of a word that is an address; nothing for other words, such as times and versions.</summary>
    private static ReadOnlySpan<char> HostOf(ReadOnlySpan<char> word)
    {
        if (word is ['[', ..] && word.IndexOf("]:", StringComparison.Ordinal) is > 0 and int bracket)
            return word[1..bracket];
        int colon = word.IndexOf(':');
        ReadOnlySpan<char> host = colon < 0 ? word : word[..colon];
        bool isIp = host.Count('.') == 3 && char.IsAsciiDigit(host[0]);
        bool isNameWithPort = colon > 0 && char.IsAsciiLetter(host[0]) && !word[(colon + 1)..].ContainsAnyExceptInRange('0', '9');
        return isIp || isNameWithPort ? host : [];
    }

    private static bool IsOwn(ReadOnlySpan<char> host, NodeRecord node, string ownAddress) =>
        host is "localhost" or "::1" or "0.0.0.0" || host.StartsWith("127.")
        || host.SequenceEqual(ownAddress) || host.SequenceEqual(node.Address) || host.Equals(node.Name, StringComparison.OrdinalIgnoreCase);

    private static bool SaysNothing(ReadOnlySpan<char> text)
    {
        foreach (string words in s_saysNothing)
        {
            if (text.StartsWith(words, StringComparison.Ordinal))
                return true;
        }

        return text.IsEmpty;
    }
}
