using System.Runtime.CompilerServices;

namespace Praetor.Api.Dns.Wire;

/// <summary>
/// Positions of the names in the current message, by <see cref="WireName.IsSame"/>. Reused for each message without clearing it.
/// Not thread-safe: one per answering loop.
/// </summary>
public sealed class NameTable
{
    private const int SlotCount = 4096; // power of two
    private const int MaxNames = SlotCount / 2; // with more names, probing takes too long; they are written in full

    private struct Slot
    {
        public WireName? Name;
        public int Stamp;
        public int Offset;
    }

    private readonly Slot[] _slots = new Slot[SlotCount];
    private int _stamp; // marks entries since the last Clear or CutAt
    private int _cutStamp; // entries with this stamp are only valid below _cutOffset
    private int _cutOffset;
    private int _count;

    /// <summary>Starts a new message.</summary>
    public void Clear()
    {
        // Each message uses two stamps: before and after a cut. Clear the table before the stamp wraps around, or old entries would look
        // new.
        if (_stamp >= int.MaxValue - 2)
        {
            Array.Clear(_slots);
            _stamp = 0;
        }
        _cutStamp = 0;
        _cutOffset = 0;
        _stamp++;
        _count = 0;
    }

    /// <summary>Removes the names from an offset on, because the message was cut there. At most once per message.</summary>
    public void CutAt(int offset)
    {
        _cutStamp = _stamp++;
        _cutOffset = offset;
    }

    /// <summary>Returns the offset of a name in this message, or -1.</summary>
    public int Find(WireName name)
    {
        for (int i = name.Hash & (SlotCount - 1); ; i = (i + 1) & (SlotCount - 1))
        {
            ref Slot slot = ref _slots[i];
            if (!InUse(slot.Stamp))
                return -1;
            if (name.IsSame(slot.Name))
                return IsValid(slot) ? slot.Offset : -1;
        }
    }

    /// <summary>Records the offset of a name. Keeps the first one, and ignores offsets that no pointer can reach.</summary>
    public void Add(WireName name, int offset)
    {
        if (offset > DnsLimits.PointerReach || _count >= MaxNames)
            return;
        for (int i = name.Hash & (SlotCount - 1); ; i = (i + 1) & (SlotCount - 1))
        {
            ref Slot slot = ref _slots[i];
            bool inUse = InUse(slot.Stamp);
            if (inUse && !name.IsSame(slot.Name))
                continue;
            if (inUse && IsValid(slot))
                return;
            if (!inUse)
                _count++;
            slot.Name = name;
            slot.Stamp = _stamp;
            slot.Offset = offset;
            return;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool InUse(int stamp) => stamp == _stamp || (stamp == _cutStamp && _cutStamp != 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsValid(in Slot slot) => slot.Stamp == _stamp || slot.Offset < _cutOffset;
}
