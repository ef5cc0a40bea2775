using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>Applies the validation rules of a field to a value as <see cref="RealJson"/> gives it. An unknown rule is a fault.</summary>
internal sealed class RealRules(RealSchema schema, List<string> faults)
{
    private const int HeaderName = 1;

    /// <summary>The rules are grouped by type, as in <c>{"string":{"minLen":1}}</c>. The value is null if the field is unset.</summary>
    public void Check(FieldDescriptorProto field, JsonObject rules, JsonNode? value, string path)
    {
        foreach ((string kind, JsonNode? group) in rules)
        {
            if ((bool?)group!["ignoreEmpty"] == true && value?.ToString() == "")
                continue;
            foreach ((string rule, JsonNode? bound) in group.AsObject())
            {
                bool? holds = rule == "required" ? value is not null || !(bool)bound!
                    : value is null ? true
                    : Holds(field, kind, rule, group, value, path);
                if (holds != true)
                    faults.Add($"{path}: {(holds is null ? "unknown rule" : "breaks")} {kind}.{rule} {bound!.ToJsonString()}");
            }
        }
    }

    private bool? Holds(FieldDescriptorProto field, string kind, string rule, JsonNode group, JsonNode value, string path)
    {
        JsonNode bound = group[rule]!;
        switch (kind, rule)
        {
            case ("repeated", "items"):
                foreach ((int index, JsonNode? item) in value.AsArray().Index())
                    Check(field, bound.AsObject(), item, $"{path}[{index}]");
                return true;
            case ("map", "keys"):
                foreach ((string key, JsonNode? _) in value.AsObject())
                    Check(field, bound.AsObject(), key, $"{path}.{key}");
                return true;
        }

        string text = value is JsonValue ? value.ToString() : "";
        return (kind, rule) switch
        {
            ("string", "ignoreEmpty" or "strict") => true,
            ("string", "minLen") => text.EnumerateRunes().Count() >= Number(bound),
            ("string", "maxLen") => text.EnumerateRunes().Count() <= Number(bound),
            ("string", "maxBytes") => Encoding.UTF8.GetByteCount(text) <= Number(bound),
            ("string", "pattern") => Regex.IsMatch(text, (string)bound!),
            ("string", "wellKnownRegex") => Regex.IsMatch(text, HeaderPattern((int)bound, (bool?)group["strict"] ?? true)),
            ("bytes", "minLen") => text.Length * 3 / 4 >= Number(bound),
            ("bytes", "maxLen") => text.Length * 3 / 4 <= Number(bound),
            ("enum", "definedOnly") => !(bool)bound || schema.Enums[field.TypeName].Value.Any(each => $"{each.Number}" == text),
            ("repeated", "minItems") => value.AsArray().Count >= Number(bound),
            ("repeated", "maxItems") => value.AsArray().Count <= Number(bound),
            ("repeated", "unique") => !(bool)bound || value.AsArray().CountBy(item => item!.ToJsonString()).All(each => each.Value == 1),
            ("map", "minPairs") => value.AsObject().Count >= Number(bound),
            ("bool", "const") => text == bound.ToString(),
            ("string" or "enum", "in") => bound.AsArray().Any(each => each!.ToString() == text),
            ("string" or "enum", "notIn") => bound.AsArray().All(each => each!.ToString() != text),
            (_, "gt") => Compare(value, bound) > 0,
            (_, "gte") => Compare(value, bound) >= 0,
            (_, "lt") => Compare(value, bound) < 0,
            (_, "lte") => Compare(value, bound) <= 0,
            _ => null,
        };
    }

    /// <summary>What RFC 7230 allows in the name or the value of a header; when not strict, all but NUL and line breaks.</summary>
    private static string HeaderPattern(int part, bool strict) =>
        !strict ? @"^[^\0\r\n]*\z" : part == HeaderName ? @"^:?[-0-9a-zA-Z!#$%&'*+.^_`|~]+\z" : @"^[^\0-\x08\x0A-\x1F\x7F]*\z";

    /// <summary>Null for NaN, which is within no bounds. Where doubles are too coarse to tell, decimals decide.</summary>
    private static int? Compare(JsonNode value, JsonNode bound)
    {
        (double left, double right) = (Number(value), Number(bound));
        return double.IsNaN(left) ? null : left != right ? left.CompareTo(right) : Exact(value).CompareTo(Exact(bound));
    }

    private static double Number(JsonNode node) => double.Parse(node.ToString().TrimEnd('s'), CultureInfo.InvariantCulture);

    private static decimal Exact(JsonNode node) =>
        decimal.Parse(node.ToString().TrimEnd('s'), NumberStyles.Float, CultureInfo.InvariantCulture);
}
