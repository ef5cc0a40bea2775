using System.Runtime.InteropServices;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// Divides the pieces of a list into runs. It takes over each earlier run whose pieces all come in a row. As with the nodes of a B-tree, a
/// run that grows too long is halved, and a short one joins the next, so a change moves no border far from it. Use once.
/// </summary>
internal sealed class RunCutter
{
    private const int LeastBytes = BodyPart.UsualBytes / 2;

    private readonly List<BodyPart> _runs = [];
    private readonly List<Piece> _open = [];

    /// <summary>The earlier run with whose first <see cref="_repeated"/> pieces the open ones end.</summary>
    private PieceRun? _earlier;
    private int _repeated;
    private int _repeatedBytes;
    private int _openBytes;

    /// <summary>Number of pieces.</summary>
    public int Count { get; private set; }

    /// <summary>Length of the list so far.</summary>
    public long Length { get; private set; }

    /// <summary>Length of the runs that were not taken over.</summary>
    public long NewBytes { get; private set; }

    public void Add(in Piece piece)
    {
        TakeOver(ending: []);
        if (piece.Run != _earlier || piece.Position != _repeated)
            (_earlier, _repeated, _repeatedBytes) = (piece.Position == 0 ? piece.Run : null, 0, 0);
        int bytes = piece.Json.Length + 1;
        if (_earlier is not null)
            (_repeated, _repeatedBytes) = (_repeated + 1, _repeatedBytes + bytes);
        _open.Add(piece);
        _openBytes += bytes;
        Length += bytes;
        Count++;
        CutWhileLong();
    }

    /// <summary>Returns the runs of a list with at least one piece.</summary>
    public BodyPart[] Finish(ReadOnlySpan<byte> ending)
    {
        TakeOver(ending);
        if (_open.Count > 0)
            Close(_open.Count, ending);
        return [.. _runs];
    }

    /// <summary>Closes the open pieces if they end with a whole earlier run.</summary>
    private void TakeOver(ReadOnlySpan<byte> ending)
    {
        if (_earlier is not { } run || _repeated < run.Count)
            return;
        (int before, int bytesBefore) = (_open.Count - _repeated, _openBytes - _repeatedBytes);
        (_earlier, _repeated, _repeatedBytes) = (null, 0, 0);
        if (bytesBefore is > 0 and < LeastBytes || run.IsFirst != (Count == run.Count) || !run.Ending.SequenceEqual(ending))
            return;
        if (before > 0)
            Close(before, ending: []);
        _runs.Add(run);
        _open.Clear();
        _openBytes = 0;
    }

    /// <summary>One piece always stays open, because it may be the last.</summary>
    private void CutWhileLong()
    {
        while (_openBytes - _repeatedBytes > BodyPart.UndividedBytes && _open.Count > 1)
        {
            int count = 0;
            for (int bytes = 0; bytes < BodyPart.UsualBytes && count < _open.Count - 1; count++)
                bytes += _open[count].Json.Length + 1;
            Close(count, ending: []);
        }
    }

    private void Close(int count, ReadOnlySpan<byte> ending)
    {
        var run = new PieceRun(CollectionsMarshal.AsSpan(_open)[..count], isFirst: _runs.Count == 0, ending);
        _runs.Add(run);
        _open.RemoveRange(0, count);
        _openBytes -= run.Bytes.Length - ending.Length;
        NewBytes += run.Bytes.Length;
    }
}
