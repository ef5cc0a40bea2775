using System.IO.Compression;
using System.IO.Pipelines;
using Praetor.Core.Json;

namespace Praetor.Api.Http;

/// <summary>
/// A JSON answer of any length. A short one is sent as a whole with its Content-Length, a long one in pieces as fast as the client reads,
/// so that it needs little memory. Always dispose it. Not thread-safe.
/// </summary>
public sealed class StreamedJson : IDisposable
{
    internal const int PieceBytes = 64 * 1024;

    private readonly ApiRequest _request;
    private readonly PooledBuffer _piece = new();
    private readonly PooledBuffer _compressed = new();
    private GZipStream? _gzip;
    private ReaderPace? _pace;
    private long _sentBytes;

    internal StreamedJson(ApiRequest request)
    {
        _request = request;
        Json = new GoJsonWriter();
        Restart();
    }

    /// <summary>Receives the JSON value.</summary>
    public GoJsonWriter Json { get; }

    /// <summary>True after the first piece was sent. The status can no longer change.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>The JSON that has not left yet.</summary>
    internal PooledBuffer Piece => _piece;

    /// <summary>Discards the written JSON. Only before the first piece was sent.</summary>
    public void Restart()
    {
        if (HasStarted)
            throw new InvalidOperationException("A part of the answer has left.");
        _piece.Clear();
        Json.Reset(_piece, _request.IsPretty);
    }

    /// <summary>Sends a piece if it is long enough. Call it between items.</summary>
    public ValueTask FlushIfFullAsync()
    {
        Json.Flush();
        return _piece.Length >= PieceBytes ? SendPieceAsync(ended: false) : ValueTask.CompletedTask;
    }

    /// <summary>Ends the answer.</summary>
    public ValueTask EndAsync()
    {
        Json.Flush();
        if (_request.Query.Has("pretty"))
            _piece.Append("\n"u8);
        return HasStarted ? SendPieceAsync(ended: true) : _request.SendAsync(200, ContentTypes.Json, _piece.Memory);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Ends the compressor, even if the client has disconnected. Its last output is then discarded.
        _gzip?.Dispose();
        _piece.Release();
        _compressed.Release();
    }

    private async ValueTask SendPieceAsync(bool ended)
    {
        if (!HasStarted)
            Start();
        ReadOnlyMemory<byte> bytes = _piece.Memory;
        _request.Bill.StreamedBytes += bytes.Length;
        // The answer to another agent's call is collected, and held whole at both ends.
        if ((_sentBytes += bytes.Length) > _request.Options.WholeListBytes)
            _request.ExpectLargeAnswer();
        if (_gzip is not null)
        {
            _gzip.Write(bytes.Span);
            if (ended)
                await _gzip.DisposeAsync().ConfigureAwait(false);
            bytes = _compressed.Memory;
        }
        FlushResult flushed;
        using ((_pace ??= new ReaderPace(_request)).Limit(_piece.Length))
            flushed = await _request.BodyWriter.WriteAsync(bytes, _request.Aborted).ConfigureAwait(false);
        _piece.Clear();
        _compressed.Clear();
        if (flushed.IsCompleted && !ended)
            throw new OperationCanceledException("The client has gone.", _request.Aborted);
        // The next piece is not rendered on the thread that has completed the write, and other requests get their turn.
        await Task.Yield();
    }

    private void Start()
    {
        HasStarted = true;
        if (_request.AcceptsGzip)
        {
            _gzip = GzipEncoding.Over(_compressed);
            _request.SetHeader(HeaderNames.ContentEncoding, "gzip");
        }
        _request.SetHeader(HeaderNames.ContentType, ContentTypes.Json);
        _request.StartResponse();
    }
}
