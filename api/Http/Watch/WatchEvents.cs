using System.Buffers;
using System.Globalization;
using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Watch;

/// <summary>
/// Server-sent events (HTML, 9.2) on their way to one client: one is made at a time, and leaves in pieces at the client's pace. Between
/// events it holds no buffer. Not thread-safe; dispose it.
/// </summary>
internal sealed class WatchEvents(ApiRequest request) : IDisposable
{
    private const int PieceBytes = 32 * 1024;

    private readonly EventStream _stream = new(request, "text/event-stream");
    private readonly PooledBuffer _written = new();
    private readonly PooledBuffer _piece = new();
    private readonly GoJsonWriter _json = new();
    private ReadOnlySequence<byte> _rendered;
    private Pieces? _list;
    private long _sentBytes;

    /// <summary>The request that is answered.</summary>
    public ApiRequest Request => request;

    /// <summary>The stream ends with the piece that exceeds this length.</summary>
    public long MaxBytes { get; init; } = long.MaxValue;

    /// <summary>The client has gone, or <see cref="MaxBytes"/> is exceeded.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Begins the data of an event: write one JSON value.</summary>
    public GoJsonWriter BeginData()
    {
        (_rendered, _list) = (default, null);
        _written.Clear();
        _json.Reset(_written, pretty: false);
        return _json;
    }

    /// <summary>The same with rendered data; empty for null. They are not copied, and must not change until sent.</summary>
    public void SetData(ReadOnlySequence<byte> rendered)
    {
        BeginData();
        _written.Release();
        _rendered = rendered.IsEmpty ? new("null"u8.ToArray()) : rendered;
    }

    /// <summary>The same with a list that is written while it is sent.</summary>
    public void SetList(LongList list)
    {
        BeginData().Reset(_written, request.IsPretty);
        _list = new(() => list.WritePiece(_json, _written, PieceBytes), list.HeldBytes, EndsWithLine: request.Query.Has("pretty"));
    }

    /// <summary>The same with rows that are never indented, and that hold so much memory. Few are written at once.</summary>
    public void SetRows(Func<RowList> pass, long heldBytes)
    {
        if (pass().Render(BeginData(), IsFull) == ReadOutcome.Found)
            return;
        RowList rows = pass();
        BeginData();
        _list = new(WriteMore, heldBytes, EndsWithLine: false);

        bool IsFull() => Data().Length >= PieceBytes;

        bool WriteMore()
        {
            ReadOutcome outcome = rows.Render(_json, IsFull);
            rows.Open = static _ => { };
            return outcome == ReadOutcome.TooLong;
        }
    }

    /// <summary>Sends 200 and how long a browser waits before it connects again.</summary>
    public async ValueTask StartAsync()
    {
        request.SetHeader("Cache-Control", "no-cache");
        await _stream.StartAsync().ConfigureAwait(false);
        await WriteAsync("retry: 1000\n\n"u8.ToArray()).ConfigureAwait(false);
    }

    /// <summary>Sends the event whose data were written.</summary>
    public async ValueTask SendAsync(long index, string kind)
    {
        using UnreadAnswers.Hold? hold = Hold(mayWait: false);
        await SendAsync(index, kind, hold).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes the data of an event and sends it. Long data that find no room are dropped, and written again when there is room. Returns
    /// false, and sends nothing, if <paramref name="tryWrite"/> does.
    /// </summary>
    public async ValueTask<bool> TrySendAsync(long index, string kind, Func<ValueTask<bool>> tryWrite)
    {
        if (!await tryWrite().ConfigureAwait(false))
            return false;
        UnreadAnswers.Hold? hold = Hold(mayWait: true);
        int bytes = _list?.Bytes ?? (int)Data().Length;
        if (hold is null && bytes >= UnreadAnswers.MinBytes)
        {
            ReleaseData();
            using IDisposable room = await request.Services.Budgets.Unread.WaitForRoomAsync(request, bytes).ConfigureAwait(false);
            if (!await tryWrite().ConfigureAwait(false))
                return false;
            hold = Hold(mayWait: false);
        }

        using (hold)
            await SendAsync(index, kind, hold).ConfigureAwait(false);
        return true;
    }

    /// <summary>Sends events that a server has encoded. Returns false, and sends nothing, if they are long and find no room.</summary>
    public async ValueTask<bool> TrySendEncodedAsync(ReadOnlyMemory<byte> encoded)
    {
        using UnreadAnswers.Hold? hold = request.Hold(encoded, mayWait: true);
        if (hold is null && encoded.Length >= UnreadAnswers.MinBytes)
            return false;
        for (int at = 0; at < encoded.Length && !HasEnded; at += PieceBytes)
        {
            await WriteAsync(encoded.Slice(at, Math.Min(PieceBytes, encoded.Length - at))).ConfigureAwait(false);
            hold?.Wrote();
        }

        return true;
    }

    /// <summary>Sends bytes as they are.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        _sentBytes += bytes.Length;
        HasEnded |= !await _stream.WriteAsync(bytes).ConfigureAwait(false) || _sentBytes > MaxBytes;
    }

    /// <summary>Sends a line that means nothing.</summary>
    public ValueTask SendCommentAsync() => WriteAsync(": nothing new\n\n"u8.ToArray());

    public void Dispose()
    {
        _stream.Dispose();
        _written.Release();
        _piece.Release();
    }

    private ReadOnlySequence<byte> Data()
    {
        _json.Flush();
        return _rendered.IsEmpty ? new(_written.Memory) : _rendered;
    }

    private UnreadAnswers.Hold? Hold(bool mayWait) =>
        _list is null ? request.Hold(Data(), mayWait) : request.Services.Budgets.Unread.TryHoldStream(request, _list.Bytes, mayWait);

    private void ReleaseData()
    {
        (_rendered, _list) = (default, null);
        _written.Release();
        request.ReleaseBuffers();
    }

    private async ValueTask SendAsync(long index, string kind, UnreadAnswers.Hold? hold)
    {
        Encoding.UTF8.GetBytes($"id: {index.ToString(CultureInfo.InvariantCulture)}\nevent: {kind}\ndata: ", _piece);
        ReaderPace? pace = _list is null ? null : new ReaderPace(request);
        for (bool hasMore = true; hasMore && !HasEnded;)
        {
            hasMore = _list is not null && WritePiece(_list);
            hold?.BeginWrite();
            using (pace?.Limit(_written.Length))
                await SendDataAsync(isLast: !hasMore, hold).ConfigureAwait(false);
            hold?.EndWrite();
            if (hasMore)
                await Task.Yield();
        }

        _piece.Release();
        // The buffer counts until here: another answer may rent it next.
        hold?.Dispose();
        ReleaseData();
    }

    /// <summary>Replaces the data with the next part of a list. False if it is the last.</summary>
    private bool WritePiece(Pieces list)
    {
        _written.Clear();
        if (list.WriteNext())
            return true;
        _json.Flush();
        if (list.EndsWithLine)
            _written.Append("\n"u8);
        return false;
    }

    private async ValueTask SendDataAsync(bool isLast, UnreadAnswers.Hold? hold)
    {
        ReadOnlySequence<byte> data = Data();
        do
        {
            data = data.Slice(Fill(data.FirstSpan));
            if (data.IsEmpty && isLast)
                _piece.Write("\n\n"u8);
            await WriteAsync(_piece.Memory).ConfigureAwait(false);
            _piece.Clear();
            hold?.Wrote();
        }
        while (!data.IsEmpty && !HasEnded);
    }

    /// <summary>Fills the piece with lines of data. Returns how many bytes of the data it took.</summary>
    private int Fill(ReadOnlySpan<byte> data)
    {
        ReadOnlySpan<byte> lineStart = "data: "u8;
        int taken = 0;
        // Leave room for the start of a line and the end of the event, so that the buffer does not double.
        for (int room; taken < data.Length && (room = PieceBytes - 8 - _piece.Length) > 0;)
        {
            ReadOnlySpan<byte> part = data.Slice(taken, Math.Min(room, data.Length - taken));
            int lineBytes = part.IndexOf((byte)'\n') + 1;
            part = lineBytes > 0 ? part[..lineBytes] : part;
            _piece.Write(part);
            if (lineBytes > 0)
                _piece.Write(lineStart);
            taken += part.Length;
        }

        return taken;
    }

    /// <summary>Data that are written while they are sent. <paramref name="WriteNext"/> returns false with the last part.</summary>
    private sealed record Pieces(Func<bool> WriteNext, long HeldBytes, bool EndsWithLine)
    {
        /// <summary>With the buffers for the rows, their lines and the connection.</summary>
        public int Bytes => int.CreateSaturating(HeldBytes + (5 * PieceBytes));
    }
}
