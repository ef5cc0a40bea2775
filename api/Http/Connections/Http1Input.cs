using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>What a connection has received and not yet used. It has a buffer only while there are such bytes. Not thread-safe.</summary>
internal sealed class Http1Input(AcceptedSocket socket)
{
    /// <summary>The first buffer of a request. A request that fits it may be answered on an event loop.</summary>
    public const int SmallBytes = 8 * 1024;

    private byte[] _buffer = [];
    private int _start;
    private int _end;
    private volatile bool _isDraining;

    public AcceptedSocket Socket => socket;

    /// <summary>The server stops, and takes no further request. Any thread may set it.</summary>
    public bool IsDraining { get => _isDraining; set => _isDraining = value; }

    public bool IsEmpty => _start == _end;

    /// <summary>Valid until the next call of another member.</summary>
    public ReadOnlyMemory<byte> Unread => _buffer.AsMemory(_start, _end - _start);

    /// <inheritdoc cref="Unread"/>
    public ReadOnlySpan<byte> Span => _buffer.AsSpan(_start, _end - _start);

    /// <summary>Returns the place for further bytes. Call <see cref="Add"/> next.</summary>
    /// <param name="leastBytes">Least size of the whole buffer.</param>
    public Memory<byte> Room(int leastBytes = SmallBytes)
    {
        if (_buffer.Length == 0)
            _buffer = SpareArrays.Rent(leastBytes);
        if (_end < _buffer.Length)
            return _buffer.AsMemory(_end);
        byte[] larger = SpareArrays.Rent(Math.Max(leastBytes, 2 * (_end - _start)));
        int count = _end - _start;
        Unread.CopyTo(larger);
        Release();
        (_buffer, _end) = (larger, count);
        return larger.AsMemory(count);
    }

    /// <summary>Takes the result of <see cref="AcceptedSocket.ReceiveAsync"/>. False at the end of the input.</summary>
    public bool Add(int received)
    {
        _end += Math.Max(received, 0);
        Consume(0);
        return received != 0;
    }

    public void Consume(int count)
    {
        if ((_start += count) == _end)
            Release();
    }

    /// <summary>Drops what is unread.</summary>
    public void Release()
    {
        if (_buffer.Length == 0)
            return;
        SpareArrays.Return(_buffer);
        (_buffer, _start, _end) = ([], 0, 0);
    }
}
