using Praetor.Core.Codec;

namespace Praetor.Core.Hcl;

/// <summary>
/// Finds what HCL 1 drops from a text without an error (config 2.3). The parser must go on dropping it: stored policies keep their meaning,
/// and servers of all releases must agree on it. So readers warn. Pure.
/// </summary>
public static class HclLosses
{
    /// <summary>Returns a sentence for each kind of loss, with its first place. None quotes a value, which may be a secret.</summary>
    public static List<string> In(string text)
    {
        List<string> losses = [];
        if (IsJson(text))
            return losses;
        var scanner = new HclScanner(text);
        HclPosition? openSign = null;
        try
        {
            for (HclToken token = scanner.Next(); token.Kind != HclTokenKind.Eof; token = scanner.Next())
            {
                if (token.Kind != HclTokenKind.Comment)
                {
                    openSign = token.Kind == HclTokenKind.Assign ? token.Position : null;
                }
                else if (losses.Count == 0 && HidesText(token.Text))
                {
                    losses.Add($"the comment at {token.Position} hides the lines after it, because CR alone ends no line. "
                        + "Save the text with LF or CRLF");
                }
            }
        }
        catch (HclException)
        {
            // The parser reports this.
            return losses;
        }

        if (openSign is { } place)
            losses.Add($"the last key is ignored, because no value follows the = at {place}");
        return losses;
    }

    /// <summary>Returns a sentence for each value that a later one of the same key replaces, in a configuration in HCL or JSON.</summary>
    public static List<string> ReplacedIn(string text)
    {
        List<string> replaced = [];
        try
        {
            AddReplaced(IsJson(text) ? HclJson.Parse(text) : HclParser.Parse(text), IsJson(text), replaced);
        }
        catch (HclException)
        {
            // The reader of the text reports this.
        }

        return replaced;
    }

    private static bool IsJson(string text) => text.AsSpan().TrimStart().StartsWith('{');

    private static void AddReplaced(HclNode node, bool isJson, List<string> replaced)
    {
        foreach (HclNode element in (node as HclList)?.Items ?? [])
            AddReplaced(element, isJson, replaced);
        Dictionary<string, HclItem> seen = new(StringComparer.Ordinal);
        foreach (HclItem item in (node as HclObject)?.Items ?? [])
        {
            AddReplaced(item.Value, isJson, replaced);
            // In HCL, blocks and lists of one key add up.
            if (!isJson && item.Value is HclObject or HclList)
                continue;
            HclString key = item.Keys[0];
            if (seen.TryGetValue(key.Value, out HclItem? earlier))
                replaced.Add($"{GoQuote.Quote(key.Value)} at {earlier.Keys[0].Position} is ignored: it is set again at {key.Position}");
            seen[key.Value] = item;
        }
    }

    /// <summary>True if an editor that breaks lines at CR shows a part of this comment as settings.</summary>
    private static bool HidesText(string comment) => !comment.StartsWith("/*", StringComparison.Ordinal)
        && Array.Exists(comment.Split('\r', StringSplitOptions.TrimEntries), IsSetting);

    private static bool IsSetting(string line) => line is not ("" or ['#', ..] or ['/', '/', ..]);
}
