using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Runtime.Mesh;

/// <summary>A wanted change of one config entry. Not thread-safe.</summary>
public sealed class EntryChange
{
    private string? _refusal;
    private bool _isValidated;

    private EntryChange()
    {
    }

    /// <summary>Nothing to write.</summary>
    public static EntryChange None { get; } = new();

    /// <summary>The kind; null if there is nothing to write.</summary>
    internal EntryKind? Kind { get; private init; }

    internal string Name { get; private init; } = "";

    /// <summary>The new entry; null to delete it.</summary>
    internal ConfigEntry? Entry { get; private init; }

    /// <summary>Changes one source, in place of <see cref="Entry"/>. Optional.</summary>
    internal SetIntention? Intention { get; private init; }

    internal long? Expected { get; private init; }

    /// <summary>Creates or replaces an entry.</summary>
    /// <param name="entry">The normalized entry. It is validated before it is written.</param>
    /// <param name="expected">ModifyIndex that the stored entry must have, 0 if it must not exist. Null for any.</param>
    public static EntryChange Set(ConfigEntry entry, long? expected = null) => new() { Kind = entry.Kind, Name = entry.Name, Entry = entry, Expected = expected };

    /// <summary>Changes one source of a service-intentions entry. The caller has validated it with the current entries.</summary>
    public static EntryChange Set(SetIntention command) =>
        new() { Kind = ServiceIntentions.Description, Name = command.Destination, Intention = command };

    /// <summary>Deletes an entry. A missing one is no error.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="name">Its name; ignored for kinds with only one.</param>
    /// <param name="expected">ModifyIndex that the stored entry must have. Null for any.</param>
    public static EntryChange Delete(EntryKind kind, string name, long? expected = null) => new() { Kind = kind, Name = kind.IsNameless ? kind.OnlyName! : name, Expected = expected };

    /// <summary>Refuses the request, with a text for the client.</summary>
    public static EntryChange Refuse(string text) => new() { _refusal = text };

    /// <summary>Returns why this can never be written, or null. An entry is validated once, however often the write is tried.</summary>
    /// <param name="mayWrite">False if the caller lacks the right. Then expressions are not compiled, because that takes time.</param>
    internal string? RefusalFor(bool mayWrite)
    {
        if (Entry is null || _isValidated)
            return _refusal;
        if (!mayWrite)
            return EntryKinds.Refusal(Entry, compiles: false);
        (_refusal, _isValidated) = (EntryKinds.Refusal(Entry), true);
        return _refusal;
    }
}
