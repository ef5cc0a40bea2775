using System.Runtime.CompilerServices;

namespace Praetor.Api.Dns.Answers;

/// <summary>The records of one section, reused for each reply. Not thread-safe.</summary>
public sealed class RecordList
{
    /// <summary>A larger list releases its memory after the reply.</summary>
    private const int KeptCapacity = 4096;

    private AnswerRecord[] _records = new AnswerRecord[64];

    /// <summary>Number of records.</summary>
    public int Count { get; private set; }

    /// <summary>One record.</summary>
    public ref AnswerRecord this[int index] => ref _records[index];

    /// <summary>All records, in order.</summary>
    public ReadOnlySpan<AnswerRecord> Records => _records.AsSpan(0, Count);

    /// <summary>Appends a record.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Add(in AnswerRecord record)
    {
        if (Count == _records.Length)
            Array.Resize(ref _records, Count * 2);
        // A copy of the whole struct would call the collector's barrier for each reference, also for null.
        ref AnswerRecord next = ref _records[Count++];
        next.Owner = record.Owner;
        next.Target = record.Target;
        next.Data = record.Data;
        next.TtlS = record.TtlS;
        next.Type = record.Type;
        next.Weight = record.Weight;
        next.Port = record.Port;
        next.Glue = record.Glue;
    }

    /// <summary>Removes records from the end until <paramref name="count"/> are left.</summary>
    public void CutTo(int count) => Count = Math.Min(Count, count);

    /// <summary>Removes all records.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Clear()
    {
        Count = 0;
        if (_records.Length > KeptCapacity)
            _records = new AnswerRecord[64];
    }
}
