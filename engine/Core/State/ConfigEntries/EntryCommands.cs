using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.ConfigEntries;

/// <summary>
/// Creates or replaces a config entry. The writer has validated it together with all other entries; it is only applied if none of them has changed since. So all servers
/// decide the same, also if their releases validate differently.
/// </summary>
/// <param name="Record">The entry, without indexes.</param>
/// <param name="CheckedAt"><see cref="EntryTable.Index"/> of the entries that it was validated with.</param>
public sealed record SetEntry(EntryRecord Record, long CheckedAt) : IClientCommand<SetEntry>
{
    public static CommandKind Kind => CommandKind.ConfigEntrySet;

    public static CommandTimers Timers => new("config_entry.apply", "fsm.config_entry", "upsert");

    public void Write(FieldWriter to)
    {
        to.Int(CheckedAt);
        Record.Write(to);
    }

    public static SetEntry Read(ref FieldReader from)
    {
        long checkedAt = from.Int();
        return new SetEntry(EntryRecord.Read(ref from), checkedAt);
    }

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => EntryAccess.MissingWrite(rights, Record.Kind, Record.Name, Record.Entry);

    public CommandResult Apply(long index, StateBatch state)
    {
        CommandResult result = state.ConfigEntries.Set(index, Record, CheckedAt, out bool isNew);
        if (isNew && VirtualIps.IsNeededBy(Record.Kind, Record.Name))
            state.Catalog.VirtualIps.Hold(index, Record.Name);
        if (result.IsApplied && Record.Kind == ServiceKinds.TerminatingGateway)
            state.Catalog.Link(index, Record.Name, Record.LinkedServices);
        return result;
    }
}

/// <summary>Deletes a config entry, under the same condition as <see cref="SetEntry"/>. Deleting a missing one succeeds.</summary>
public sealed partial record DeleteEntry([Field(2)] string EntryKind, [Field(3)] string Name, [Field(1)] long CheckedAt)
    : IClientCommand<DeleteEntry>
{
    public static CommandKind Kind => CommandKind.ConfigEntryDelete;

    public static CommandTimers Timers => new("config_entry.apply", "fsm.config_entry", "delete");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial DeleteEntry Read(ref FieldReader from);

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => EntryAccess.MissingWrite(rights, EntryKind, Name, null);

    public CommandResult Apply(long index, StateBatch state)
    {
        CommandResult result = state.ConfigEntries.Delete(index, EntryKind, Name, CheckedAt, out bool isRemoved);
        if (isRemoved && VirtualIps.IsNeededBy(EntryKind, Name))
            state.Catalog.VirtualIps.Release(index, Name);
        if (isRemoved && EntryKind == ServiceKinds.TerminatingGateway)
            state.Catalog.Link(index, Name, []);
        return result;
    }
}

/// <summary>
/// Sets or removes one source of this cluster in a stored service-intentions entry, under the same condition as <see cref="SetEntry"/>.
/// The entry becomes what that command would have stored.
/// </summary>
/// <param name="Destination">Name of the entry.</param>
/// <param name="Source">Name of the source.</param>
/// <param name="Text">The source as its entry stores it; empty to remove it.</param>
/// <param name="CheckedAt"><see cref="EntryTable.Index"/> of the entries that it was validated with.</param>
public sealed partial record SetIntention(
    [Field(2)] string Destination, [Field(3)] string Source, [Field(4)] ReadOnlyMemory<byte> Text, [Field(1)] long CheckedAt)
    : IClientCommand<SetIntention>
{
    public static CommandKind Kind => CommandKind.IntentionSet;

    public static CommandTimers Timers => SetEntry.Timers;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetIntention Read(ref FieldReader from);

    public AclRight? MissingRight(Authorizer rights, StateRoot root) =>
        EntryAccess.MissingWrite(rights, ServiceIntentions.Description.Name, Destination, null);

    public CommandResult Apply(long index, StateBatch state) => state.ConfigEntries.Set(index, this);

    /// <summary>False if the source is stored like this already.</summary>
    public bool Changes(EntryTable entries) => !Text.Span.SequenceEqual(StoredText(entries));

    /// <summary>The source before this command; empty if there is none.</summary>
    internal byte[] StoredText(EntryTable entries) =>
        IntentionMatches.SourceOf(entries.Find(ServiceIntentions.Description, Destination), Source) is { } stored
            ? SourceList.TextOf(stored)
            : [];
}
