using System.Buffers.Binary;
using Praetor.Api.Proxy.Links;

namespace Praetor.Api.Proxy.Http2;

/// <summary>
/// Whether an instance has begun its newest connection with a frame of settings, as HTTP/2 demands, and which limit that names. The errors
/// of the runtime's client tell neither. Thread-safe.
/// </summary>
internal sealed class Greeting
{
    /// <summary>The type of a frame follows the three bytes of its length.</summary>
    private const int TypeAt = 3;
    private const byte SettingsType = 4;
    private const int FrameHeadBytes = 9, SettingBytes = 6, MaxSettings = 16;
    private const int MaxHeaderListSize = 6;

    private volatile bool _isForeign;
    private volatile uint _maxHeadBytes = uint.MaxValue;

    /// <summary>A GOAWAY with COMPRESSION_ERROR for the first stream, from its type on.</summary>
    private static ReadOnlySpan<byte> CannotDecode => [7, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 9];

    public bool IsForeign => _isForeign;

    public long MaxHeadBytes => _maxHeadBytes;

    /// <summary>Returns the stream of a new connection, with a look at its first bytes.</summary>
    public Stream Watch(Stream connection)
    {
        _isForeign = false;
        return new Watched(connection, this);
    }

    private void Read(ReadOnlySpan<byte> first)
    {
        if (first.Length <= TypeAt)
            return;
        _isForeign = first[TypeAt] != SettingsType;
        long end = _isForeign ? 0 : Math.Min(first.Length, FrameHeadBytes + (BinaryPrimitives.ReadUInt32BigEndian(first) >> 8));
        for (int at = FrameHeadBytes; at + SettingBytes <= end; at += SettingBytes)
        {
            if (BinaryPrimitives.ReadUInt16BigEndian(first[at..]) == MaxHeaderListSize)
                _maxHeadBytes = BinaryPrimitives.ReadUInt32BigEndian(first[(at + 2)..]);
        }
    }

    private sealed class Watched(Stream connection, Greeting greeting) : ReplayStream(default, connection)
    {
        private readonly byte[] _first = new byte[FrameHeadBytes + (MaxSettings * SettingBytes)];
        private int _seen;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _seen == _first.Length ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

        private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            int count = await base.ReadAsync(buffer, cancellation).ConfigureAwait(false);
            int kept = Math.Min(count, _first.Length - _seen);
            buffer[..kept].CopyTo(_first.AsMemory(_seen));
            _seen += kept;
            greeting.Read(_first.AsSpan(0, _seen));
            // Node then leaves the connection open, and the runtime's client would wait for a response.
            return _first.AsSpan(0, _seen).IndexOf(CannotDecode) < 0 ? count : throw new IOException("it cannot decode the headers");
        }
    }
}
