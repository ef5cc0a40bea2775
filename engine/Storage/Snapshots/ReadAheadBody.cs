using System.Runtime.ExceptionServices;
using Praetor.Core;

namespace Praetor.Storage.Snapshots;

/// <summary>
/// The body of a snapshot file, which a thread of its own reads, verifies and decompresses a megabyte ahead. A chunk is given out only
/// when the next one has been read, so no reader gets the last byte of a damaged file. One reader, which may block.
/// </summary>
internal sealed class ReadAheadBody : SequentialStream
{
    private const int ChunkBytes = 64 * 1024;
    private const int Chunks = 16;

    private readonly Chunk?[] _ring = new Chunk?[Chunks];
    private readonly SemaphoreSlim _free = new(Chunks);
    private readonly SemaphoreSlim _filled = new(0);
    private readonly Action<long> _reached;
    private readonly Thread _thread;
    private volatile ExceptionDispatchInfo? _failure;
    private volatile bool _isDisposed;
    private Chunk? _current;
    private int _at;
    private long _taken;

    /// <summary>Begins to read.</summary>
    /// <param name="file">The file.</param>
    /// <param name="body">Decompresses it. It is disposed with this stream.</param>
    /// <param name="reached">Gets the position in the file that the reader has reached, on the reader's thread.</param>
    public ReadAheadBody(FileStream file, Stream body, Action<long> reached)
    {
        _reached = reached;
        _thread = new Thread(() => Fill(file, body)) { Name = "praetor-load", IsBackground = true };
        _thread.Start();
    }

    public override bool CanRead => true;

    /// <summary>The bytes that have been read.</summary>
    public override long Position { get => (Math.Max(0, _taken - 1) * ChunkBytes) + _at; set => throw new NotSupportedException(); }

    /// <summary>Returns the failure that names a damaged file.</summary>
    public static InvalidDataException Damage(string path, Exception cause) => new($"snapshot {path} is damaged: {cause.Message}", cause);

    public override int Read(Span<byte> buffer)
    {
        if (_at == (_current?.Length ?? 0) && !TryAdvance())
            return 0;
        int count = Math.Min(buffer.Length, _current!.Length - _at);
        _current.Bytes.AsSpan(_at, count).CopyTo(buffer);
        _at += count;
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing && !_isDisposed)
        {
            _isDisposed = true;
            _free.Release();
            _thread.Join();
            _free.Dispose();
            _filled.Dispose();
        }

        base.Dispose(disposing);
    }

    private bool TryAdvance()
    {
        _failure?.Throw();
        if (_current is { IsLast: true })
            return false;
        if (_current is not null)
            _free.Release();
        (_current, _at) = (null, 0);
        _filled.Wait();
        _failure?.Throw();
        _current = _ring[_taken++ % Chunks]!;
        _reached(_current.FileEnd);
        return true;
    }

    private void Fill(FileStream file, Stream body)
    {
        try
        {
            using (body)
            {
                for (long number = 0; ; number++)
                {
                    _free.Wait();
                    if (_isDisposed)
                        return;
                    Chunk chunk = _ring[number % Chunks] ??= new Chunk();
                    chunk.Length = body.ReadAtLeast(chunk.Bytes, ChunkBytes, throwOnEndOfStream: false);
                    chunk.FileEnd = file.Position;
                    if (number > 0)
                        _filled.Release();
                    if (chunk.IsLast)
                        break;
                }
            }
        }
#pragma warning disable CA1031 // Whatever ends the work reaches the reader.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            _failure = ExceptionDispatchInfo.Capture(cause is InvalidDataException ? Damage(file.Name, cause) : cause);
        }

        _filled.Release();
    }

    private sealed class Chunk
    {
        public byte[] Bytes { get; } = new byte[ChunkBytes];

        public int Length { get; set; }

        public long FileEnd { get; set; }

        public bool IsLast => Length < ChunkBytes;
    }
}
