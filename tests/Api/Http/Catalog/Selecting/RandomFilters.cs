using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Http.Catalog.Selecting;

/// <summary>Draws valid expressions. It finds the selectors by asking the schemas, so a new field is drawn, too.</summary>
internal sealed class RandomFilters(Random random)
{
    private static readonly ConcurrentDictionary<object, string[]> s_selectors = new();

    private static readonly string[] s_fields =
    [
        .. FieldsOf(CatalogSelectors.NodeInfo).Union(FieldsOf(CatalogSelectors.NodeService))
            .Union(FieldsOf(CatalogSelectors.ServiceNode)).Union(FieldsOf(CatalogSelectors.HealthCheck)),
        "Native", "Passing", "DestinationServiceName", "DestinationServiceID",
    ];

    private static readonly string[] s_operators = ["==", "==", "!=", "contains", "not contains", "is empty", "is not empty"];
    private static readonly string[] s_values = [.. RandomCatalog.Texts, "0", "1", "80", "true", "passing", "critical", "\ud800"];

    /// <summary>The expression of the last filter.</summary>
    public string Last { get; private set; } = "";

    public Filter<T> Next<T>(SelectorSchema<T> schema)
    {
        Last = random.Next(8) == 0 ? "" : Expression(schema, depth: random.Next(3));
        return Compile(Last, schema);
    }

    public static Filter<T> Compile<T>(string expression, SelectorSchema<T> schema)
    {
        Assert.True(Filter.TryCompile(expression, schema, out Filter<T>? filter, out FilterRefusal? refusal), refusal?.Text);
        return filter;
    }

    private static IEnumerable<string> FieldsOf(object schema) =>
        ((IDictionary)schema.GetType().GetField("_fields", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(schema)!)
            .Keys.Cast<string>();

    private static bool Exists<T>(string selector, SelectorSchema<T> schema) =>
        Filter.TryCompile($"{selector} is empty", schema, out _, out FilterRefusal? refusal)
        || !refusal.Text.EndsWith("is not valid", StringComparison.Ordinal);

    /// <summary>Below a map, any name exists.</summary>
    private static IEnumerable<string> Below<T>(string prefix, SelectorSchema<T> schema) =>
        (Exists(prefix + "a", schema) ? ["a", "A"] : s_fields).Select(name => prefix + name).Where(each => Exists(each, schema))
            .SelectMany(each => Below(each + ".", schema).Prepend(each));

    private string Expression<T>(SelectorSchema<T> schema, int depth) => depth == 0 ? Match(schema) : random.Next(5) switch
    {
        0 => $"not ({Expression(schema, depth - 1)})",
        1 => $"({Expression(schema, depth - 1)}) or {Match(schema)}",
        2 => $"{Match(schema)} and ({Expression(schema, depth - 1)})",
        _ => $"({Expression(schema, depth - 1)}) and {Match(schema)}",
    };

    private string Match<T>(SelectorSchema<T> schema)
    {
        string[] all = s_selectors.GetOrAdd(schema, _ => [.. Below("", schema)]);
        bool isOfName = random.Next(3) == 0;
        string[] selectors = Array.FindAll(all, each => !isOfName || each.Split('.')[^1] is "Node" or "Service" or "ServiceName");
        while (true)
        {
            // A regular expression takes long to compile.
            string word = isOfName ? "==" : random.Next(60) == 0 ? random.Of("matches", "not matches") : random.Of(s_operators);
            string value = word.EndsWith("empty", StringComparison.Ordinal) ? ""
                : $" `{random.Of(isOfName ? RandomCatalog.Texts : s_values)}`";
            string match = $"{random.Of(selectors)} {word}{value}";
            if (Filter.TryCompile(match, schema, out _, out _))
                return match;
        }
    }
}
