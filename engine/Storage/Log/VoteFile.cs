using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Praetor.Core.Ports;

namespace Praetor.Storage.Log;

/// <summary>
/// Term and vote in two slots that are written alternately, so that a torn write never damages the last valid one. Locked: a
/// second process on the same directory cannot open it.
/// <code>
///  slot (512 bytes):  0 u32 magic "PVOT" | 4 u32 CRC-32C of the rest | 8 u64 sequence | 16 i64 term | 24 i32 id bytes, -1 = none | 28 id
///                   492 i64 first index of the newest segment | 500 i64 its size | 508 u8 flags: 1 recovering, 2 lost writes
/// </code>
/// Older releases ignore the bytes from 492 on, and write zeros there.
/// </summary>
internal sealed class VoteFile : IDisposable
{
    public const string Name = "vote";

    private const int SlotBytes = 512;
    private const int IdStart = 28;
    private const int TrailerStart = 492;
    private const int RecoveringFlag = 1;
    private const int LostWritesFlag = 2;
    private const uint Magic = 0x544f5650;

    private readonly string _path;
    private readonly SafeFileHandle _file;
    private ulong _sequence;

    private VoteFile(string path, SafeFileHandle file)
    {
        _path = path;
        _file = file;
    }

    /// <summary>The last saved state. Term 0 if none was saved or the file is lost; recovery compares it with the log.</summary>
    public HardState State { get; private set; }

    /// <summary>The newest segment. Without this record, the loss of that file would look like a shorter log.</summary>
    public SegmentRecord Newest { get; private set; }

    /// <inheritdoc cref="IRaftLog.HasLostWrites"/>
    public bool HasLostWrites { get; private set; }

    public static VoteFile Open(string path)
    {
        SafeFileHandle file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        var vote = new VoteFile(path, file);
        try
        {
            DurableFile.MakePrivate(file);
            if (RandomAccess.GetLength(file) == 0)
                vote.Create();
            else
                vote.Load();
            return vote;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public void Save(HardState state) => Write(state, Newest, hasLostWrites: false);

    public void Save(SegmentRecord newest)
    {
        if (newest != Newest)
            Write(State, newest, HasLostWrites);
    }

    public void SaveLostWrites() => Write(State, Newest, hasLostWrites: true);

    public void Dispose() => _file.Dispose();

    private void Write(HardState state, SegmentRecord newest, bool hasLostWrites)
    {
        byte[] slot = new byte[SlotBytes];
        int length = -1;
        if (state.VotedFor is { } id)
        {
            if (Encoding.UTF8.GetByteCount(id) > TrailerStart - IdStart)
                throw new ArgumentException("the server id is too long for the vote file", nameof(state));
            length = Encoding.UTF8.GetBytes(id, slot.AsSpan(IdStart));
        }

        BinaryPrimitives.WriteUInt32LittleEndian(slot, Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(slot.AsSpan(8), _sequence + 1);
        BinaryPrimitives.WriteInt64LittleEndian(slot.AsSpan(16), state.Term);
        BinaryPrimitives.WriteInt32LittleEndian(slot.AsSpan(24), length);
        BinaryPrimitives.WriteInt64LittleEndian(slot.AsSpan(TrailerStart), newest.FirstIndex);
        BinaryPrimitives.WriteInt64LittleEndian(slot.AsSpan(TrailerStart + 8), newest.SizeBytes);
        slot[TrailerStart + 16] = (byte)((state.IsRecovering ? RecoveringFlag : 0) | (hasLostWrites ? LostWritesFlag : 0));
        BinaryPrimitives.WriteUInt32LittleEndian(slot.AsSpan(4), Crc32C.Of(slot.AsSpan(8)));
        RandomAccess.Write(_file, slot, (long)((_sequence + 1) % 2) * SlotBytes);
        DurableFile.Sync(_file, _path, isDataOnly: true);
        _sequence++;
        (State, Newest, HasLostWrites) = (state, newest, hasLostWrites);
    }

    private void Create()
    {
        RandomAccess.Write(_file, new byte[2 * SlotBytes], 0);
        DurableFile.Sync(_file, _path);
        DurableFile.SyncDirectory(Path.GetDirectoryName(_path)!);
    }

    private void Load()
    {
        byte[] bytes = new byte[2 * SlotBytes];
        RandomAccess.Read(_file, bytes, 0);
        bool any = false, isDamaged = false;
        for (int i = 0; i < 2; i++)
        {
            Span<byte> slot = bytes.AsSpan(i * SlotBytes, SlotBytes);
            if (TryTake(slot))
                any = true;
            else
                isDamaged |= slot.ContainsAnyExcept((byte)0);
        }

        bool firstWriteTorn = bytes.AsSpan(0, SlotBytes).IndexOfAnyExcept((byte)0) < 0;
        if (!any && !firstWriteTorn)
            throw new InvalidDataException($"vote file {_path} is damaged: neither of its copies matches its checksum");
        // As the last batch of the log, the last vote may be only in the kernel's cache.
        RandomAccess.Write(_file, bytes, 0);
        DurableFile.Sync(_file, _path);
        // A slot is one sector, which a crash writes whole or not at all. The damaged one may have been the newer.
        if (isDamaged)
            SaveLostWrites();
    }

    private bool TryTake(ReadOnlySpan<byte> slot)
    {
        int length = BinaryPrimitives.ReadInt32LittleEndian(slot[24..]);
        if (BinaryPrimitives.ReadUInt32LittleEndian(slot) != Magic || BinaryPrimitives.ReadUInt32LittleEndian(slot[4..]) != Crc32C.Of(slot[8..])
            || length > SlotBytes - IdStart)
            return false;
        ulong sequence = BinaryPrimitives.ReadUInt64LittleEndian(slot[8..]);
        if (sequence > _sequence)
        {
            _sequence = sequence;
            ReadOnlySpan<byte> trailer = slot[TrailerStart..];
            State = new HardState(BinaryPrimitives.ReadInt64LittleEndian(slot[16..]),
                length < 0 ? null : Encoding.UTF8.GetString(slot.Slice(IdStart, length)))
            { IsRecovering = (trailer[16] & RecoveringFlag) != 0 };
            Newest = new(BinaryPrimitives.ReadInt64LittleEndian(trailer), BinaryPrimitives.ReadInt64LittleEndian(trailer[8..]));
            HasLostWrites = (trailer[16] & LostWritesFlag) != 0;
        }

        return true;
    }
}

/// <summary>First index and size of a segment. Zeros if an older release wrote the vote.</summary>
internal readonly record struct SegmentRecord(long FirstIndex, long SizeBytes)
{
    /// <summary>Saved before the newest segments are deleted. After a crash, any of them may then be missing.</summary>
    public static SegmentRecord Changing => new(-1, 0);

    public static SegmentRecord Of(Segment segment) => new(segment.FirstIndex, segment.SizeBytes);
}
