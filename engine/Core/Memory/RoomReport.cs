using Praetor.Core.Codec;

namespace Praetor.Core.Memory;

/// <summary>A server's question to another voter.</summary>
/// <param name="Claim">What should fit.</param>
/// <param name="Index">The end of the asker's log. The voter tries to apply it before it answers.</param>
public readonly record struct RoomQuestion(MemoryClaim Claim, long Index)
{
    /// <summary>Encodes it.</summary>
    public byte[] Encode()
    {
        RoomQuestion question = this;
        return FieldWriter.ToBytes(writer =>
        {
            writer.Byte((byte)question.Claim.Need);
            writer.Int(question.Claim.WorkBytes);
            writer.Int(question.Index);
        });
    }

    /// <summary>Reads what <see cref="Encode"/> wrote. Later releases may append fields.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static RoomQuestion Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var need = (MemoryNeed)reader.Byte();
        long workBytes = reader.Int();
        return new RoomQuestion(need == MemoryNeed.None ? MemoryClaim.OfWork(workBytes) : new MemoryClaim(need), reader.Int());
    }
}

/// <summary>A voter's answer to a <see cref="RoomQuestion"/>. Immutable.</summary>
/// <param name="Fits">True if it has room for the claim.</param>
/// <param name="CreditBytes">The growth that it takes without another question.</param>
/// <param name="Marks">Its marks.</param>
public sealed record RoomReport(bool Fits, long CreditBytes, MemoryMarks Marks)
{
    /// <summary>More than any heap, and small enough to add to.</summary>
    public const long UnlimitedBytes = long.MaxValue / 4;

    /// <summary>Stands for a voter whose release does not know the question, or whose limit is switched off.</summary>
    public static RoomReport Unlimited { get; } = new(Fits: true, UnlimitedBytes, new MemoryMarks(UnlimitedBytes, Percent: 100));

    /// <summary>The last index that it has applied. The report counts no later write.</summary>
    public long Index { get; init; } = long.MaxValue;

    /// <summary>
    /// The report of a heap that has judged a claim. Garbage may hide its room, so one that takes growth always gives a little credit.
    /// The nearer it is to full, the more often the leader must ask.
    /// </summary>
    public static RoomReport Of(MemoryClaim claim, bool fits, long usedBytes, MemoryMarks marks)
    {
        long leastBytes = fits && claim.Need == MemoryNeed.Ordinary ? Math.Max((marks.LimitBytes - marks.FullBytes) / 8, 1) : 0;
        return new RoomReport(fits, Math.Max(marks.FullBytes - usedBytes, leastBytes), marks);
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        writer.Bool(Fits);
        writer.Int(CreditBytes);
        writer.Int(Marks.LimitBytes);
        writer.Int(Marks.Percent);
        writer.Int(Marks.LockBytes);
        writer.Int(Index);
    });

    /// <summary>Reads what <see cref="Encode"/> wrote. Later releases may append fields.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static RoomReport Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        bool fits = reader.Bool();
        long creditBytes = reader.Int();
        var marks = new MemoryMarks(reader.Int(), reader.Int32(), reader.Int());
        return new RoomReport(fits, creditBytes, marks) { Index = reader.Int() };
    }
}
