using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Limits;

namespace Praetor.Core.State.Peering;

/// <summary>Creates or replaces a peering. Not applied if the stored one has another ModifyIndex; 0 means that there must be none.</summary>
public sealed record SetPeering(PeeringRecord Peering) : ICommand<SetPeering>
{
    public static CommandKind Kind => CommandKind.PeeringSet;

    public static CommandTimers Timers => new("peering.write", "fsm.peering", "write");

    public void Write(FieldWriter to) => Peering.Write(to);

    public static SetPeering Read(ref FieldReader from) => new(PeeringRecord.Read(ref from));

    public CommandResult Apply(long index, StateBatch state) => new(index, state.Peerings.Set(index, Peering) ? CommandOutcome.Applied : CommandOutcome.NotApplied);
}

/// <summary>Removes the record of a deleted peering. Not applied while it has imports (datacenters 6.6).</summary>
public sealed record RemovePeering(string Name) : ICommand<RemovePeering>
{
    public static CommandKind Kind => CommandKind.PeeringRemove;

    public void Write(FieldWriter to) => to.Text(Name);

    public static RemovePeering Read(ref FieldReader from) => new(from.Text());

    public CommandResult Apply(long index, StateBatch state) => new(index, state.Peerings.Remove(index, Name) ? CommandOutcome.Applied : CommandOutcome.NotApplied);
}

/// <summary>Changes the catalog of a peer. The leader has checked the limits.</summary>
/// <param name="Name">Name of the peering.</param>
/// <param name="Id">Its id. The command is not applied to a later peering of this name.</param>
/// <param name="Updates">The changes, in order.</param>
public sealed record ImportServices(string Name, string Id, IReadOnlyList<ServiceUpdate> Updates) : ICommand<ImportServices>
{
    public static CommandKind Kind => CommandKind.PeeringImport;

    public void Write(FieldWriter to)
    {
        to.Text(Name);
        to.Text(Id);
        ServiceUpdate.WriteAll(to, Updates);
    }

    public static ImportServices Read(ref FieldReader from) => new(from.Text(), from.Text(), ServiceUpdate.ReadAll(ref from));

    public CommandResult Apply(long index, StateBatch state)
    {
        if (state.Peerings.Open(Name) is not { } peer || peer.Record.Id != Id)
            return new CommandResult(index, CommandOutcome.NotApplied);
        peer.Import(index, Updates);
        return new CommandResult(index, CommandOutcome.Applied);
    }

    /// <summary>Leaves out what needs memory. Of an instance that has grown, the health still arrives.</summary>
    public ImportServices WithoutGrowth(StateRoot root)
    {
        CatalogTables imports = root.OfPeer(Name).Catalog;
        return this with { Updates = [.. Updates.Select(update => update with { Changed = [.. Fitting(imports, update)] })] };
    }

    /// <summary>True if it adds an instance, or makes a large one larger.</summary>
    internal bool Grows(StateRoot root)
    {
        CatalogTables imports = root.OfPeer(Name).Catalog;
        return Updates.Any(update => !Fitting(imports, update).SequenceEqual(update.Changed));
    }

    private static IEnumerable<SharedInstance> Fitting(CatalogTables imports, ServiceUpdate update)
    {
        foreach (SharedInstance sent in update.Changed)
        {
            if (imports.FindService(sent.Node.Name, sent.Service.Id) is not { } service || imports.FindNode(sent.Node.Name) is not { } node)
                continue;
            var stored = new SharedInstance(node, service, sent.Health);
            yield return sent.SizeBytes <= Math.Max(stored.SizeBytes, 2 * Growth.SmallBytes) ? sent : stored;
        }
    }
}
