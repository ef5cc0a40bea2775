using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Agent;

/// <summary>The config entries that an agent has received for a proxy. Immutable.</summary>
public sealed class ReceivedEntries(ConfigEntry[] entries) : IConfigEntries
{
    /// <summary>The topic of proxy-defaults.</summary>
    public static Topic<ConfigEntry[]> OfAllProxies { get; } = TopicOf(ProxyDefaults.Description, names: null);

    /// <summary>Returns the topic of the entries of a kind with these names, or with any.</summary>
    public static Topic<ConfigEntry[]> TopicOf(EntryKind kind, string[]? names)
    {
        string filter = names is null ? ""
            : "?filter=" + Uri.EscapeDataString(string.Join(" or ", names.Select(static name => $"Name == \"{name}\"")));
        return new($"/v1/config/{kind.Name}{filter}", SubscriptionPolicy.CentralDefaults)
        {
            View = new(ViewKind.ConfigEntries, kind.Name),
            FromState = root => Find(root, kind, names),
            FromBody = ReadAll,
            Lingers = true,
        };
    }

    /// <inheritdoc/>
    public ConfigEntry? FindAny(EntryKind kind, string name) =>
        Array.Find(entries, entry => entry.Kind == kind && string.Equals(entry.Name, name, StringComparison.OrdinalIgnoreCase));

    /// <inheritdoc/>
    public IEnumerable<ConfigEntry> AllOf(EntryKind kind) => entries.Where(entry => entry.Kind == kind);

    private static DatacenterAnswer<ConfigEntry[]> Find(StateRoot root, EntryKind kind, string[]? names)
    {
        EntryTable table = root.ConfigEntries;
        ConfigEntry[] found = [.. (names?.Select(name => table.FindAny(kind, name)).OfType<ConfigEntry>() ?? table.AllOf(kind))
            .Where(entry => root.Viewer is not { } viewer || EntryAccess.MissingRead(viewer.Rights, kind.Name, entry.Name) is null)];
        return new(found, Math.Max(1, table.IndexOf(kind.Name))) { Bytes = found.Length * IntPtr.Size };
    }

    private static ConfigEntry[] ReadAll(ReadOnlyMemory<byte> body) => new GoJsonReader(body.Span).ReadAny() is List<object?> documents
        ? [.. documents.Select(static document => EntryKinds.Read(document, DocumentSource.State, out _)).OfType<ConfigEntry>()]
        : [];
}
