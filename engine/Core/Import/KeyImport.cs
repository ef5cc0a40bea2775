using System.Buffers;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.Import;

/// <summary>Keys and tombstones (consul-snapshot 4.2). There may be millions of keys, so they are read in place and never kept.</summary>
internal sealed class KeyImport(ImportContext context, SessionFates sessions, KeyDifference? difference)
{
    /// <summary>Room for what accompanies a value in a part of a restore.</summary>
    private const int MarginBytes = 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _previous = new();
    private readonly List<HeldKey> _held = [];
    private readonly DelayImport _delays = new(context);
    private long _count;
    private long _index;

    /// <summary>Checks a key in the first pass.</summary>
    public void Count(ReadOnlySpan<byte> record)
    {
        var key = new ConsulKey(record);
        _index = Math.Max(_index, Math.Max(key.Entry.CreateIndex, key.Entry.ModifyIndex));
        if (key.Obstacle is { } obstacle)
        {
            context.Report.LeftOut.Add(obstacle, Encoding.UTF8.GetString(key.Name));
            return;
        }

        // The order proves that no key occurs twice.
        if (key.Name.SequenceCompareTo(_previous.WrittenSpan) <= 0)
            throw new InvalidDataException("its key is empty, repeated or out of order");
        _previous.ResetWrittenCount();
        _previous.Write(key.Name);
        _count++;
        _delays.See(key.Name, key.Entry);
        if (!key.UnknownField.IsEmpty)
            context.Report.LeftOut.Add(ConsulImport.UnknownFields, $"key: {Encoding.UTF8.GetString(key.UnknownField)}");
        if (key.Entry.Session is { } session)
        {
            // What becomes of it is known only at the end.
            byte[] kept = difference is null ? [] : record.ToArray();
            context.Charge(ConsulImport.ObjectBytes + (2L * (key.Name.Length + session.Length)) + kept.Length);
            _held.Add(new HeldKey(Encoding.UTF8.GetString(key.Name), session, kept));
        }
        else
        {
            difference?.Compare(key.Name, key.Entry, key.Value);
        }
    }

    public void AddTombstone(PackMap from)
    {
        byte[] key = from.Bytes("Key");
        context.State.Kv.RestoreTombstone(key, from.ModifyIndex, tree: key is [] or [.., (byte)'/']);
        context.Raise("tombstones", from.ModifyIndex);
    }

    public void Finish()
    {
        foreach (HeldKey key in _held)
        {
            if (difference is not null && new ConsulKey(key.Record) is var whole && whole.EntryAfter(sessions) is { } entry)
                difference.Send(whole.Name, entry, whole.Value);
            if (sessions.Deleting.Contains(key.Session))
            {
                context.Report.LeftOut.Add("keys that end with a session that is left out", key.Name);
                _count--;
            }
            else if (!sessions.Kept.Contains(key.Session))
            {
                context.Report.Changed.Add("locks that are released, because their session is missing", key.Name);
            }
        }

        _delays.Finish(sessions);
        context.Raise("kvs", _index);
        context.State.Kv.RestoreIndexes(new KvIndexes(context.IndexOf("kvs"), context.IndexOf("tombstones"), Reaped: 0));
        context.Report.Imported.Add("keys", count: _count);
    }

    /// <summary>Writes a key as a snapshot record in the second pass, or nothing if it is left out.</summary>
    public static void Translate(ReadOnlySpan<byte> record, SessionFates fates, FieldWriter to)
    {
        var key = new ConsulKey(record);
        if (key.Obstacle is null && key.EntryAfter(fates) is { } entry)
            Write(key.Name, entry, key.Value, to);
    }

    /// <summary>Writes a snapshot record.</summary>
    public static void Write(ReadOnlySpan<byte> key, KvEntry entry, ReadOnlySpan<byte> value, FieldWriter to)
    {
        to.Byte((byte)SnapshotTag.KvEntry);
        to.Bytes(key);
        KvSnapshot.WriteFields(to, entry);
        to.Raw(value);
    }

    private sealed record HeldKey(string Name, string Session, byte[] Record);

    private readonly ref struct ConsulKey
    {
        public ConsulKey(ReadOnlySpan<byte> record)
        {
            var reader = new PackReader(record);
            ulong created = 0, modified = 0, locks = 0, flags = 0;
            string? session = null;
            for (ulong fields = reader.Head(PackKind.Map); fields > 0; fields--)
            {
                ReadOnlySpan<byte> name = reader.Bytes();
                if (name.SequenceEqual("Key"u8))
                    Name = reader.Bytes();
                else if (name.SequenceEqual("Value"u8))
                    Value = reader.Bytes();
                else if (name.SequenceEqual("CreateIndex"u8))
                    created = reader.Head(PackKind.Unsigned);
                else if (name.SequenceEqual("ModifyIndex"u8))
                    modified = reader.Head(PackKind.Unsigned);
                else if (name.SequenceEqual("LockIndex"u8))
                    locks = reader.Head(PackKind.Unsigned);
                else if (name.SequenceEqual("Flags"u8))
                    flags = reader.Head(PackKind.Unsigned);
                else if (name.SequenceEqual("Session"u8))
                    session = reader.Bytes() is { IsEmpty: false } id ? Encoding.UTF8.GetString(id) : null;
                else if (name.SequenceEqual("Namespace"u8) || name.SequenceEqual("Partition"u8))
                    Obstacle = ImportContext.IsForeign(reader.Bytes()) ? "keys in namespaces or partitions of Consul Enterprise" : Obstacle;
                else if (!PackMap.IsZero(reader.Value()))
                    UnknownField = name;
            }

            if (Value.Length > UploadLimits.MaxValueBytes || record.Length > UploadLimits.MaxValueBytes + MarginBytes)
                Obstacle = "keys whose values are too large";
            Entry = new KvEntry { CreateIndex = PackMap.IndexOf(created), ModifyIndex = PackMap.IndexOf(modified), LockIndex = PackMap.IndexOf(locks), Flags = flags, Session = session };
        }

        public ReadOnlySpan<byte> Name { get; }

        public ReadOnlySpan<byte> Value { get; }

        public ReadOnlySpan<byte> UnknownField { get; }

        public KvEntry Entry { get; }

        /// <summary>Why the key is left out; null if it is imported.</summary>
        public string? Obstacle { get; }

        /// <summary>The entry as it is imported; null if the key ends with its session.</summary>
        public KvEntry? EntryAfter(SessionFates fates) => Entry.Session is not { } session || fates.Kept.Contains(session) ? Entry
            : fates.Deleting.Contains(session) ? null
            : Entry with { Session = null };
    }
}
