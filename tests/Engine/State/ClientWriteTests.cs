using Praetor.Core.State;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;

namespace Praetor.Tests.State;

public class ClientWriteTests
{
    private static readonly DateTimeOffset s_time = new(2026, 12, 18, 17, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_leader_sets_the_time_of_a_write_also_of_a_forwarded_one(bool isForwarded)
    {
        CommandBuffer command = new SetKey("key"u8, 0, casIndex: null, "value"u8).EncodeFor("accessor-1");
        if (isForwarded)
            command = new ForwardedCommand(new byte[16], 1, 0, command.Span).Encode();

        ClientWrite.Stamp(command, s_time);

        Assert.True(CommandTable.IsWellFormed(command.Span));
        Assert.Equal(CommandKind.KvSet, CommandTable.KindOf(command.Span));
        ReadOnlySpan<byte> header = command.Span[(isForwarded ? 19 : 0)..];
        Assert.Equal((CommandKind.ClientWrite, s_time.UtcTicks), ((CommandKind)header[0], BitConverter.ToInt64(header[1..])));
    }

    [Fact]
    public void A_write_without_a_header_stays_as_it_is()
    {
        CommandBuffer command = new SetKey("key"u8, 0, casIndex: null, "value"u8).Encode();
        byte[] before = command.Span.ToArray();

        ClientWrite.Stamp(command, s_time);

        Assert.Equal(before, command.Span);
    }

    [Fact]
    public void The_command_behind_the_header_is_applied()
    {
        var state = new StateHarness();

        state.Apply(new SetKey("key"u8, 0, casIndex: null, "value"u8).EncodeFor("accessor-1"));

        Assert.True(state.Root.Kv.TryGet("key"u8, out _));
    }

    [Theory]
    [InlineData(new byte[] { 33 })]
    [InlineData(new byte[] { 33, 0, 0, 0, 0, 0, 0, 0, 0, 0 })]
    [InlineData(new byte[] { 33, 0, 0, 0, 0, 0, 0, 0, 0, 0, 33, 0, 0, 0, 0, 0, 0, 0, 0, 0, 4, 0 })]
    [InlineData(new byte[] { 33, 255, 255, 255, 255, 255, 255, 255, 255, 0, 4, 0 })]
    public void A_malformed_header_never_enters_the_log(byte[] command) => Assert.False(CommandTable.IsWellFormed(command));
}
