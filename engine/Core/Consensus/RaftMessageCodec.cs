using System.Buffers;
using Praetor.Core.Codec;
using Praetor.Core.Ports;

namespace Praetor.Core.Consensus;

/// <summary>
/// Wire format of <see cref="RaftMessage"/>. It omits sender and receiver, which the connection knows. The payloads are the unchanged bytes
/// of the log, each with its length. They follow at the end, after all small fields.
/// </summary>
public static class RaftMessageCodec
{
    /// <summary>First byte of every message. Servers refuse messages with another version.</summary>
    public const byte Version = 1;

    /// <summary>Maximum number of entries in one message.</summary>
    public const int MaxEntries = 4096;

    private const int Granted = 1;

    /// <summary>The first in a request for a vote, the second in an answer to an append.</summary>
    private const int TransferOrLeaving = 2;

    // Three bits of faults and two of the verdict follow in the same byte.
    private const int FaultsShift = 2;
    private const int VerdictShift = 5;

    /// <summary>An answer to an append has no verdict, and uses the first bit of that.</summary>
    private const int BlamesLeader = 1 << VerdictShift;

    /// <summary>The second bit of that, for <see cref="ServerFaults.SetAside"/>.</summary>
    private const int SetAside = 2 << VerdictShift;

    /// <summary>
    /// The vote of a recovering server. A candidate of an older release would count it in full, so it sees a refusal. Such a pre-vote has
    /// the candidate's current term on the wire, because a refusal with the next term would end its campaign.
    /// </summary>
    private const int GrantedIfAll = 128;

    /// <summary>Writes a message up to the payloads of its entries, which the sender adds from where they lie.</summary>
    public static void EncodeHead(IBufferWriter<byte> output, in RaftMessage message, ReadOnlySpan<LogEntry> entries)
    {
        var writer = new FieldWriter(output);
        bool isWeakVote = message.Kind != RaftMessageKind.AppendReply && (message.Faults & ServerFaults.Recovering) != 0;
        int granted = !message.IsGranted ? 0 : isWeakVote ? GrantedIfAll : Granted;
        int verdictOrBlame = message.BlamesLeader ? BlamesLeader : (int)message.Verdict << VerdictShift;
        int health = (((int)message.Faults & 7) << FaultsShift) | verdictOrBlame;
        if (message.Kind == RaftMessageKind.AppendReply && (message.Faults & ServerFaults.SetAside) != 0)
            health |= SetAside;
        // A number below 128 is one byte, as the version and the kinds are.
        writer.UInts(Version, (ulong)message.Kind);
        writer.Byte((byte)(granted | (message.IsTransfer || message.IsLeaving ? TransferOrLeaving : 0) | health));
        long commitOrPromise = message.Kind == RaftMessageKind.AppendReply ? message.PromiseMs : message.CommitIndex;
        writer.UInts((ulong)(message.Term - TermOffset(message.Kind, granted)), (ulong)message.Index, (ulong)message.LogTerm,
            (ulong)commitOrPromise, (ulong)message.Round, (ulong)entries.Length);
        foreach (ref readonly LogEntry entry in entries)
            writer.UInts((ulong)entry.Term, (ulong)entry.Kind, (ulong)entry.Payload.Length);
    }

    /// <summary>
    /// Reads a message of <paramref name="from"/> to <paramref name="to"/>. The payloads are slices of <paramref name="bytes"/>, which must
    /// not change while they are used. The message uses the arrays of <paramref name="entries"/>.
    /// </summary>
    /// <exception cref="InvalidDataException">The message is malformed or has a newer version.</exception>
    public static RaftMessage Decode(in Caller from, string to, ReadOnlyMemory<byte> bytes, ReceivedEntries entries)
    {
        entries.Clear();
        var reader = new FieldReader(bytes.Span);
        reader.Version(Version);
        var kind = (RaftMessageKind)reader.Byte();
        if (kind > RaftMessageKind.TimeoutNow)
            throw new InvalidDataException($"raft message kind {(byte)kind} is not known");
        int flags = reader.Byte();
        long term = Math.Min(Number(ref reader), long.MaxValue - 1) + TermOffset(kind, flags);
        long index = Number(ref reader);
        long logTerm = Number(ref reader);
        // Answers have no commit index and use its position for the promise.
        long commitOrPromise = Number(ref reader);
        var message = new RaftMessage(kind, from.Id, to, term)
        {
            ClusterId = from.ClusterId,
            Index = index,
            LogTerm = logTerm,
            CommitIndex = kind == RaftMessageKind.AppendReply ? 0 : commitOrPromise,
            PromiseMs = kind == RaftMessageKind.AppendReply ? commitOrPromise : 0,
            Round = Number(ref reader),
            IsGranted = (flags & (Granted | GrantedIfAll)) != 0,
            Faults = FaultsOf(kind, flags),
            Verdict = kind == RaftMessageKind.AppendReply ? default : (DiskVerdict)((flags >> VerdictShift) & 3),
            BlamesLeader = kind == RaftMessageKind.AppendReply && (flags & BlamesLeader) != 0,
            IsTransfer = kind != RaftMessageKind.AppendReply && (flags & TransferOrLeaving) != 0,
            IsLeaving = kind == RaftMessageKind.AppendReply && (flags & TransferOrLeaving) != 0,
        };
        long count = Number(ref reader);
        // Each entry takes at least three bytes.
        if (count > MaxEntries || count * 3 > reader.Rest.Length || (count > 0 && kind != RaftMessageKind.Append))
            throw new InvalidDataException($"a raft message with {count} entries");
        entries.Begin((int)count, bytes.Length);
        ReadEntries(ref reader, message.Index, bytes, entries);
        return message with { Count = entries.Count, Entries = entries.Shapes };
    }

    private static ServerFaults FaultsOf(RaftMessageKind kind, int flags)
    {
        var faults = (ServerFaults)((flags >> FaultsShift) & 7);
        return kind == RaftMessageKind.AppendReply && (flags & SetAside) != 0 ? faults | ServerFaults.SetAside : faults;
    }

    private static int TermOffset(RaftMessageKind kind, int flags) =>
        kind == RaftMessageKind.PreVoteReply && (flags & GrantedIfAll) != 0 ? 1 : 0;

    private static void ReadEntries(ref FieldReader reader, long previous, ReadOnlyMemory<byte> bytes, ReceivedEntries entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            long term = Number(ref reader);
            var kind = (LogEntryKind)reader.Byte();
            // An unknown kind of entry must stop this server. Skipping it would corrupt the state (gossip-raft 9).
            if (kind > LogEntryKind.Configuration)
                throw new InvalidDataException($"log entry kind {(byte)kind} is not known");
            long size = Number(ref reader);
            if (size > reader.Rest.Length)
                throw new InvalidDataException("a raft entry is longer than its message");
            entries.SetShape(i, new EntryShape(term, kind, (int)size));
        }

        int at = bytes.Length - reader.Rest.Length;
        for (int i = 0; i < entries.Count; i++)
        {
            EntryShape shape = entries.Shapes.Span[i];
            if (shape.SizeBytes > bytes.Length - at)
                throw new InvalidDataException("a raft entry is longer than its message");
            ReadOnlyMemory<byte> payload = bytes.Slice(at, shape.SizeBytes);
            at += shape.SizeBytes;
            entries.SetEntry(i, new LogEntry(previous + 1 + i, shape.Term, shape.Kind, payload));
            if (shape.Kind == LogEntryKind.Configuration)
                entries.SetShape(i, shape with { Servers = ClusterConfiguration.Decode(payload.Span) });
        }

        if (at != bytes.Length)
            throw new InvalidDataException("bytes behind a raft message");
    }

    private static long Number(ref FieldReader reader)
    {
        ulong value = reader.UInt();
        return value <= long.MaxValue ? (long)value : throw new InvalidDataException("a number in a raft message is too large");
    }
}
