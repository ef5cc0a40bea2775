using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Binding;

/// <summary>Notes which entries a binding looks for, also missing ones. No other entry can change its result. Not thread-safe.</summary>
public sealed class BindingInputs(IConfigEntries entries) : IConfigEntries
{
    private readonly HashSet<string> _wholeKinds = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _namesByKind = new(StringComparer.Ordinal);

    /// <summary>True if a change of this entry can change the binding.</summary>
    public bool Contains(string kind, string name) =>
        _wholeKinds.Contains(kind) || _namesByKind.GetValueOrDefault(kind)?.Contains(name.ToLowerInvariant()) == true;

    /// <inheritdoc/>
    public ConfigEntry? FindAny(EntryKind kind, string name)
    {
        if (!_namesByKind.TryGetValue(kind.Name, out HashSet<string>? names))
            _namesByKind.Add(kind.Name, names = new(StringComparer.Ordinal));
        names.Add(name.ToLowerInvariant());
        return entries.FindAny(kind, name);
    }

    /// <inheritdoc/>
    public IEnumerable<ConfigEntry> AllOf(EntryKind kind)
    {
        _wholeKinds.Add(kind.Name);
        return entries.AllOf(kind);
    }
}
