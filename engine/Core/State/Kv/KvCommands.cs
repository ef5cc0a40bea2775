using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Leases;

namespace Praetor.Core.State.Kv;

// The most frequent commands are ref structs on the bytes of the log, so that applying one copies nothing.

/// <summary>
/// A write with or without a condition. The value is the end of the encoding, so a request body can be read directly behind the other
/// fields.
/// </summary>
/// <param name="key">Key bytes.</param>
/// <param name="flags">Client flags.</param>
/// <param name="casIndex">null: no condition; 0: only if the key is missing; otherwise only if ModifyIndex matches.</param>
/// <param name="value">The value. Omit it to append it to the encoded command.</param>
public readonly ref struct SetKey(ReadOnlySpan<byte> key, ulong flags, long? casIndex, ReadOnlySpan<byte> value = default) : IClientCommand<SetKey>
{
    private readonly ReadOnlySpan<byte> _key = key;
    private readonly ReadOnlySpan<byte> _value = value;

    internal ReadOnlySpan<byte> Key => _key;

    internal int ValueLength => _value.Length;

    public static CommandKind Kind => CommandKind.KvSet;

    public static CommandTimers Timers => new("kvs.apply", "fsm.kvs", "set");

    public void Write(FieldWriter to)
    {
        to.UInt(flags);
        to.OptionalInt(casIndex);
        to.Bytes(_key);
        to.Raw(_value);
    }

    public static SetKey Read(ref FieldReader from)
    {
        ulong flags = from.UInt();
        long? casIndex = from.OptionalInt();
        return new SetKey(from.Bytes(), flags, casIndex, from.TakeRest());
    }

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Write, _key);

    public CommandResult Apply(long index, StateBatch state) => Apply(index, state, lease: default);

    internal CommandResult Apply(long index, StateBatch state, Lease lease) => state.Kv.Set(index, _key, _value, flags, casIndex, lease);
}

/// <summary>
/// The fields of a write that acquires or releases a key. The value is the end of the encoding, as in <see cref="SetKey"/>.
/// </summary>
/// <param name="key">Key bytes.</param>
/// <param name="flags">Client flags.</param>
/// <param name="session">Id of the session, as the client sent it.</param>
/// <param name="value">The value. Omit it to append it to the encoded command.</param>
public readonly ref struct LockFields(ReadOnlySpan<byte> key, ulong flags, string session, ReadOnlySpan<byte> value = default)
{
    internal readonly ReadOnlySpan<byte> Key = key;
    internal readonly ReadOnlySpan<byte> Value = value;
    internal readonly ulong Flags = flags;
    internal readonly string Session = session;

    internal void Write(FieldWriter to)
    {
        to.UInt(Flags);
        to.Text(Session);
        to.Bytes(Key);
        to.Raw(Value);
    }

    internal static LockFields Read(ref FieldReader from)
    {
        ulong flags = from.UInt();
        string session = from.Text();
        return new LockFields(from.Bytes(), flags, session, from.TakeRest());
    }
}

/// <summary>A write that acquires a key for a session.</summary>
public readonly ref struct AcquireKey(LockFields fields) : IClientCommand<AcquireKey>
{
    private readonly LockFields _fields = fields;

    public static CommandKind Kind => CommandKind.KvAcquire;

    public static CommandTimers Timers => new("kvs.apply", "fsm.kvs", "lock");

    public void Write(FieldWriter to) => _fields.Write(to);

    public static AcquireKey Read(ref FieldReader from) => new(LockFields.Read(ref from));

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Write, _fields.Key);

    /// <summary>Checks first the lock-delay, then the session, then the key (http-core 7.4).</summary>
    public CommandResult Apply(long index, StateBatch state)
    {
        if (state.Sessions.IsDelayed(_fields.Key))
            return new CommandResult(index, CommandOutcome.NotApplied);
        if (_fields.Session.Length == 0)
            return new CommandResult(index, CommandOutcome.Refused, "missing session");
        return state.Sessions.Find(_fields.Session) is { } session
            ? state.Kv.Acquire(index, _fields.Key, _fields.Value, _fields.Flags, session.Id)
            : new CommandResult(index, CommandOutcome.Refused, $"invalid session {GoQuote.Quote(_fields.Session)}");
    }
}

/// <summary>A write that releases a key.</summary>
public readonly ref struct ReleaseKey(LockFields fields) : IClientCommand<ReleaseKey>
{
    private readonly LockFields _fields = fields;

    public static CommandKind Kind => CommandKind.KvRelease;

    public static CommandTimers Timers => new("kvs.apply", "fsm.kvs", "unlock");

    public void Write(FieldWriter to) => _fields.Write(to);

    public static ReleaseKey Read(ref FieldReader from) => new(LockFields.Read(ref from));

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Write, _fields.Key);

    public CommandResult Apply(long index, StateBatch state)
    {
        if (_fields.Session.Length == 0)
            return new CommandResult(index, CommandOutcome.Refused, "missing session");
        return state.Sessions.Find(_fields.Session) is { } session
            ? state.Kv.Release(index, _fields.Key, _fields.Value, _fields.Flags, session.Id)
            : new CommandResult(index, CommandOutcome.NotApplied);
    }
}

/// <summary>Deletes one key.</summary>
/// <param name="key">Key bytes.</param>
/// <param name="casIndex">null: no condition; otherwise only if the key is missing or its ModifyIndex matches.</param>
public readonly ref struct DeleteKey(ReadOnlySpan<byte> key, long? casIndex) : IClientCommand<DeleteKey>
{
    private readonly ReadOnlySpan<byte> _key = key;

    internal ReadOnlySpan<byte> Key => _key;

    public static CommandKind Kind => CommandKind.KvDelete;

    public static CommandTimers Timers => new("kvs.apply", "fsm.kvs", "delete");

    public void Write(FieldWriter to)
    {
        to.OptionalInt(casIndex);
        to.Raw(_key);
    }

    public static DeleteKey Read(ref FieldReader from)
    {
        long? casIndex = from.OptionalInt();
        return new DeleteKey(from.TakeRest(), casIndex);
    }

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Write, _key);

    public CommandResult Apply(long index, StateBatch state) => state.Kv.Delete(index, _key, casIndex);
}

/// <summary>Deletes all keys with a prefix.</summary>
public readonly ref struct DeleteTree(ReadOnlySpan<byte> prefix) : IClientCommand<DeleteTree>
{
    private readonly ReadOnlySpan<byte> _prefix = prefix;

    internal ReadOnlySpan<byte> Prefix => _prefix;

    public static CommandKind Kind => CommandKind.KvDeleteTree;

    public static CommandTimers Timers => new("kvs.apply", "fsm.kvs", "delete-tree");

    public void Write(FieldWriter to) => to.Raw(_prefix);

    public static DeleteTree Read(ref FieldReader from) => new(from.TakeRest());

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Write, _prefix, isPrefix: true);

    public CommandResult Apply(long index, StateBatch state) => state.Kv.DeleteTree(index, _prefix.ToArray());
}

/// <summary>Removes tombstones up to an index. The leader decides when they are old enough.</summary>
public readonly record struct ReapTombstones(long ThroughIndex) : ICommand<ReapTombstones>
{
    public static CommandKind Kind => CommandKind.KvReapTombstones;

    public static CommandTimers Timers => new(Applied: "fsm.tombstone", Operation: "reap");

    public void Write(FieldWriter to) => to.Int(ThroughIndex);

    public static ReapTombstones Read(ref FieldReader from) => new(from.Int());

    public CommandResult Apply(long index, StateBatch state) => state.Kv.ReapTombstones(index, ThroughIndex);
}
