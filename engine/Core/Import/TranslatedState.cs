using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Praetor.Core.Codec;

namespace Praetor.Core.Import;

/// <summary>A snapshot whose keys are translated while it is read: the other tables first, then one key at a time, then the end marker.</summary>
internal sealed class TranslatedState : SequentialStream
{
    /// <summary>Length and tag of a snapshot's last record.</summary>
    private const int EndBytes = sizeof(int) + 1;

    private readonly ArrayBufferWriter<byte> _record = new();
    private readonly RecordScanner _records;
    private readonly SessionFates _sessions;
    private ReadOnlyMemory<byte> _ready;
    private ReadOnlyMemory<byte> _end;

    public TranslatedState(ReadOnlyMemory<byte> tables, RecordScanner records, SessionFates sessions)
    {
        (_records, _sessions) = (records, sessions);
        _ready = tables[..^EndBytes];
        _end = tables[^EndBytes..];
        records.ReadHeader();
    }

    public override bool CanRead => true;

    public override int Read(Span<byte> buffer)
    {
        if (_ready.IsEmpty)
            _ready = Next();
        int count = Math.Min(buffer.Length, _ready.Length);
        _ready.Span[..count].CopyTo(buffer);
        _ready = _ready[count..];
        return count;
    }

    private ReadOnlyMemory<byte> Next()
    {
        _record.ResetWrittenCount();
        _record.Write("\0\0\0\0"u8);
        while (_records.Next())
        {
            if (_records.Type == ConsulType.Key)
                KeyImport.Translate(_records.Value, _sessions, new FieldWriter(_record));
            if (_record.WrittenCount == sizeof(int))
                continue;
            BinaryPrimitives.WriteInt32LittleEndian(MemoryMarshal.AsMemory(_record.WrittenMemory).Span, _record.WrittenCount - sizeof(int));
            return _record.WrittenMemory;
        }

        ReadOnlyMemory<byte> end = _end;
        _end = default;
        return end;
    }
}
