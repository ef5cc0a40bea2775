using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport;

/// <summary>When frames are written to the network, and which of them together.</summary>
public class FrameSenderTests
{
    [Fact]
    public void A_single_call_is_sent_at_once_on_the_calling_thread()
    {
        var network = new RecordedWrites();
        FrameSender sender = Attached(network);
        Append(sender, callsUnderWay: 7);
        Assert.Equal([FrameHeader.SizeBytes + 4], network.Lengths);
    }

    [Fact]
    public async Task Under_load_callers_do_not_wait_for_the_network_and_frames_are_sent_together()
    {
        var network = new RecordedWrites();
        FrameSender sender = Attached(network);
        network.Hold();
        for (int i = 0; i < 20; i++)
            Append(sender, callsUnderWay: 8 + i);
        network.Release();
        await Wire.UntilAsync(() => network.Lengths.Sum() == 20 * (FrameHeader.SizeBytes + 4));
        // The first write may have begun before the last frame was appended. The rest leaves in one write.
        Assert.InRange(network.Lengths.Length, 1, 2);
    }

    [Fact]
    public void A_frame_waits_until_the_queue_has_room_for_all_of_it()
    {
        var sender = new FrameSender();
        Assert.NotEqual(FrameSender.NotAppended, sender.TryAppend(FrameType.Call, 1, 1, new byte[600], 1000));
        Assert.Equal(FrameSender.NotAppended, sender.TryAppend(FrameType.Call, 1, 2, new byte[600], 1000));

        Assert.False(sender.WhenRoomAsync(600, 1000).IsCompleted);
        Assert.True(sender.WhenRoomAsync(300, 1000).IsCompleted);
    }

    [Fact]
    public async Task The_calls_of_one_turn_of_a_loop_leave_in_one_write()
    {
        Assert.SkipUnless(EpollLoop.IsSupported, "needs epoll");
        var network = new RecordedWrites();
        FrameSender sender = Attached(network);
        EpollLoop.LeastUsed()!.Post(_ => Array.ForEach([0, 1, 2], underWay => Append(sender, underWay)), null);

        await Wire.UntilAsync(() => network.Lengths.Length > 0);
        Assert.Equal([3 * (FrameHeader.SizeBytes + 4)], network.Lengths);
    }

    private static FrameSender Attached(Stream network)
    {
        var sender = new FrameSender();
        sender.Attach(network, compress: false, static broken => Assert.Fail(broken.Message));
        return sender;
    }

    private static void Append(FrameSender sender, int callsUnderWay) =>
        Assert.NotEqual(FrameSender.NotAppended, sender.TryAppend(FrameType.Call, 1, 1, "body"u8, 1 << 20, callsUnderWay));

    /// <summary>A network that records each write and can delay it.</summary>
    private sealed class RecordedWrites : MemoryStream
    {
        private readonly ManualResetEventSlim _isOpen = new(initialState: true);
        private readonly List<int> _writes = [];

        public int[] Lengths
        {
            get
            {
                lock (_writes)
                    return [.. _writes];
            }
        }

        public void Hold() => _isOpen.Reset();

        public void Release() => _isOpen.Set();

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!_isOpen.Wait(TimeSpan.FromSeconds(30), cancellationToken))
                throw new IOException("who appends waits for the network");
            lock (_writes)
                _writes.Add(buffer.Length);
            return ValueTask.CompletedTask;
        }
    }
}
