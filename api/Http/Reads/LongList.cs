using System.Collections;
using Praetor.Core.State;

namespace Praetor.Api.Http.Reads;

/// <summary>Sends a list that is too long to be held, as fast as the client reads (http-core 1.9). Not thread-safe.</summary>
internal sealed class LongList(ApiRequest request, BlockingQuery query, StateRoot root)
{
    /// <summary>For each row, whether it is wanted. Null if that is decided while the rows are sent.</summary>
    private BitArray? _wanted;

    /// <summary>
    /// Finds out what status and headers depend on, because they go first: whether a row is hidden, and whether a regular expression ends
    /// in time. Most requests need neither, and read their rows once.
    /// </summary>
    public async ValueTask PrepareAsync()
    {
        request.ReleaseBuffers();
        request.ExpectLargeAnswer();
        if (FilterPace.Concerns(request))
            await request.FilterAsync(Select).ConfigureAwait(false);
        else if (root.Viewer is { } viewer && query.MayHide(viewer.Rights))
            SearchHidden(viewer);
    }

    /// <summary>Answers the request.</summary>
    public async ValueTask SendAsync()
    {
        using StreamedJson body = request.StreamJson();
        RowList rows = query.Rows(root)!;
        rows.Open(body.Json);
        for (int next = 0; WritePiece(rows, ref next, body);)
            await body.FlushIfFullAsync().ConfigureAwait(false);
        rows.Close(body.Json);
        await body.EndAsync().ConfigureAwait(false);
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
            for (RowList rows = query.Rows(root)!; !viewer.HasHidden && rows.MoveNext();)
                rows.IsWanted();
        }
    }

    /// <summary>False if the rows have ended.</summary>
    private bool WritePiece(RowList rows, ref int next, StreamedJson body)
    {
        using (request.Bill.Measure())
        {
            while (rows.MoveNext())
            {
                if (!(_wanted?[next++] ?? rows.IsWanted()))
                    continue;
                rows.Write(body.Json);
                if (body.IsFull())
                    return true;
            }

            return false;
        }
    }
}
