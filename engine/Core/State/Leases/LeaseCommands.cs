using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Leases;

/// <summary>A write that gives its key a lease, or renews it (leases 1.1). The value is the end of the encoding.</summary>
public readonly ref struct SetLeasedKey(int ttlMs, SetKey write) : IClientCommand<SetLeasedKey>
{
    private readonly SetKey _write = write;

    internal SetKey Set => _write;

    public static CommandKind Kind => CommandKind.KvSetLeased;

    public static CommandTimers Timers => SetKey.Timers;

    public void Write(FieldWriter to)
    {
        to.Int(ttlMs);
        _write.Write(to);
    }

    public static SetLeasedKey Read(ref FieldReader from) => new(Lease.ReadTtl(ref from), SetKey.Read(ref from));

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => _write.MissingRight(rights, root);

    public CommandResult Apply(long index, StateBatch state) => _write.Apply(index, state, new Lease(ttlMs, index));
}

/// <summary>A registration that gives a lease to its service, or without one to its node, or renews it (leases 1.2).</summary>
public sealed record RegisterLeased(int TtlMs, RegisterRequest Request) : IClientCommand<RegisterLeased>
{
    public static CommandKind Kind => CommandKind.CatalogRegisterLeased;

    public static CommandTimers Timers => RegisterRequest.Timers;

    public void Write(FieldWriter to)
    {
        to.Int(TtlMs);
        Request.Write(to);
    }

    public static RegisterLeased Read(ref FieldReader from) => new(Lease.ReadTtl(ref from), RegisterRequest.Read(ref from));

    /// <summary>The renewal of a node needs the right to it, although it changes nothing.</summary>
    public AclRight? MissingRight(Authorizer rights, StateRoot root) =>
        (Request.Service is null ? CatalogRights.OfNode(rights, root.Catalog, Request.Node) : null) ?? Request.MissingRight(rights, root);

    public CommandResult Apply(long index, StateBatch state) => Request.Apply(index, state, TtlMs);
}

/// <summary>
/// Removes objects whose leases are over (leases 1.3). It names indexes and no objects, so a renewal that enters the log first takes its object out of reach.
/// </summary>
/// <param name="Restore">The <see cref="StateRoot.LastRestore"/> that the leader saw. Leases of a later restore have old indexes, but their time begins anew.</param>
/// <param name="Limit">Maximum number of leases that end.</param>
/// <param name="Due">The times of queues, each with an index that was applied at least that long ago.</param>
public sealed record ExpireLeases(string Restore, int Limit, Lease[] Due) : ICommand<ExpireLeases>
{
    public static CommandKind Kind => CommandKind.LeasesExpire;

    public void Write(FieldWriter to)
    {
        to.Text(Restore);
        to.Int(Limit);
        to.UInt((ulong)Due.Length + 1);
        foreach (Lease due in Due)
        {
            to.Int(due.TtlMs);
            to.Int(due.Renewed);
        }
    }

    public static ExpireLeases Read(ref FieldReader from) =>
        new(from.Text(), from.Int32(), from.List(2, static (ref reader) => new Lease(reader.Int32(), reader.Int())) ?? []);

    public CommandResult Apply(long index, StateBatch state)
    {
        if (Restore != state.Root.LastRestore)
            return new CommandResult(index, CommandOutcome.NotApplied);
        int left = Limit;
        foreach (Lease due in Due)
        {
            while (left > 0 && state.Leases.ExpireOldest(index, due))
                left--;
        }

        return new CommandResult(index, CommandOutcome.Applied, Payload: BitConverter.GetBytes(Limit - left));
    }

    /// <summary>Number of leases that an applied command has ended.</summary>
    public static int CountOf(CommandResult result) => BitConverter.ToInt32(result.Payload);
}
