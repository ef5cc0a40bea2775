using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core.Mvcc;

namespace Praetor.Core.Acl;

/// <summary>What a shared <see cref="RuleTable"/> was made from.</summary>
internal sealed record TableOrigin(AclResource Resource, AclLevel Default, AclRules[] Sources);

/// <summary>
/// The rules for one type of resource, sorted by label. One binary search finds the rule for a name. The longest label that is a prefix of the name is
/// the last label that is not greater than the name, or one of its parents. Immutable.
/// </summary>
internal sealed class RuleTable
{
    /// <summary>A table with this many rules is shared between tokens, and leaves no work to its first decision.</summary>
    public const int LargeCount = 64;

    /// <summary>Index in place of a rule: the default policy decides.</summary>
    private const int Default = -1;

    private static readonly SearchValues<char> s_small = SearchValues.Create([.. Enumerable.Range(0, 128).Select(static code => (char)code).Where(static each => !char.IsAsciiLetterUpper(each))]);

    private readonly AclRule[] _rules;
    private readonly Entry[] _entries;
    private readonly AclLevel _default;
    private readonly int _weakest;
    private readonly int _strongest;
    private readonly bool _ignoresCase;
    private readonly bool _hasCapitals;
    private AclLevel _least;
    private AclLevel _most;
    private RuleTable? _also;
    private Lowered? _lowered;

    /// <summary>Creates the table.</summary>
    /// <param name="rules">Merged rules: at most one per label and kind.</param>
    /// <param name="defaultLevel">Level of names without a rule.</param>
    /// <param name="ignoresCase">True if the state finds these names in any case. Then a rule also limits names that differ from it in case only.</param>
    public RuleTable(IEnumerable<AclRule> rules, AclLevel defaultLevel, bool ignoresCase = false)
    {
        (_default, _ignoresCase) = (defaultLevel, ignoresCase);
        // An exact rule follows the prefix rule with the same label, so that the search finds it first.
        (AclRule Rule, byte[] Label)[] sorted = [.. rules.Select(static rule => (rule, Encoding.UTF8.GetBytes(rule.Name)))];
        Array.Sort(sorted, static (a, b) => a.Label.AsSpan().SequenceCompareTo(b.Label) is var order and not 0 ? order : b.Rule.IsPrefix.CompareTo(a.Rule.IsPrefix));
        _rules = [.. sorted.Select(static entry => entry.Rule)];
        _hasCapitals = ignoresCase && Array.Exists(_rules, static rule => HasCapitals(rule.Name));
        _entries = new Entry[sorted.Length];
        int parent = Default;
        for (int i = 0; i < sorted.Length; i++)
        {
            (AclRule rule, byte[] label) = sorted[i];
            while (parent != Default && !label.AsSpan().StartsWith(_entries[parent].Label))
                parent = _entries[parent].Parent;
            LabelBytes += label.Length;
            _entries[i] = new Entry(label, parent, rule.IsPrefix, Given(rule.Level));
            if (rule.IsPrefix)
                parent = i;
        }

        _weakest = Extreme([], isStrongest: false);
        _strongest = Extreme([], isStrongest: true);
        (_least, _most) = (Level(_weakest), Level(_strongest));
        if (_hasCapitals && Count >= LargeCount)
            _lowered = InLowerCase();
    }

    /// <summary>What the table was made from; null unless it is shared.</summary>
    public TableOrigin? Origin { get; init; }

    /// <summary>Number of rules.</summary>
    public int Count => _rules.Length;

    /// <summary>Length of all labels.</summary>
    public long LabelBytes { get; }

    /// <summary>Returns a table that allows what both allow.</summary>
    public RuleTable And(RuleTable other)
    {
        var both = (RuleTable)MemberwiseClone();
        (both._also, both._least, both._most) = (_also?.And(other) ?? other, Least(_least, other._least), Least(_most, other._most));
        return both;
    }

    /// <summary>True if access to a name is allowed. No search is necessary if all names or no names are allowed, as for most tokens.</summary>
    public bool Allows(AclLevel access, ReadOnlySpan<byte> name) =>
        access <= _least || (access <= _most && access <= Level(Find(name)) && _also?.Allows(access, name) != false);

    /// <inheritdoc cref="Allows(AclLevel, ReadOnlySpan{byte})"/>
    [SkipLocalsInit]
    public bool Allows(AclLevel access, string name)
    {
        if (access <= _least || access > _most)
            return access <= _least;
        Span<byte> buffer = stackalloc byte[256];
        int found = Find(Encoding.UTF8.TryGetBytes(name, buffer, out int length) ? buffer[..length] : Encoding.UTF8.GetBytes(name));
        return access <= Level(found) && (StricterInOtherCase(name, found) is not { } stricter || access <= Given(stricter.Level)) && _also?.Allows(access, name) != false;
    }

    /// <summary>True if access to all names with a prefix is allowed.</summary>
    public bool AllowsTree(AclLevel access, ReadOnlySpan<byte> prefix) =>
        access <= _least || (access <= _most && access <= Level(Extreme(prefix, isStrongest: false)) && _also?.AllowsTree(access, prefix) != false);

    /// <summary>Returns the first name behind this one for which another rule may decide; null if there is none.</summary>
    public byte[]? EndOfRule(ReadOnlySpan<byte> name)
    {
        (int found, int next) = (Find(name), LastUpTo(name) + 1);
        byte[]? end = found == Default ? null : _entries[found].IsPrefix ? OrderedIndexTotals.EndOf(_entries[found].Label) : [.. name, 0];
        end = OrderedIndexTotals.FirstOf(end, next < _entries.Length ? _entries[next].Label : null);
        return OrderedIndexTotals.FirstOf(end, _also?.EndOfRule(name));
    }

    /// <summary>True if access to all names is allowed.</summary>
    public bool AllowsAll(AclLevel access) => access <= _least;

    /// <summary>True if access to at least one name is allowed. Two tables may allow different names, so together they must allow all.</summary>
    public bool AllowsAny(AclLevel access) => access <= (_also is null ? _most : _least);

    /// <summary>True if the default policy is <c>allow</c>.</summary>
    public bool AllowsByDefault => _default == AclLevel.Write;

    /// <summary>Returns the rule that decides, or null for the default policy.</summary>
    public AclRule? Decisive(AclScope scope, string name)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(name);
        if (scope == AclScope.One && StricterInOtherCase(name, Find(bytes)) is { } stricter)
            return stricter;
        int index = scope switch
        {
            AclScope.Tree => Extreme(bytes, isStrongest: false),
            AclScope.All => _weakest,
            AclScope.Any => _strongest,
            _ => Find(bytes),
        };
        return index == Default ? null : _rules[index];
    }

    private static AclLevel Least(AclLevel one, AclLevel other) => one < other ? one : other;

    /// <summary>Converts a level for comparison: <c>deny</c> grants nothing.</summary>
    private static AclLevel Given(AclLevel level) => level == AclLevel.Deny ? AclLevel.None : level;

    /// <summary>True unless the name is the same in lower case. Other letters than those of ASCII are not looked at more closely.</summary>
    private static bool HasCapitals(string name) => name.AsSpan().ContainsAnyExcept(s_small);

    private static string Lower(string name) => name.ToLowerInvariant();

    /// <summary>
    /// Returns the rule that grants less to the same name in another case, if its label is longer than that of the rule that was found. Without it, <c>WEB</c> would be a way
    /// around the rule for <c>web</c>.
    /// </summary>
    private AclRule? StricterInOtherCase(string name, int found) => _ignoresCase && (_hasCapitals || HasCapitals(name)) ? FindInOtherCase(name, found) : null;

    private AclRule? FindInOtherCase(string name, int found)
    {
        RuleTable table = _hasCapitals ? (_lowered ??= InLowerCase()).Table : this;
        int other = table.Find(Encoding.UTF8.GetBytes(Lower(name)));
        if (other == Default || table.Level(other) >= Level(found))
            return null;
        AclRule lowered = table._rules[other];
        return found != Default && _rules[found].IsPrefix == lowered.IsPrefix && _rules[found].Name.Length == lowered.Name.Length
            ? null
            : _lowered?.Originals[lowered] ?? lowered;
    }

    private Lowered InLowerCase()
    {
        Dictionary<AclRule, AclRule> originals = _rules.GroupBy(static rule => (Lower(rule.Name), rule.IsPrefix))
            .Select(static same => same.MinBy(static rule => Given(rule.Level))!)
            .ToDictionary(static rule => rule with { Name = Lower(rule.Name) });
        return new Lowered(new RuleTable(originals.Keys, _default), originals);
    }

    private AclLevel Level(int index) => index == Default ? _default : _entries[index].Given;

    /// <summary>Returns the exact rule for a name, or the prefix rule with the longest label.</summary>
    private int Find(ReadOnlySpan<byte> name)
    {
        int last = LastUpTo(name);
        return last >= 0 && !_entries[last].IsPrefix && name.SequenceEqual(_entries[last].Label) ? last : Covering(name, last);
    }

    /// <summary>Returns the prefix rule with the longest label.</summary>
    private int Covering(ReadOnlySpan<byte> name, int last)
    {
        while (last >= 0 && !(_entries[last].IsPrefix && name.StartsWith(_entries[last].Label)))
            last = _entries[last].Parent;
        return last;
    }

    /// <summary>Returns the last entry whose label is not greater than the name, or -1.</summary>
    private int LastUpTo(ReadOnlySpan<byte> name)
    {
        int low = 0;
        int high = _entries.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (name.SequenceCompareTo(_entries[middle].Label) < 0)
                high = middle;
            else
                low = middle + 1;
        }

        return low - 1;
    }

    /// <summary>Returns the weakest or strongest rule among the one that covers a prefix and all rules with that prefix.</summary>
    private int Extreme(ReadOnlySpan<byte> prefix, bool isStrongest)
    {
        int last = LastUpTo(prefix);
        int found = Covering(prefix, last);
        int first = last + 1;
        while (first > 0 && prefix.SequenceEqual(_entries[first - 1].Label))
            first--;
        for (int i = first; i < _entries.Length && _entries[i].Label.AsSpan().StartsWith(prefix); i++)
        {
            if (isStrongest ? Level(i) > Level(found) : Level(i) < Level(found))
                found = i;
        }

        return found;
    }

    /// <summary>The weakest rule for each label in lower case, and the rule that it stands for.</summary>
    private sealed record Lowered(RuleTable Table, Dictionary<AclRule, AclRule> Originals);

    private readonly record struct Entry(byte[] Label, int Parent, bool IsPrefix, AclLevel Given);
}
