using System.Collections;
using Praetor.Core.Json;
using Praetor.Core.State;

namespace Praetor.Api.Http.Reads;

/// <summary>Writes a list that is too long to be held, piece by piece (http-core 1.9). Not thread-safe.</summary>
internal sealed class LongList(ApiRequest request, BlockingQuery query, StateRoot root)
{
    /// <summary>A roster's share for one instance.</summary>
    private const int InstanceBytes = 110;

    /// <summary>Lists mostly share the rosters that they pin, so one counts at most this much.</summary>
    private const int PinnedBytes = 512 * 1024;

    /// <summary>For each row, whether it is wanted. Null if that is decided while the rows are sent.</summary>
    private BitArray? _wanted;
    private RowList? _rows;
    private int _next;
    private long _bytes;

    /// <summary>Estimates what it holds beside its buffers: the pass, and a roster that may be evicted meanwhile.</summary>
    public long HeldBytes => query.PassBytes(root) + Math.Min((long)InstanceBytes * root.Catalog.ServiceCount, PinnedBytes);

    /// <summary>
    /// Finds out what status and headers depend on, because they go first: whether a row is hidden, and whether a regular expression ends
    /// in time. Most requests need neither, and read their rows once.
    /// </summary>
    public async ValueTask PrepareAsync()
    {
        request.ReleaseBuffers();
        if (FilterPace.Concerns(request))
            await request.FilterAsync(Select).ConfigureAwait(false);
        else if (root.Viewer is { } viewer && query.MayHide(viewer.Rights))
            SearchHidden(viewer);
    }

    /// <summary>Goes on with the list until a new piece has so many bytes. False if the list is complete.</summary>
    public bool WritePiece(GoJsonWriter json, PooledBuffer piece, int pieceBytes)
    {
        using (request.Bill.Measure())
        {
            if (_rows is null)
                (_rows = query.Rows(root)!).Open(json);
            while (_rows.MoveNext())
            {
                if (!(_wanted?[_next++] ?? _rows.IsWanted()))
                    continue;
                _rows.Write(json);
                json.Flush();
                if (piece.Length < pieceBytes)
                    continue;
                _bytes += piece.Length;
                return true;
            }

            RenderedAnswer.NoteLength(query, root, request, _bytes + piece.Length);
            _rows.Close(json);
            return false;
        }
    }

    private void Select()
    {
        _wanted = new BitArray(0);
        RowList rows = query.Rows(root)!;
        for (int at = 0; rows.MoveNext(); at++)
        {
            if (at == _wanted.Length)
                _wanted.Length = (2 * at) + 1;
            _wanted[at] = rows.IsWanted();
        }
    }

    private void SearchHidden(Visibility viewer)
    {
        using (request.Bill.Measure())
        {
            RowList rows = query.Rows(root)!;
            while (!viewer.HasHidden && rows.MoveNext())
            {
                // The viewer notes each row that the scan leaves out.
            }
        }
    }
}
