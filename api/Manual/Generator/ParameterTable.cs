using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Praetor.Api.Manual.Generator;

/// <summary>The content of parameters.txt.</summary>
internal sealed class ParameterTable
{
    private readonly Dictionary<string, string[]> _groups = [];
    private readonly Dictionary<string, (string Type, string Meaning)> _parameters = [];

    public ParameterTable()
    {
        foreach (string entry in DataFile.Entries("parameters.txt"))
        {
            if (Regex.Match(entry, @"^(\w+) = (.+)") is { Success: true, Groups: var group })
                _groups.Add(group[1].Value, group[2].Value.Split(' '));
            else if (Regex.Match(entry, "^([^ :]+) ?([^:]*): (.+)").Groups is var parts)
                _parameters.Add(parts[1].Value, (parts[2].Value, parts[3].Value));
        }
    }

    /// <summary>The keys of all parameters of query strings.</summary>
    public IEnumerable<string> Keys => _parameters.Keys.Where(static key => key[0] != '{');

    /// <summary>Returns the name that is sent for a key.</summary>
    public static string NameOf(string key) => key.TrimEnd('!').Split('.')[0];

    /// <summary>Replaces groups with their members.</summary>
    public IEnumerable<string> Expand(IEnumerable<string> keys) =>
        keys.SelectMany(key => _groups.TryGetValue(key, out string[]? members) ? Expand(members) : [key]);

    public string MeaningOf(string key) => _parameters[key.TrimEnd('!')].Meaning;

    /// <summary>Returns the Parameter Object of OpenAPI.</summary>
    public JsonObject Describe(string key)
    {
        bool isPath = key[0] == '{';
        JsonObject parameter = new() { ["name"] = isPath ? key[1..^1] : NameOf(key), ["in"] = isPath ? "path" : "query" };
        if (isPath || key[^1] == '!')
            parameter["required"] = true;
        parameter["description"] = MeaningOf(key);
        parameter["schema"] = _parameters[key.TrimEnd('!')].Type switch
        {
            // A flag has one value. A generated client would offer a boolean's "false", which the agent takes for true.
            "flag" => SchemaText.Parse("\"true\"", []),
            var type => SchemaText.Parse(isPath ? "string" : type, []),
        };
        return parameter;
    }
}
