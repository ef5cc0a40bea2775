using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;

namespace Praetor.Core.Views;

/// <summary>
/// The start of an answer to a <see cref="ViewCall"/>. Items follow until its end, each with the number of a view and a
/// <see cref="DeliveryItem"/>. After a delivery, all views of the stream are as at <paramref name="Index"/>. An empty answer means that the
/// server does not know the stream.
/// </summary>
/// <param name="Number">Counts the deliveries of a stream from 0. Answers may overtake each other; the agent applies them in order.</param>
/// <param name="Epoch">Names the cluster and its last restore. Indexes of different epochs cannot be compared. Only in delivery 0.</param>
/// <param name="Index">Index of the server's state.</param>
/// <param name="Tables">Indexes of whole tables.</param>
/// <param name="IsConfirmed">The barrier of the call holds.</param>
/// <param name="Leader">What the server knows of the leader.</param>
internal readonly record struct Delivery(long Number, ulong Epoch, long Index, TableIndexes Tables, bool IsConfirmed, LeaderContact Leader)
{
    public void Write(FieldWriter writer)
    {
        writer.Int(Number);
        if (Number == 0)
            writer.UInt(Epoch);
        writer.Int(Index);
        Tables.Write(writer);
        writer.Bool(IsConfirmed);
        Leader.Write(writer);
    }

    public static Delivery Read(ref FieldReader reader)
    {
        long number = reader.Index();
        ulong epoch = number == 0 ? reader.UInt() : 0;
        return new(number, epoch, reader.Index(), TableIndexes.Read(ref reader), reader.Bool(), LeaderContact.Read(ref reader));
    }
}

/// <summary>
/// What a delivery says about one view. Rows are a count, and for each its key and its value; an empty value removes the row.
/// Wire format: existing values never change.
/// </summary>
internal enum DeliveryItem : byte
{
    /// <summary>The head, and the rows that have changed.</summary>
    Changes = 1,

    /// <summary>The rights unless the agent knows them, the buckets of its digest that differ, the head, and all rows of those.</summary>
    Snapshot = 2,

    /// <summary>A <see cref="ViewEnd"/>.</summary>
    End = 3,

    /// <summary>A snapshot without its rows. They follow among the real changes.</summary>
    Outline = 4,

    /// <summary>The changes with which an outline is complete.</summary>
    LastPiece = 5,
}

/// <summary>What a server knows of the leader.</summary>
/// <param name="IsKnown">True while it knows one.</param>
/// <param name="AgeMs">The age of its state: the time since the last heartbeat whose commit index it has applied.</param>
public readonly record struct LeaderContact(bool IsKnown, long AgeMs)
{
    /// <summary>A server has lost its leader after this time without contact. Most elections take less.</summary>
    public const int LostMs = 1000;

    /// <summary>A server is behind from this age on. A burst of writes or a pause of a busy machine causes less.</summary>
    public const int BehindMs = 5000;

    /// <summary>True if a leader stands behind its state.</summary>
    public bool IsCurrent => IsKnown && AgeMs < BehindMs;

    /// <summary>True if it has had no leader for longer than most elections take.</summary>
    public bool IsLost => !IsKnown && AgeMs >= LostMs;

    /// <summary>True if its state was current just now. The followers of a dead one still know it for a while.</summary>
    public bool IsRecent => IsKnown && AgeMs < LostMs / 2;

    /// <summary>Returns the contact of a server. One that does not vote never forgets its leader, so silence counts, too.</summary>
    public static LeaderContact Of(string? leaderId, long silenceMs, long ageMs) => new(leaderId is not null && silenceMs < LostMs, ageMs);

    /// <summary>Returns what a server that stands aside tells its agents. Those of all releases leave a server that says so.</summary>
    public LeaderContact AsLost() => new(IsKnown: false, Math.Max(AgeMs, LostMs));

    /// <summary>Returns the contact that a delivery reports.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static LeaderContact OfDelivery(ReadOnlySpan<byte> delivery)
    {
        var reader = new FieldReader(delivery);
        return Delivery.Read(ref reader).Leader;
    }

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static LeaderContact Read(ref FieldReader reader) => new(reader.Bool(), reader.Index());

    /// <summary>Writes the wire format.</summary>
    public void Write(FieldWriter writer)
    {
        writer.Bool(IsKnown);
        writer.Int(Math.Max(AgeMs, 0));
    }
}

/// <summary>What a view has besides rows. The agent computes none of it.</summary>
/// <param name="Index">Index of the topic; 0 if it has none of its own, because it does not exist.</param>
/// <param name="IndexWithoutChecks">The same for answers without checks.</param>
/// <param name="Name">The name as it was registered, where answers show it.</param>
/// <param name="HasHidden">True if rows are left out for lack of a right.</param>
internal readonly record struct ViewHead(long Index, long IndexWithoutChecks = 0, string Name = "", bool HasHidden = false)
{
    /// <summary>Servers that have loaded different snapshots have different indexes for the same rows. Clients see the higher.</summary>
    public ViewHead After(ViewHead before) => Index == 0
        ? this
        : this with { Index = Math.Max(Index, before.Index), IndexWithoutChecks = Math.Max(IndexWithoutChecks, before.IndexWithoutChecks) };

    public void Write(FieldWriter writer)
    {
        writer.Int(Index);
        writer.Int(IndexWithoutChecks);
        writer.Text(Name);
        writer.Bool(HasHidden);
    }

    public static ViewHead Read(ref FieldReader reader) => new(reader.Index(), reader.Index(), reader.Text(), reader.Bool());
}

/// <summary>The indexes of whole tables, which answers about missing things show. They wake no watcher. Immutable.</summary>
internal sealed class TableIndexes
{
    private readonly long[] _all;

    private TableIndexes(long[] all) => _all = all;

    public static TableIndexes None { get; } = Of(StateRoot.Empty);

    public CatalogIndexes Catalog => new(_all[0], _all[1], _all[2], _all[3], _all[4], _all[5]);

    public KvIndexes Kv => new(_all[6], 0, _all[7]);

    public long ConfigEntries => _all[8];

    public long RestoredAt => _all[9];

    public static TableIndexes Of(StateRoot root)
    {
        (long nodes, long services, long checks, long serviceVanished, long nodeRemoved, long endpointsVanished) = root.Catalog.Indexes;
        return new([
            nodes, services, checks, serviceVanished, nodeRemoved, endpointsVanished, root.Kv.TableIndex, root.Kv.Indexes.Reaped,
            root.ConfigEntries.Index, root.RestoredAt]);
    }

    /// <summary>Returns the higher of each index; the earlier object if none has risen.</summary>
    public TableIndexes After(TableIndexes before)
    {
        long[] higher = new long[_all.Length];
        for (int i = 0; i < higher.Length; i++)
            higher[i] = Math.Max(_all[i], before._all[i]);
        return higher.AsSpan().SequenceEqual(before._all) ? before : new TableIndexes(higher);
    }

    public void Write(FieldWriter writer) => writer.List(_all, static (to, index) => to.Int(index));

    /// <summary>A later release may send more indexes.</summary>
    public static TableIndexes Read(ref FieldReader reader)
    {
        long[]? all = reader.List(1, static (ref from) => from.Index());
        Array.Resize(ref all, None._all.Length);
        return new TableIndexes(all);
    }
}
