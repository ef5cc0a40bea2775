using System.Text.Json.Nodes;

namespace Praetor.Api.Manual.Generator;

/// <summary>The content of meanings.txt: the descriptions of the members that have no declaration in C#.</summary>
internal sealed class Meanings
{
    private readonly Dictionary<string, string> _texts = [];
    private readonly HashSet<string> _used = [];

    public Meanings()
    {
        foreach ((string keys, string text) in DataFile.Pairs("meanings.txt", ": "))
        {
            foreach (string key in keys.Split(' '))
            {
                if (!_texts.TryAdd(key, text))
                    throw new FormatException($"meanings.txt describes {key} twice.");
            }
        }
    }

    /// <summary>The keys that have described nothing so far.</summary>
    public IEnumerable<string> Unused => _texts.Keys.Except(_used);

    /// <summary>Describes the members of a schema, and those inside them. A key with the whole path replaces a description.</summary>
    public void AddTo(JsonObject schema, string path)
    {
        foreach ((string name, JsonObject member) in SchemaTree.MembersOf(SchemaTree.ItemOf(schema)))
        {
            string inner = $"{path}.{name}";
            IEnumerable<string> keys = member["description"] is null ? [inner, .. WildcardsOf(inner)] : [inner];
            if (keys.FirstOrDefault(_texts.ContainsKey) is { } key)
            {
                member["description"] = _texts[key];
                _used.Add(key);
            }

            AddTo(member, inner);
        }
    }

    /// <summary>Returns <c>*.B.C</c> and <c>*.C</c> for <c>A.B.C</c>.</summary>
    private static IEnumerable<string> WildcardsOf(string path) =>
        Enumerable.Range(0, path.Length).Where(at => path[at] == '.').Select(at => $"*{path[at..]}");
}
