using Praetor.Core.Chunks;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog;

/// <summary>A node or check that was removed, and that sessions may depend on.</summary>
/// <param name="Node">The node.</param>
/// <param name="CheckId">Id of a check that was removed or became critical; null if the whole node was removed.</param>
internal readonly record struct CatalogLoss(string Node, string? CheckId);

/// <summary>Interaction of the catalog with sessions (http-core 7.3).</summary>
internal sealed partial class CatalogBatch
{
    private readonly ChunkedList<CatalogLoss> _losses = [];
    private int _takenLosses;

    /// <summary>True if a node or check was removed that sessions may depend on.</summary>
    public bool HasLosses => _losses.Count > 0;

    /// <summary>Removed nodes and checks that are not processed yet.</summary>
    public IReadOnlyCollection<CatalogLoss> Losses => _losses;

    /// <summary>Removes and returns the next entry, or null.</summary>
    public CatalogLoss? TakeLoss()
    {
        if (_takenLosses < _losses.Count)
            return _losses[_takenLosses++];
        ForgetLosses();
        return null;
    }

    /// <summary>Discards all entries.</summary>
    public void ForgetLosses()
    {
        _losses.Clear();
        _takenLosses = 0;
    }

    /// <summary>Finds a check, including writes of this batch.</summary>
    public CheckRecord? FindCheck(string node, string checkId) => _checks.Find(CatalogKey.Of(node, checkId));

    /// <summary>Updates the checks of a node that show whether a session with this name exists.</summary>
    public void TellSessionChecks(long index, string node, string sessionName, string status, string output)
    {
        if (sessionName.Length == 0)
            return;
        foreach (CheckRecord check in RowsOf<CheckRecord>(_checks.BySession, CatalogKey.Below(node, sessionName)))
        {
            if (CheckTable.SessionNameOf(check) == sessionName && FindNode(node) is { } owner)
                WriteCheck(index, owner, check with { Status = status, Output = output });
        }
    }

    /// <summary>Queues a check only if a session depends on it, because one command may remove thousands.</summary>
    private void NoteLoss(CheckRecord check)
    {
        if (_state is { MayHaveSessions: true } && _state.Sessions.DependOn(check))
            _losses.Add(new CatalogLoss(check.Node, check.CheckId));
    }
}
