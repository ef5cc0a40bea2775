using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>The receiving side of a connection: one frame after the other. It holds no buffer while idle. Not thread-safe.</summary>
internal sealed class FrameInput(Stream stream, KeptMemory? kept = null)
{
    /// <summary>Longer bodies are copied, compressed and handled on the thread pool, and never on a loop.</summary>
    public const int MaxLoopBytes = 64 * 1024;

    /// <summary>Longer error texts are truncated.</summary>
    public const int MaxTextBytes = 16 * 1024;

    /// <summary>After so many frames in a row, the other connections of a loop go first.</summary>
    private const int TurnFrames = 128;

    private static readonly StreamPipeReaderOptions s_options = OptionsWith(null);

    private readonly PipeReader _reader = PipeReader.Create(stream, kept is null ? s_options : OptionsWith(kept));
    private ReadOnlySequence<byte> _rest;
    private ReadOnlySequence<byte> _body;
    private FrameHeader _header;
    private JoinedFrame? _pieces;
    private bool _isJoined;
    private bool _hasRead;
    private int _framesInRow;

    /// <summary>Header of the current frame; empty while it is incomplete.</summary>
    public FrameHeader Header => _header;

    /// <summary>Length that the current body claims to have after decompression; negative if it is malformed.</summary>
    public int BodyBytes => IsCompressed ? CompressedBody.ClaimedBytes(_body) : _header.Length;

    /// <summary>The current body as text.</summary>
    public string Text => Encoding.UTF8.GetString(_body.Slice(0, Math.Min(_body.Length, MaxTextBytes)));

    /// <summary>Called before each wait, with the bytes of the next body that have arrived. It may throw. Optional.</summary>
    public Action<long>? OnWait { get; set; }

    /// <summary>True to join pieces. Otherwise a piece is a frame like any other.</summary>
    public bool TakesPieces { get; set; }

    /// <summary>The long frame of which only some pieces have arrived; otherwise null.</summary>
    public JoinedFrame? Joining => _isJoined ? null : _pieces;

    private bool IsCompressed => (_header.Flags & FrameFlags.Compressed) != 0;

    /// <summary>Encodes a text as a body.</summary>
    public static byte[] BodyOf(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        return bytes.Length > MaxTextBytes ? bytes[..MaxTextBytes] : bytes;
    }

    /// <summary>Moves to the next frame. False if the connection has ended between two frames.</summary>
    /// <exception cref="RpcDropException">The frame is malformed, too long or cut.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> NextAsync(int maxBodyBytes, CancellationToken cancellation = default)
    {
        FrameRead found;
        while ((found = TryRead(maxBodyBytes)) == FrameRead.Incomplete)
        {
            OnWait?.Invoke(_rest.Length - FrameHeader.SizeBytes);
            if (_hasRead)
                _reader.AdvanceTo(_rest.Start, _rest.End);
            (_rest, _hasRead) = (default, false);
            ReadResult read = await _reader.ReadAsync(cancellation).ConfigureAwait(false);
            if (read.IsCompleted)
                return read.Buffer.IsEmpty ? false : throw new RpcDropException(RpcDrop.FrameCut, "the connection ended within a frame");
            (_rest, _hasRead, _framesInRow) = (read.Buffer, true, 0);
        }

        if (found == FrameRead.TooLong)
            throw new RpcDropException(RpcDrop.FrameTooLong, "a frame is too long");
        if (found == FrameRead.Malformed)
            throw new RpcDropException(RpcDrop.MalformedFrame, "a frame is malformed");
        if (Math.Max(BodyBytes, _header.Length) > MaxLoopBytes && !Thread.CurrentThread.IsThreadPoolThread)
            await Task.Yield();
        else if (++_framesInRow % TurnFrames == 0)
            await EventLoop.AfterOthers();
        return true;
    }

    /// <summary>Returns a copy of the current body, decompressed if necessary.</summary>
    /// <exception cref="RpcDropException">It does not decompress within the limit.</exception>
    /// <param name="maxBytes">The limit.</param>
    /// <param name="rents">True for an array from <see cref="SpareArrays"/>, of which the body takes <see cref="BodyBytes"/>.</param>
    public byte[] Copy(int maxBytes, bool rents = false)
    {
        if (IsCompressed)
        {
            return CompressedBody.TryDecompress(_body, maxBytes, rents)
                ?? throw new RpcDropException(RpcDrop.MalformedBody, "a body does not decompress");
        }

        byte[] copy = rents ? SpareArrays.Rent(BodyBytes) : GC.AllocateUninitializedArray<byte>(BodyBytes);
        _body.CopyTo(copy);
        return copy;
    }

    /// <summary>As <see cref="Copy"/>, but valid only until the next frame, and mostly without a copy.</summary>
    public ReadOnlySpan<byte> Borrow(int maxBytes) => !IsCompressed && _body.IsSingleSegment ? _body.FirstSpan : Copy(maxBytes);

    /// <summary>As <see cref="Copy"/>. After <see cref="Keeping"/>, most bodies stay where they were received.</summary>
    public ReadOnlyMemory<byte> Keep(int maxBytes) =>
        !IsCompressed && _body.IsSingleSegment && kept?.TryKeep(_body.FirstSpan) == true ? _body.First : Copy(maxBytes);

    /// <summary>Returns the input to go on with, for bodies that outlive their frames. It holds a chunk of memory while idle.</summary>
    public FrameInput Keeping() => _rest.IsEmpty ? new(stream, new KeptMemory()) : this;

    /// <summary>Returns the exception for a current frame that has no place here.</summary>
    public RpcDropException Unexpected() => new(RpcDrop.UnexpectedFrame, $"a frame has no place here ({_header.Type})");

    private FrameRead TryRead(int maxBodyBytes)
    {
        FrameRead found = FrameReader.TryRead(ref _rest, maxBodyBytes, out _header, out _body);
        return _pieces is null && _header.Type != FrameType.Piece ? found : Join(found, maxBodyBytes);
    }

    /// <summary>Takes pieces until a frame is complete, or more bytes are needed.</summary>
    private FrameRead Join(FrameRead found, int maxBodyBytes)
    {
        if (_isJoined)
            DropPieces();
        while (found == FrameRead.Frame && _header.Type == FrameType.Piece && TakesPieces)
        {
            if (_body.IsEmpty)
            {
                DropPieces();
            }
            else
            {
                _pieces ??= new JoinedFrame();
                found = _pieces.Add(_body, maxBodyBytes, out ReadOnlySequence<byte> body);
                if (found != FrameRead.Incomplete)
                {
                    _header = _pieces.Header;
                    _body = body;
                    _isJoined = true;
                    return found;
                }
            }

            found = FrameReader.TryRead(ref _rest, maxBodyBytes, out _header, out _body);
        }

        if (found == FrameRead.Frame)
            _pieces?.BytesBetween += FrameHeader.SizeBytes + _header.Length;
        return found;
    }

    private void DropPieces()
    {
        _pieces?.Release();
        _pieces = null;
        _isJoined = false;
    }

    private static StreamPipeReaderOptions OptionsWith(KeptMemory? memory) =>
        new(memory, bufferSize: 16 * 1024, leaveOpen: true, useZeroByteReads: true);
}
