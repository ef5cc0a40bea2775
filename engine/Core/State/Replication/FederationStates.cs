using System.Collections.Immutable;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Replication;

/// <summary>The mesh gateways of one datacenter (datacenters 4.4). Immutable.</summary>
/// <param name="Datacenter">The datacenter.</param>
/// <param name="MeshGateways">Its gateways, with the indexes that they have there.</param>
/// <param name="UpdatedAt">When the primary datacenter received them, in UTC.</param>
/// <param name="PrimaryModifyIndex">Index of that change in the primary. In a command, 0 stands for the index of the command.</param>
/// <param name="CreateIndex">Local index of the first write.</param>
/// <param name="ModifyIndex">Local index of the last change.</param>
public sealed record FederationState(string Datacenter, ServiceInstance[] MeshGateways, DateTime UpdatedAt, long PrimaryModifyIndex = 0, long CreateIndex = 0, long ModifyIndex = 0)
{
    /// <summary>The gateways that the reader of a root may see.</summary>
    public ServiceInstance[] VisibleIn(StateRoot root) => root.Viewer is { } viewer ? Array.FindAll(MeshGateways, viewer.Sees) : MeshGateways;

    /// <summary>Writes everything but the local indexes.</summary>
    internal void Write(FieldWriter to)
    {
        to.Text(Datacenter);
        to.Bytes(InstanceCodec.Encode(MeshGateways));
        to.Int(UpdatedAt.Ticks);
        to.Int(PrimaryModifyIndex);
    }

    internal static FederationState Read(ref FieldReader from) => new(from.Text(), InstanceCodec.Decode(from.Bytes()), Writer.TimeOf(from.Int()), from.Int());
}

/// <summary>The federation states of one root. Immutable.</summary>
/// <param name="ByDatacenter">The states.</param>
/// <param name="Index">Index of the last change.</param>
public sealed record FederationStates(ImmutableSortedDictionary<string, FederationState> ByDatacenter, long Index)
{
    /// <summary>The initial state.</summary>
    public static FederationStates Empty { get; } = new(ImmutableSortedDictionary.Create<string, FederationState>(StringComparer.Ordinal), 0);

    internal FederationStates With(FederationState one) => new(ByDatacenter.SetItem(one.Datacenter, one), one.ModifyIndex);

    internal CommandResult StoreIn(StateBatch state)
    {
        state.Root = state.Root with { FederationStates = this };
        state.Changes.TableChanged(WatchTable.FederationStates);
        return new CommandResult(Index, CommandOutcome.Applied);
    }
}

/// <summary>Creates or replaces the federation state of a datacenter.</summary>
public sealed record SetFederationState(FederationState Wanted) : ICommand<SetFederationState>
{
    public static CommandKind Kind => CommandKind.FederationStateSet;

    public void Write(FieldWriter to) => Wanted.Write(to);

    public static SetFederationState Read(ref FieldReader from) => new(FederationState.Read(ref from));

    public CommandResult Apply(long index, StateBatch state) => state.Root.FederationStates.With(Wanted with
    {
        PrimaryModifyIndex = Wanted.PrimaryModifyIndex == 0 ? index : Wanted.PrimaryModifyIndex,
        CreateIndex = state.Root.FederationStates.ByDatacenter.GetValueOrDefault(Wanted.Datacenter)?.CreateIndex ?? index,
        ModifyIndex = index,
    }).StoreIn(state);
}

/// <summary>Deletes the federation state of a datacenter.</summary>
public sealed record DeleteFederationState(string Datacenter) : ICommand<DeleteFederationState>
{
    public static CommandKind Kind => CommandKind.FederationStateDelete;

    public void Write(FieldWriter to) => to.Text(Datacenter);

    public static DeleteFederationState Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state) => state.Root.FederationStates.ByDatacenter is var all && all.ContainsKey(Datacenter)
        ? new FederationStates(all.Remove(Datacenter), index).StoreIn(state)
        : new CommandResult(index, CommandOutcome.Applied);
}

/// <summary>The federation states in snapshots.</summary>
internal sealed class FederationStateSnapshot : ISnapshotTable
{
    public string Name => "federation-states";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.FederationState, static (ref from, state) => state.Root = state.Root with
        {
            FederationStates = state.Root.FederationStates.With(FederationState.Read(ref from) with { CreateIndex = from.Index(), ModifyIndex = from.Index() }),
        }, "FederationState"),
        new(SnapshotTag.FederationStatesIndex, static (ref from, state) =>
            state.Root = state.Root with { FederationStates = state.Root.FederationStates with { Index = from.Index() } }),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach (FederationState one in root.FederationStates.ByDatacenter.Values)
        {
            FieldWriter record = to.Begin(SnapshotTag.FederationState);
            one.Write(record);
            record.Int(one.CreateIndex);
            record.Int(one.ModifyIndex);
        }

        if (root.FederationStates.Index > 0)
            to.Begin(SnapshotTag.FederationStatesIndex).Int(root.FederationStates.Index);
    }
}
