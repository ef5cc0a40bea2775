using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>Sets how many bytes the history may have; 0 turns it off. The leader takes the number from its configuration.</summary>
public sealed record LimitHistory(long MaxBytes) : ICommand<LimitHistory>
{
    public static CommandKind Kind => CommandKind.HistoryLimit;

    public void Write(FieldWriter to) => to.Int(MaxBytes);

    public static LimitHistory Read(ref FieldReader from) => new(from.Int());

    public CommandResult Apply(long index, StateBatch state)
    {
        if (!state.History.IsOn)
            state.History.BeginAt(index);
        state.History.Limit(MaxBytes);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>Deletes one key, or all with a prefix, together with their history, as if they had never existed.</summary>
/// <param name="key">Key bytes, or the prefix.</param>
/// <param name="isPrefix">True for a prefix.</param>
public readonly ref struct PurgeKeys(ReadOnlySpan<byte> key, bool isPrefix) : IClientCommand<PurgeKeys>
{
    private readonly ReadOnlySpan<byte> _key = key;

    internal ReadOnlySpan<byte> Key => _key;

    internal bool IsPrefix => isPrefix;

    public static CommandKind Kind => CommandKind.KvPurge;

    public static CommandTimers Timers => new("kvs.apply", "fsm.kvs", "purge");

    public void Write(FieldWriter to)
    {
        to.Bool(isPrefix);
        to.Raw(_key);
    }

    public static PurgeKeys Read(ref FieldReader from)
    {
        bool isPrefix = from.Bool();
        return new PurgeKeys(from.TakeRest(), isPrefix);
    }

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Write, _key, isPrefix);

    public CommandResult Apply(long index, StateBatch state) => state.Kv.Purge(index, _key, isPrefix);
}
