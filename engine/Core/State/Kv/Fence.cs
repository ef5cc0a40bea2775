using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Kv;

/// <summary>
/// One acquisition of a lock (leases 2). LockIndex alone can repeat: it starts again when the key is deleted, or written without its session.
/// </summary>
/// <param name="Key">The key of the lock.</param>
/// <param name="LockIndex">Its LockIndex after the acquisition.</param>
/// <param name="CreateIndex">Its CreateIndex; 0 in the short form.</param>
/// <param name="Session">The holder; empty in the short form.</param>
public sealed record Fence(byte[] Key, long LockIndex, long CreateIndex = 0, string Session = "")
{
    /// <summary>Returns why a write is refused, or null while the acquisition lasts.</summary>
    internal string? Refusal(KvBatch keys)
    {
        bool isShort = Session.Length == 0;
        string? reason = !keys.TryGet(Key, out KvEntry? entry) || entry.Session is null ? "is not held"
            : entry.LockIndex == 0 ? "was overwritten without a fence"
            : entry.LockIndex != LockIndex || !(isShort || (entry.CreateIndex == CreateIndex && Session.Equals(entry.Session, StringComparison.OrdinalIgnoreCase))) ? "has changed hands"
            : isShort && keys.HasTombstone(Key) ? "was deleted and created again: use fence=LOCKINDEX:CREATEINDEX:SESSION"
            : null;
        return reason is null ? null : $"Fenced off: lock {GoQuote.Quote(Encoding.UTF8.GetString(Key))} {reason}";
    }
}

/// <summary>The header of a write that is applied only while its fence holds.</summary>
/// <param name="fence">The fence.</param>
/// <param name="command">The encoded write. Omit it to append it; its rights are checked separately.</param>
public readonly ref struct FencedWrite(Fence fence, ReadOnlySpan<byte> command = default) : IClientCommand<FencedWrite>
{
    /// <summary>The encoded write.</summary>
    public ReadOnlySpan<byte> Command { get; } = command;

    public static CommandKind Kind => CommandKind.Fenced;

    public void Write(FieldWriter to)
    {
        to.Bytes(fence.Key);
        to.Int(fence.LockIndex);
        to.Int(fence.CreateIndex);
        to.Text(fence.Session);
        to.Raw(Command);
    }

    public static FencedWrite Read(ref FieldReader from)
    {
        var fence = new Fence(from.Bytes().ToArray(), from.Int(), from.Int(), from.Text());
        return !from.AtEnd && CanBeFenced((CommandKind)from.Rest[0]) ? new FencedWrite(fence, from.TakeRest()) : throw new InvalidDataException("a fence without a write");
    }

    /// <summary>The answer reveals the state of the lock.</summary>
    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.MissingKey(AclLevel.Read, fence.Key);

    public CommandResult Apply(long index, StateBatch state)
    {
        if (fence.Refusal(state.Kv) is { } refusal)
            return new CommandResult(index, CommandOutcome.FencedOff, refusal);
        state.IsFenced = true;
        CommandResult result = CommandTable.Apply(index, Command, state);
        state.IsFenced = false;
        return result;
    }

    // No header is among them, so commands cannot be nested without end.
    private static bool CanBeFenced(CommandKind kind) => kind is CommandKind.KvSet or CommandKind.KvSetLeased or CommandKind.KvAcquire or CommandKind.KvRelease
        or CommandKind.KvDelete or CommandKind.KvDeleteTree or CommandKind.KvPurge or CommandKind.Txn;
}
