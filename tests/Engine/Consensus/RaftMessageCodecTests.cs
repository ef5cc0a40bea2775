using System.Buffers;
using Praetor.Core.Consensus;
using Praetor.Core.Ports;

namespace Praetor.Tests.Consensus;

public class RaftMessageCodecTests
{
    private static readonly ClusterConfiguration s_servers = new([new ServerMember("a", "1.2.3.4:8300", true)]);

    private static byte[] Encode(RaftMessage message, params LogEntry[] entries)
    {
        var output = new ArrayBufferWriter<byte>();
        RaftMessageCodec.EncodeHead(output, message, entries);
        foreach (LogEntry entry in entries)
            output.Write(entry.Payload.Span);
        return output.WrittenSpan.ToArray();
    }

    private static readonly RaftMessage s_full = new(RaftMessageKind.Append, "a", "b", 7) { Index = 300, LogTerm = 6, CommitIndex = 299, Round = 12, IsGranted = true, IsTransfer = true };

    private static readonly Caller s_sender = new("a", "");

    private static readonly LogEntry[] s_entries =
    [
        new(301, 6, LogEntryKind.Command, new byte[] { 1, 2, 3 }), new(302, 7, LogEntryKind.NoOp, default), new(303, 7, LogEntryKind.Configuration, s_servers.Encode()),
    ];

    [Fact]
    public void A_message_survives_encoding_and_decoding()
    {
        var received = new ReceivedEntries();
        RaftMessage read = RaftMessageCodec.Decode(s_sender, "b", Encode(s_full, s_entries), received);
        LogEntry[] entries = received.Entries.ToArray();
        Assert.Equal(s_full with { Count = 3 }, read with { Entries = default });
        Assert.Equal([(301L, 6L, 3), (302, 7, 0), (303, 7, s_entries[2].Payload.Length)], entries.Select(entry => (entry.Index, entry.Term, entry.Payload.Length)));
        Assert.Equal([1, 2, 3], entries[0].Payload.ToArray());
        Assert.Equal(s_servers.Servers, read.Entries.Span[2].Servers!.Servers);
    }

    [Fact]
    public void An_answer_says_that_its_sender_is_leaving()
    {
        var answer = new RaftMessage(RaftMessageKind.AppendReply, "a", "b", 7) { IsLeaving = true };

        Assert.Equal(answer, RaftMessageCodec.Decode(s_sender, "b", Encode(answer), new ReceivedEntries()) with { Entries = default });
    }

    [Fact]
    public void An_answer_blames_the_leader()
    {
        var answer = new RaftMessage(RaftMessageKind.AppendReply, "a", "b", 7) { BlamesLeader = true };

        Assert.Equal(answer, RaftMessageCodec.Decode(s_sender, "b", Encode(answer), new ReceivedEntries()) with { Entries = default });
    }

    [Fact]
    public void An_answer_tells_that_its_sender_is_set_aside()
    {
        var answer = new RaftMessage(RaftMessageKind.AppendReply, "a", "b", 7) { Faults = ServerFaults.SetAside | ServerFaults.Recovering };

        Assert.Equal(answer, RaftMessageCodec.Decode(s_sender, "b", Encode(answer), new ReceivedEntries()) with { Entries = default });
    }

    [Fact]
    public void Another_version_is_refused_and_named()
    {
        byte[] bytes = Encode(s_full);
        bytes[0] = 9;
        Assert.Equal("record version 9 is not supported: this release reads versions up to 1", Assert.Throws<InvalidDataException>(() => RaftMessageCodec.Decode(s_sender, "b", bytes, new ReceivedEntries())).Message);
    }

    [Fact]
    public void Every_shortened_message_is_refused()
    {
        byte[] bytes = Encode(s_full, s_entries);
        for (int length = 0; length < bytes.Length; length++)
            Assert.Throws<InvalidDataException>(() => RaftMessageCodec.Decode(s_sender, "b", bytes.AsMemory(0, length), new ReceivedEntries()));
        Assert.Throws<InvalidDataException>(() => RaftMessageCodec.Decode(s_sender, "b", (byte[])[.. bytes, 0], new ReceivedEntries()));
    }

    [Slow]
    [Fact]
    public void Mutated_and_random_bytes_are_decoded_or_refused()
    {
        var random = new Random(11);
        byte[] good = Encode(s_full, s_entries);
        var entries = new ReceivedEntries();
        for (int i = 0; i < 100_000; i++)
        {
            byte[] bytes = i % 4 == 0 ? new byte[random.Next(40)] : [.. good];
            for (int flips = random.Next(1, 5); flips > 0 && bytes.Length > 0; flips--)
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            try
            {
                RaftMessageCodec.Decode(s_sender, "b", bytes, entries);
                Assert.True(entries.Count <= bytes.Length);
            }
            catch (InvalidDataException)
            {
                // Refused.
            }
        }
    }
}
