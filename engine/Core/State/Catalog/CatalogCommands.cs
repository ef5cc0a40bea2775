using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Core.State.Catalog;

/// <summary>A decoded catalog/register request with defaults. Applied atomically.</summary>
public sealed record RegisterRequest : IClientCommand<RegisterRequest>
{
    /// <summary>The node; its indexes are ignored.</summary>
    public required NodeRecord Node { get; init; }

    /// <summary>True to leave an existing node unchanged.</summary>
    public bool SkipNodeUpdate { get; init; }

    /// <summary>The service; its Node is ignored. Optional.</summary>
    public ServiceRecord? Service { get; init; }

    /// <summary>The checks; their Node may be empty.</summary>
    public IReadOnlyList<CheckRecord> Checks { get; init; } = [];

    /// <summary>True if the request sets, renews or ends the lease of its node (leases 1.2). An agent that takes a node over ends it.</summary>
    internal bool DecidesNodeLease => (Service is null && !SkipNodeUpdate) || IsOfAgent;

    internal bool IsOfAgent => Checks.Any(static check => check is { CheckId: CatalogBatch.AgentCheck, ServiceId: "" });

    public static CommandKind Kind => CommandKind.CatalogRegister;

    public static CommandTimers Timers => new("catalog.register", "fsm.register");

    public void Write(FieldWriter to)
    {
        CatalogCodec.Write(to, Node, withIndexes: false);
        to.Bool(SkipNodeUpdate);
        to.Bool(Service is not null);
        if (Service is not null)
            CatalogCodec.Write(to, Service, withIndexes: false);
        to.List(Checks, static (to, check) => CatalogCodec.Write(to, check, withIndexes: false));
    }

    public static RegisterRequest Read(ref FieldReader from)
    {
        NodeRecord node = CatalogCodec.ReadNode(ref from, withIndexes: false);
        bool skipNodeUpdate = from.Bool();
        ServiceRecord? service = from.Bool() ? CatalogCodec.ReadService(ref from, withIndexes: false) : null;
        CheckRecord[] checks = from.List(10, static (ref from) => CatalogCodec.ReadCheck(ref from, withIndexes: false)) ?? [];
        return new RegisterRequest { Node = node, SkipNodeUpdate = skipNodeUpdate, Service = service, Checks = checks };
    }

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => CatalogRights.Missing(rights, root.Catalog, this);

    public CommandResult Apply(long index, StateBatch state) => Apply(index, state, leaseMs: 0);

    internal CommandResult Apply(long index, StateBatch state, int leaseMs)
    {
        CommandResult result = state.Catalog.Register(index, this, leaseMs);
        state.FollowLosses(index);
        return result;
    }
}

/// <summary>
/// A decoded catalog/deregister request. Removes the service if ServiceId is set, otherwise the check if CheckId is set, otherwise the
/// node.
/// </summary>
public sealed partial record DeregisterRequest([Field(1)] string Node, [Field(2)] string ServiceId, [Field(3)] string CheckId)
    : IClientCommand<DeregisterRequest>
{
    public static CommandKind Kind => CommandKind.CatalogDeregister;

    public static CommandTimers Timers => new("catalog.deregister", "fsm.deregister");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial DeregisterRequest Read(ref FieldReader from);

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => CatalogRights.Missing(rights, root.Catalog, this);

    public CommandResult Apply(long index, StateBatch state)
    {
        CommandResult result = state.Catalog.Deregister(index, this);
        state.FollowLosses(index);
        return result;
    }
}

/// <summary>
/// Replaces the virtual addresses that an operator gave to a service. The payload of the result lists the services that lost an address.
/// </summary>
public sealed partial record SetVirtualIps([Field(1)] string Service, [Field(2)] IReadOnlyList<string> Addresses)
    : IClientCommand<SetVirtualIps>
{
    public static CommandKind Kind => CommandKind.VirtualIpsSet;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetVirtualIps Read(ref FieldReader from);

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.Missing(new AclRight(AclResource.Mesh, AclLevel.Write));

    public CommandResult Apply(long index, StateBatch state)
    {
        if (VirtualIps.CheckManual(Addresses) is { } refusal)
            return new CommandResult(index, CommandOutcome.Refused, refusal);
        if (!state.Catalog.VirtualIps.SetManual(index, Service, Addresses, out IReadOnlyList<string> unassignedFrom))
            return new CommandResult(index, CommandOutcome.NotApplied);
        return new CommandResult(index, CommandOutcome.Applied, Payload: FieldWriter.ToBytes(to => to.TextList(unassignedFrom)));
    }
}

/// <summary>Moves all virtual addresses to other networks. The leader takes them from its configuration.</summary>
public sealed record SetVirtualRanges(VirtualRanges Ranges) : ICommand<SetVirtualRanges>
{
    public static CommandKind Kind => CommandKind.VirtualRangesSet;

    public void Write(FieldWriter to) => Ranges.Write(to);

    public static SetVirtualRanges Read(ref FieldReader from) => new(VirtualRanges.Read(ref from));

    public CommandResult Apply(long index, StateBatch state)
    {
        state.Catalog.VirtualIps.Move(index, Ranges);
        state.Catalog.RewriteVirtual(index, static service => service);
        state.Peerings.RewriteVirtual(index);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}
