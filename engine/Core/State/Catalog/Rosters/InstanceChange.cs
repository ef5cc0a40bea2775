using System.Text;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>
/// Names an instance that a write has touched, and leads to the change before it. A reader begins such a chain, and gives it room. So a
/// service without readers costs the writer nothing.
/// </summary>
/// <param name="key">The key of the instance in its roster, or the prefix of all on a node.</param>
/// <param name="isWholeNode">True for a prefix.</param>
internal sealed class InstanceChange(byte[] key, bool isWholeNode)
{
    private volatile InstanceChange? _previous;

    public byte[] Key => key;

    public bool IsWholeNode => isWholeNode;

    /// <summary>How many further changes are noted before the chain ends.</summary>
    public int Room { get; set; }

    /// <summary>Returns the change that follows this one; null without room. An empty id stands for all instances on the node.</summary>
    public InstanceChange? Then(string node, string serviceId)
    {
        if (Room <= 0)
            return null;
        // Outside ASCII, similar ids share their checks.
        bool isWhole = serviceId.Length == 0 || !Ascii.IsValid(serviceId);
        return new(isWhole ? CatalogKey.Below(node) : CatalogKey.Of(node, serviceId), isWhole) { _previous = this, Room = Room - 1 };
    }

    /// <summary>Returns the changes after an earlier one, up to this; null if the chain does not lead to it.</summary>
    public List<InstanceChange>? Since(InstanceChange? earlier)
    {
        List<InstanceChange> changes = [];
        for (InstanceChange? change = this; change is not null; change = change._previous)
        {
            if (change == earlier)
                return changes;
            changes.Add(change);
        }

        return null;
    }

    /// <summary>Ends the chain here.</summary>
    public void ForgetEarlier() => _previous = null;
}
