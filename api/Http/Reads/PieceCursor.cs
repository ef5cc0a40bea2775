using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Http.Reads;

/// <summary>Finds pieces in an earlier list. All lists have one order, so it searches only behind its last find. Not thread-safe.</summary>
internal sealed class PieceCursor(BodyPart[] runs)
{
    private int _run;
    private int _position;

    public bool TryFind(RosterEntry entry, bool withChecks, out Piece piece)
    {
        for (int run = _run; run < runs.Length; run++)
        {
            if (!((PieceRun)runs[run]).TryFind(entry, withChecks, run == _run ? _position : 0, out piece))
                continue;
            (_run, _position) = (run, piece.Position + 1);
            return true;
        }

        piece = default;
        return false;
    }
}
