using System.Runtime.CompilerServices;
using Praetor.Api.Http.Reads;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Tests.ReadModel;

/// <summary>Spoils what is kept for the service <c>web</c>, from outside: the product has no switch for it.</summary>
internal static class PlantedFaults
{
    /// <summary>Makes the note of the last change name another node, so that the roster keeps the old instance.</summary>
    public static void MissChange(CatalogTables catalog)
    {
        if (catalog.ByName.Groups.TryGet("web"u8, out ServiceGroup? group) && group.LastChange?.Key is [_, ..] key)
            key[0] = (byte)'z';
    }

    /// <summary>Labels the old JSON of an instance whose checks have changed as that of its new version.</summary>
    public static void KeepStalePiece(CatalogTables catalog)
    {
        Roster roster = catalog.Service("web").Roster;
        if (CarriedLists.Find(roster) is not { } lists)
            return;
        foreach (PieceRun run in ListsOf(lists).SelectMany(list => list.Runs).OfType<PieceRun>())
        {
            foreach ((_, RosterEntry entry) in roster.Entries.Scan([]))
            {
                if (run.TryFind(entry, withChecks: false, from: 0, out Piece piece))
                    LabelsOf(run)[piece.Position] = entry;
            }
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_entries")]
    private static extern ref CarriedLists.Entry[] ListsOf(CarriedLists lists);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_entries")]
    private static extern ref RosterEntry[] LabelsOf(PieceRun run);
}
