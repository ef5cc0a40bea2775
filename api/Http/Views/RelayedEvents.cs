using System.Buffers.Text;
using System.Globalization;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Watch;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Views;

/// <summary>
/// Continues a client's stream with one of a server. Events pass in pieces as they arrive; only their first lines are read.
/// Not thread-safe.
/// </summary>
/// <param name="events">The client's stream. It may have begun.</param>
/// <param name="last">The index of the client's last event; null if it has none.</param>
/// <param name="canLeave">Asked between events, with the last index and whether the server has nothing to send.</param>
internal sealed class RelayedEvents(WatchEvents events, long? last, Func<long, bool, ValueTask<bool>> canLeave) : IAnswerReader
{
    /// <summary>The lines with the id and the kind of an event are shorter.</summary>
    private const int StartBytes = 48;

    private PassedAnswer? _refusal;
    private byte[] _start = [];
    private Block _block;
    private bool _isAfterLine;
    private bool _isOver;

    private enum Block : byte
    {
        Unknown,
        Retry,
        Comment,
        Event,
    }

    /// <summary>The client must begin anew: the server is asked for the state, which is passed on as <c>resync</c>.</summary>
    public bool IsResync { get; init; }

    /// <summary>The index of the client's last event.</summary>
    public long? Last { get; private set; } = last;

    /// <summary>The server's stream was left between two events, and the client's goes on.</summary>
    public bool HasLeft { get; private set; }

    /// <summary>Relays until the server's stream ends or is left, or the client disconnects.</summary>
    /// <exception cref="IOException">No server answers, and the client's stream has not begun.</exception>
    public async ValueTask RunAsync(StreamForwarder streams)
    {
        ApiRequest request = events.Request;
        // The client's stream has its own compression.
        request.RequestHeaders.Remove("Accept-Encoding");
        request.RequestHeaders.Set(WatchEndpoints.LastEventId, IsResync ? null : Last?.ToString(CultureInfo.InvariantCulture));
        request.RemoveParameter("index");
        if (request.HasResponseStarted)
        {
            // A server that is behind would send an index that goes back.
            request.RemoveParameter("stale");
            request.RemoveParameter("max_stale");
        }

        try
        {
            await streams.SendAsync(request, Stream.Null, this).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_isOver)
        {
            // Stop has ended the server's stream.
        }
        catch (Exception left) when (left is OperationCanceledException or ObjectDisposedException && request.HasResponseStarted)
        {
            // The client has gone, or this agent has left the cluster. Either is a regular end.
        }
        catch (IOException lost) when (request.HasResponseStarted)
        {
            // The client must not take this for a regular end. It is no fault of this agent.
            request.LogError(500, lost.Message, lost);
            request.Abort();
        }
    }

    /// <summary>A refusal ends a stream that has begun. The client's next connection gets it.</summary>
    public ValueTask TakeHeadAsync(int status, HeaderList headers)
    {
        if (events.Request.HasResponseStarted)
            return status == 200 ? ValueTask.CompletedTask : throw Stop();
        if (status != 200)
            return (_refusal = new PassedAnswer(events.Request)).TakeHeadAsync(status, headers);
        PassedAnswer.TakeHeaders(events.Request, headers);
        return events.StartAsync();
    }

    public ValueTask TakeBodyAsync(ReadOnlyMemory<byte> piece, CancellationToken cancellation) =>
        _refusal is null ? SplitAsync(piece) : _refusal.TakeBodyAsync(piece, cancellation);

    /// <summary>An empty line ends a block. Data never have one, because each of their lines has a prefix.</summary>
    private async ValueTask SplitAsync(ReadOnlyMemory<byte> piece)
    {
        while (!piece.IsEmpty)
        {
            int end = _isAfterLine && piece.Span[0] == '\n' ? 1 : piece.Span.IndexOf("\n\n"u8) is >= 0 and var at ? at + 2 : 0;
            ReadOnlyMemory<byte> part = end > 0 ? piece[..end] : piece;
            piece = piece[part.Length..];
            _isAfterLine = end == 0 && part.Span[^1] == '\n';
            await SendAsync(part, isEnd: end > 0).ConfigureAwait(false);
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> part, bool isEnd)
    {
        if (_block == Block.Unknown)
        {
            if (_start.Length > 0)
                part = (byte[])[.. _start, .. part.Span];
            _start = isEnd || part.Length >= StartBytes ? [] : part.ToArray();
            if (_start.Length > 0)
                return;
            part = Begin(part);
        }

        // The client has had its own retry line.
        if (_block != Block.Retry)
            await events.WriteAsync(part).ConfigureAwait(false);
        if (events.HasEnded)
            throw Stop();
        if (!isEnd)
            return;
        (Block ended, _block) = (_block, Block.Unknown);
        HasLeft = ended != Block.Retry && Last is { } index && await canLeave(index, ended == Block.Comment).ConfigureAwait(false);
        if (HasLeft)
            throw Stop();
    }

    /// <summary>Reads the start of a block, and returns it as the client gets it.</summary>
    private ReadOnlyMemory<byte> Begin(ReadOnlyMemory<byte> start)
    {
        ReadOnlySpan<byte> text = start.Span, id = "id: "u8, state = "\nevent: state"u8;
        if (!text.StartsWith(id) || !Utf8Parser.TryParse(text[id.Length..], out long index, out int digits))
        {
            _block = text.StartsWith("retry:"u8) ? Block.Retry : Block.Comment;
            return start;
        }

        (_block, Last) = (Block.Event, index);
        int kindAt = id.Length + digits;
        if (!IsResync || !text[kindAt..].StartsWith(state))
            return start;
        return (byte[])[.. text[..kindAt], .. "\nevent: resync"u8, .. text[(kindAt + state.Length)..]];
    }

    private OperationCanceledException Stop()
    {
        _isOver = true;
        return new OperationCanceledException("The server's stream is not needed any longer.");
    }
}
