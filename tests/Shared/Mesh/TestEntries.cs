using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Graph;

namespace Praetor.Tests.Mesh;

/// <summary>Config entries from documents, without a state.</summary>
internal sealed class TestEntries(params string[] documents) : IConfigEntries
{
    private readonly ConfigEntry[] _entries = [.. documents.Select(Read).OrderBy(static entry => entry.Name, StringComparer.Ordinal)];

    public ConfigEntry? FindAny(EntryKind kind, string name) => AllOf(kind).FirstOrDefault(entry => string.Equals(entry.Name, name, StringComparison.OrdinalIgnoreCase));

    public IEnumerable<ConfigEntry> AllOf(EntryKind kind) => _entries.Where(entry => entry.Kind == kind);

    /// <summary>Returns why the entries would contradict each other after a change; empty if they would not.</summary>
    public string Refusal(EntryKind kind, string name, ConfigEntry? written)
    {
        var links = ServiceLinks.Empty.ByTarget.Begin();
        foreach (ConfigEntry entry in _entries.Where(static entry => ServiceLinks.HasLinks(entry.Kind.Name)))
            ServiceLinks.Replace(links, null, entry, changes: null);
        return EntryGraph.Refusal(this, kind, name, written, "dc1", new ServiceLinks(links.Commit())) ?? "";
    }

    /// <summary>Reads one entry.</summary>
    public static ConfigEntry Read(string document)
    {
        var json = new GoJsonReader(Encoding.UTF8.GetBytes(document));
        ConfigEntry? entry = EntryKinds.Read(json.ReadAny(), DocumentSource.State, out string refusal);
        Assert.Equal("", refusal);
        return entry!;
    }
}
