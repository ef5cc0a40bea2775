using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Core.Hcl;

namespace Praetor.Core.Acl;

/// <summary>The rules of one policy, read from HCL or JSON (acl 3.1). Immutable.</summary>
public sealed class AclRules
{
    /// <summary>Longest text, in UTF-16 units.</summary>
    public const int MaxLength = 1 << 20;

    /// <summary>Most rules in one policy.</summary>
    public const int MaxRules = 10_000;

    /// <summary>Longest label, in UTF-16 units.</summary>
    public const int MaxNameLength = 4096;

    private static readonly SharedObjects<AclRules> s_stored = new();

    private readonly List<AclRule> _rules;
    private readonly int[] _counts = new int[(int)AclResource.Session + 1];

    private AclRules(string text, List<AclRule> rules)
    {
        (Text, _rules) = (text, rules);
        foreach (AclRule rule in rules)
            _counts[(int)rule.Resource]++;
    }

    /// <summary>The original text.</summary>
    public string Text { get; }

    /// <summary>The rules, by kind.</summary>
    public IReadOnlyList<AclRule> Items => _rules;

    /// <summary>Reads rules. If they are wrong, <paramref name="error"/> is the text that clients see.</summary>
    /// <param name="text">HCL, or JSON if it begins with a brace.</param>
    /// <param name="rules">The rules.</param>
    /// <param name="error">What is wrong, and where.</param>
    /// <param name="isStored">True for a text from the state. It may assign a key twice, which is refused in new policies.</param>
    public static bool TryParse(string text, [NotNullWhen(true)] out AclRules? rules, [NotNullWhen(false)] out string? error, bool isStored = false)
    {
        error = Read(text, isStored, out rules)?.Message;
        return rules is not null;
    }

    /// <summary>The same. Returns the error or null. An error at one place has an inner <see cref="HclException"/>.</summary>
    public static Exception? Read(string text, bool isStored, out AclRules? rules)
    {
        rules = null;
        try
        {
            rules = Parse(text, isStored);
            return null;
        }
        catch (HclException wrong)
        {
            return new FormatException($"Failed to parse ACL rules: {wrong.Message}", wrong);
        }
        catch (InvalidRule wrong)
        {
            return wrong;
        }
    }

    /// <summary>Returns a sentence for each part of a text that gives no rule, and is no error either (acl 3.1).</summary>
    public static List<string> IgnoredIn(string text)
    {
        if (!TryParse(text, out _, out _, isStored: true))
            return [];
        List<string> ignored = HclLosses.In(text);
        foreach (HclItem item in DocumentOf(text, isStored: true).Items)
        {
            AclRuleKey? key = Array.Find(AclRuleKey.All, known => Names(item, known.Name));
            if (key is null)
                ignored.Add(Unknown(item, "kind of rule"));
            else if (AclRuleKey.HasNames(key.Resource))
                ignored.AddRange(UnknownAttributes(item, key).Select(attribute => Unknown(attribute, $"field of {key.Name}")));
        }

        return ignored;
    }

    /// <summary>Returns the rules of a stored text, which is parsed once for all its users. A wrong text denies everything.</summary>
    internal static AclRules OfStored(string text) => s_stored.Get(
        text.GetHashCode(StringComparison.Ordinal),
        known => known.Text == text,
        () => TryParse(text, out AclRules? rules, out _, isStored: true) ? rules : AclBuiltIn.Nothing);

    /// <summary>Returns the number of rules for a resource.</summary>
    internal int CountOf(AclResource resource) => _counts[(int)resource];

    /// <summary>Parses built-in or generated rules, which must be valid.</summary>
    internal static AclRules Known(string text) => TryParse(text, out AclRules? rules, out string? error) ? rules : throw new ArgumentException(error, nameof(text));

    private static AclRules Parse(string text, bool isStored)
    {
        if (text.Length > MaxLength)
            throw new InvalidRule($"Failed to parse ACL rules: longer than {MaxLength} characters");
        HclObject root = DocumentOf(text, isStored);
        // Values of the wrong type are reported before wrong levels.
        List<RuleText> found = [.. AclRuleKey.All.SelectMany(key => Find(root, key)).Take(MaxRules + 1)];
        if (found.Count > MaxRules)
            throw new InvalidRule($"Failed to parse ACL rules: more than {MaxRules} rules");
        return new AclRules(text, found.ConvertAll(Check));
    }

    private static HclObject DocumentOf(string text, bool isStored) =>
        text.AsSpan().TrimStart().StartsWith('{') ? HclJson.Parse(text) : HclParser.Parse(text, isUnique: !isStored);

    private static IEnumerable<HclItem> UnknownAttributes(HclItem rules, AclRuleKey key) => Members(Inside(rules), key.Name)
        .Select(Inside).Where(static value => value is HclObject or HclList).SelectMany(value => Members(value, key.Name))
        .Where(attribute => !Names(attribute, "policy") && !(key.Resource == AclResource.Service && Names(attribute, "intentions")));

    private static string Unknown(HclItem item, string what) =>
        $"{GoQuote.Quote(item.Keys[0].Value)} at {item.Keys[0].Position} is ignored, because it is no {what}";

    private static IEnumerable<RuleText> Find(HclObject root, AclRuleKey key)
    {
        IEnumerable<HclItem> items = root.Items.Where(item => Names(item, key.Name));
        if (AclRuleKey.HasNames(key.Resource))
            return items.SelectMany(item => Members(Inside(item), $"root.{key.Name}")).SelectMany((item, index) => Blocks(item, key, $"root.{key.Name}[{index}]"));
        // In JSON the last value counts. The HCL parser refuses a second one.
        string level = items.Aggregate("", (_, item) => Value(item, $"root.{key.Name}"));
        return level.Length == 0 ? [] : [new RuleText(key, "", level, "")];
    }

    /// <summary>Returns the rules for one label: one for each of its objects.</summary>
    private static IEnumerable<RuleText> Blocks(HclItem item, AclRuleKey key, string path)
    {
        HclNode value = Inside(item);
        if (value is HclObject or HclList)
            return Objects(value, path).Select(block => Block(item, block.Items, key, path));
        // In a block without a label, the attribute is both label and value.
        return [Block(item, [item], key, path)];
    }

    private static RuleText Block(HclItem label, IReadOnlyList<HclItem> attributes, AclRuleKey key, string path)
    {
        string Attribute(string name) => attributes.Where(item => Names(item, name)).Aggregate("", (_, item) => Value(item, $"{path}.{name}"));
        return new RuleText(key, label.Keys[0].Value, Attribute("policy"), key.Resource == AclResource.Service ? Attribute("intentions") : "");
    }

    private static AclRule Check(RuleText rule)
    {
        (AclRuleKey key, string name, string policy, string intentions) = rule;
        if (name.Length > MaxNameLength)
            throw new InvalidRule($"Invalid {key.Name} policy: its name is longer than {MaxNameLength} characters");
        if (!AclWords.TryLevel(policy, out AclLevel level) || (level == AclLevel.List && key.Resource != AclResource.Key))
            throw new InvalidRule($"Invalid {key.Name} policy: {key.Describe(name, policy, intentions)}");
        AclLevel onIntentions = AclLevel.None;
        if (intentions.Length > 0 && (!AclWords.TryLevel(intentions, out onIntentions) || onIntentions == AclLevel.List))
            throw new InvalidRule($"Invalid {key.Name} intentions policy: {key.Describe(name, policy, intentions)}");
        return new AclRule(key.Resource, name, key.IsPrefix, level, onIntentions);
    }

    private static bool Names(HclItem item, string name) => item.Keys[0].Value.Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the value of the first key. Further keys are labels, each of which is an object.</summary>
    private static HclNode Inside(HclItem item) =>
        item.Keys.Count == 1 ? item.Value : new HclObject(item.Keys[1].Position, [new HclItem([.. item.Keys.Skip(1)], item.Value)]);

    private static IEnumerable<HclItem> Members(HclNode value, string path) => Objects(value, path).SelectMany(static inner => inner.Items);

    /// <summary>Returns the object itself, or the objects of a list.</summary>
    private static IEnumerable<HclObject> Objects(HclNode value, string path) =>
        (value is HclList list ? list.Items : [value]).Select(item => item as HclObject ?? throw new HclException(item.Position, $"{path}: not an object type for struct ({GoType(item)})"));

    private static string Value(HclItem item, string path) => Inside(item) switch
    {
        HclString text => text.Value,
        HclNumber { IsInteger: true } number => number.Value.ToString(CultureInfo.InvariantCulture),
        HclObject { Items: [HclItem first, ..] } => throw new HclException(first.Keys[0].Position, $"{path}: unknown type for string *ast.ObjectList"),
        HclNode other => throw new HclException(other.Position, $"{path}: unknown type for string {GoType(other)}"),
    };

    private static string GoType(HclNode node) => node switch
    {
        HclObject => "*ast.ObjectList",
        HclList => "*ast.ListType",
        _ => "*ast.LiteralType",
    };

    /// <summary>A rule before its levels are checked.</summary>
    private sealed record RuleText(AclRuleKey Key, string Name, string Policy, string Intentions);

    private sealed class InvalidRule(string message) : Exception(message);
}
