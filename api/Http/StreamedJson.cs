using System.IO.Compression;
using System.IO.Pipelines;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Http;

/// <summary>
/// A JSON answer of any length. A short one is sent as a whole with its Content-Length, a long one in pieces as fast as the client reads,
/// so that it needs little memory. Always dispose it. Not thread-safe.
/// </summary>
public sealed class StreamedJson : IDisposable
{
    /// <summary>What a compressor holds, outside the managed heap.</summary>
    private const int GzipBytes = 256 * 1024;

    /// <summary>A piece leaves at this length.</summary>
    internal static readonly int PieceBytes = HostShape.Current.ListPieceBytes;

    /// <summary>The piece and the connection's copy. The last row has doubled both buffers.</summary>
    internal static readonly int BufferBytes = 4 * PieceBytes;

    private readonly ApiRequest _request;
    private readonly PooledBuffer _piece = new();
    private readonly PooledBuffer _compressed = new();
    private GZipStream? _gzip;
    private ReaderPace? _pace;
    private UnreadAnswers.Hold? _hold;
    private long _sentBytes;

    internal StreamedJson(ApiRequest request)
    {
        _request = request;
        Json = new GoJsonWriter();
        Json.Reset(_piece, request.IsPretty);
    }

    /// <summary>Receives the JSON value.</summary>
    public GoJsonWriter Json { get; }

    /// <summary>True after the first piece was sent. The status can no longer change.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Another type lets a writer of lines use <see cref="Piece"/> in place of <see cref="Json"/>.</summary>
    internal string ContentType { get; init; } = ContentTypes.Json;

    /// <summary>What has not left yet.</summary>
    internal PooledBuffer Piece => _piece;

    /// <summary>Sends a piece if it is long enough. Call it between items.</summary>
    public ValueTask FlushIfFullAsync()
    {
        Json.Flush();
        // A short answer needs no room, and so never waits.
        int fullBytes = _hold is null ? UnreadAnswers.MinBytes : PieceBytes;
        return _piece.Length >= fullBytes ? SendPieceAsync(ended: false) : ValueTask.CompletedTask;
    }

    /// <summary>Ends the answer.</summary>
    public ValueTask EndAsync()
    {
        Json.Flush();
        if (_request.Query.Has("pretty"))
            _piece.Append("\n"u8);
        return HasStarted ? SendPieceAsync(ended: true) : _request.SendAsync(200, ContentType, _piece.Memory);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Ends the compressor, even if the client has disconnected. Its last output is then discarded.
        _gzip?.Dispose();
        _piece.Release();
        _compressed.Release();
        _hold?.Dispose();
    }

    /// <summary>Takes room for the buffers, and for what the writer holds until the end. The first piece does so at the latest.</summary>
    /// <exception cref="NoRoomException">The read must wait, and begin again.</exception>
    internal void HoldRoom(long writerBytes = 0) =>
        _hold ??= _request.HoldStream(writerBytes + BufferBytes + (_request.AcceptsGzip ? GzipBytes : 0));

    /// <summary>The answer to another agent's call is collected, and held whole at both ends. One that finds no room is streamed.</summary>
    private void Collect(int bytes)
    {
        UnreadAnswers unread = _request.Services.Budgets.Unread;
        long grown = _hold!.Bytes + (2L * bytes);
        _hold.Dispose();
        _hold = unread.TryHoldStream(_request, grown, mayWait: true);
        if ((_sentBytes += bytes) > _request.Options.WholeListBytes || _hold is null)
            _request.ExpectLargeAnswer();
        _request.ExpectAnswerOf(_sentBytes);
        _hold ??= unread.TryHoldStream(_request, grown, mayWait: false);
    }

    private async ValueTask SendPieceAsync(bool ended)
    {
        if (!HasStarted)
            Start();
        ReadOnlyMemory<byte> bytes = _piece.Memory;
        _request.Bill.StreamedBytes += bytes.Length;
        if (_request.IsCall)
            Collect(bytes.Length);
        if (_gzip is not null)
        {
            _gzip.Write(bytes.Span);
            if (ended)
                await _gzip.DisposeAsync().ConfigureAwait(false);
            bytes = _compressed.Memory;
        }
        FlushResult flushed;
        _hold!.BeginWrite();
        using ((_pace ??= new ReaderPace(_request)).Limit(_piece.Length))
            flushed = await _request.BodyWriter.WriteAsync(bytes, _request.Aborted).ConfigureAwait(false);
        _hold.EndWrite();
        if (_piece.Length > 2 * PieceBytes)
            _piece.Release();
        _piece.Clear();
        _compressed.Clear();
        if (flushed.IsCompleted && !ended)
            throw new OperationCanceledException("The client has gone.", _request.Aborted);
        // The next piece is not rendered on the thread that has completed the write, and other requests get their turn.
        await Task.Yield();
    }

    private void Start()
    {
        HoldRoom();
        HasStarted = true;
        if (_request.AcceptsGzip)
        {
            _gzip = GzipEncoding.Over(_compressed);
            _request.SetHeader(HeaderNames.ContentEncoding, "gzip");
        }
        _request.SetHeader(HeaderNames.ContentType, ContentType);
        _request.StartResponse();
    }
}
