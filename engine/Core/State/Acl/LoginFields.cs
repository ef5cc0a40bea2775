using Praetor.Core.Filtering;

namespace Praetor.Core.State.Acl;

/// <summary>The verified fields of a login, which binding rules refer to (acl 5.5). Immutable.</summary>
/// <param name="Type">Type of the auth method. It determines the names of the fields.</param>
public sealed record LoginFields(string Type) : IVariables
{
    private const string TagsField = "entity_tags";

    private static readonly Dictionary<string, SelectorSchema<LoginFields>> s_schemas = new(StringComparer.Ordinal)
    {
        // In other filters, a missing key passes != "" and every "matches". Here that would grant rights for a claim that the login lacks.
        ["jwt"] = new SelectorSchema<LoginFields>()
            .StringMap("value", static login => login.Values, missing: "")
            .StringListMap("list", static login => login.Lists),
        ["kubernetes"] = new SelectorSchema<LoginFields>().Object("serviceaccount", static login => login, Texts("namespace", "name", "uid")),
        ["aws-iam"] = Texts("entity_name", "entity_id", "account_id", "entity_path").StringMap(TagsField, static login => login.Tags),
    };

    /// <summary>Single values: mapped claims of a JWT, or fields of a service account or IAM entity.</summary>
    public IReadOnlyDictionary<string, string> Values { get; init; } = new Dictionary<string, string>();

    /// <summary>Names of all values that the auth method maps. Those that the login lacks are empty as variables.</summary>
    public IReadOnlyCollection<string> Mapped { get; init; } = [];

    /// <summary>Lists from mapped claims of a JWT.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Lists { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>Tags of an IAM entity.</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>();

    /// <summary>Verified metadata, which replaces what the client has sent under the same keys. Binding rules do not see it.</summary>
    public IReadOnlyDictionary<string, string> Meta { get; init; } = new Dictionary<string, string>();

    /// <summary>Returns all fields by the names that selectors use.</summary>
    public IEnumerable<(string Name, IReadOnlyList<string> Texts)> Named() =>
    [
        .. Values.Select(value => (Start + value.Key, (IReadOnlyList<string>)[value.Value])),
        .. Lists.Select(static list => ($"list.{list.Key}", list.Value)),
        .. Tags.Select(static tag => ($"{TagsField}.{tag.Key}", (IReadOnlyList<string>)[tag.Value])),
    ];

    /// <summary>Begins the names of single values.</summary>
    private string Start => Type switch { "jwt" => "value.", "kubernetes" => "serviceaccount.", _ => "" };

    /// <summary>Fields that selectors can use.</summary>
    internal SelectorSchema<LoginFields> Schema => s_schemas[Type];

    /// <summary>Converts values from the other system to lower case. The text of the rule itself is unchanged.</summary>
    string? IVariables.Variable(ReadOnlySpan<char> name)
    {
        string field = name.ToString();
        return (Below(Start, field, Values) ?? Below(TagsField + ".", field, Tags))?.ToLowerInvariant()
            ?? (Mapped.Any(mapped => Start + mapped == field) ? "" : null);
    }

    private static string? Below(string prefix, string field, IReadOnlyDictionary<string, string> values) =>
        field.StartsWith(prefix, StringComparison.Ordinal) ? values.GetValueOrDefault(field[prefix.Length..]) : null;

    private static SelectorSchema<LoginFields> Texts(params ReadOnlySpan<string> names)
    {
        var schema = new SelectorSchema<LoginFields>();
        foreach (string name in names)
            schema.String(name, login => login.Values.GetValueOrDefault(name, ""));
        return schema;
    }
}
