using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.Filtering;

/// <summary>
/// The tags that an instance must have and must not have, in any case. A test costs only the tags of the instance. Immutable.
/// </summary>
public sealed class TagSelection
{
    /// <summary>Up to this many required tags, searching for each is faster than building a set.</summary>
    private const int FewTags = 8;

    private readonly IReadOnlyList<string> _required;
    private readonly HashSet<string>? _forbidden;

    /// <summary>Selects the instances that have all these tags. An empty tag matches only an empty tag.</summary>
    public TagSelection(IReadOnlyList<string> required) =>
        _required = required.Count <= FewTags ? required : [.. required.Distinct(StringComparer.OrdinalIgnoreCase)];

    private TagSelection(IReadOnlyList<string> required, HashSet<string>? forbidden)
        : this(required) => _forbidden = forbidden;

    /// <summary>Reads the tags of a prepared query, where a leading <c>!</c> forbids a tag.</summary>
    public static TagSelection WithNegations(IReadOnlyList<string> tags)
    {
        var required = new List<string>(tags.Count);
        HashSet<string>? forbidden = null;
        foreach (string tag in tags)
        {
            if (tag.StartsWith('!'))
                (forbidden ??= new(StringComparer.OrdinalIgnoreCase)).Add(tag[1..]);
            else
                required.Add(tag);
        }

        return new TagSelection(required, forbidden);
    }

    /// <summary>True if an instance with these tags is selected.</summary>
    public bool Matches(string[]? tags)
    {
        tags ??= [];
        if (_forbidden is not null && _forbidden.Overlaps(tags))
            return false;
        if (_required.Count > FewTags)
            return tags.Length >= _required.Count && new HashSet<string>(tags, StringComparer.OrdinalIgnoreCase).IsSupersetOf(_required);
        for (int i = 0; i < _required.Count; i++)
        {
            if (!tags.Contains(_required[i], StringComparer.OrdinalIgnoreCase))
                return false;
        }

        return true;
    }

    /// <summary>The same for a stored list of tags. The usual one is not decoded.</summary>
    internal bool MatchesStored(ReadOnlySpan<byte> tags)
    {
        if (_forbidden is not null || _required.Count > FewTags || !Ascii.IsValid(tags))
            return Matches(new FieldReader(tags).TextList());
        for (int i = 0; i < _required.Count; i++)
        {
            var from = new FieldReader(tags);
            int left = from.OptionalCount(1);
            while (left > 0 && !Ascii.EqualsIgnoreCase(from.Bytes(), _required[i]))
                left--;
            if (left <= 0)
                return false;
        }

        return true;
    }
}
