using Praetor.Core.Ports;
using Praetor.Tests.Support;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

/// <summary>Long frames in pieces, and the limits that hold for them.</summary>
public sealed class PieceTests
{
    public static TheoryData<byte[], RpcDrop> Forbidden => new()
    {
        { Piece(Piece(Call(1))), RpcDrop.UnexpectedFrame },
        { Piece([.. Call(1), 0]), RpcDrop.MalformedFrame },
        { Piece(new byte[FrameHeader.SizeBytes]), RpcDrop.MalformedFrame },
        { Piece([0xff, 0xff, 0xff, 0x7f, 5, 0, 1, 0, 1, 0, 0, 0]), RpcDrop.FrameTooLong },
        { Piece(Call(1_000_000, ServerMethod.ReadNode)[..100]), RpcDrop.FrameTooLong },
    };

    [Theory]
    [MemberData(nameof(Forbidden))]
    public async Task A_forbidden_piece_closes_its_connection_with_a_counted_reason(byte[] bytes, RpcDrop drop)
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync(bytes);

        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[drop]);
    }

    [Fact]
    public async Task A_long_answer_comes_in_pieces()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync(Call(100_000));

        Assert.Equal(FrameType.Piece, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
    }

    [Fact]
    public async Task Pieces_count_for_the_budget_although_short_frames_pass_between_them()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Server = new RpcOptions { MaxHeldBytes = 150_000 } });
        await using Stream raw = await OpenAsync(pair);
        byte[] between = Wire.Frame(FrameType.Cancel, 0, 9, []);

        await raw.WriteAsync((byte[])[.. Call(200_000)[..160_000].Chunk(40_000).SelectMany(bytes => between.Concat(Piece(bytes)))]);

        Assert.True(await Wire.IsClosedAsync(raw));
        Assert.Equal(1, pair.Server.Drops[RpcDrop.TooManyBytes]);
    }

    [Fact]
    public async Task A_frame_whose_pieces_stop_ends_its_connection()
    {
        var time = new ManualTime();
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions { Time = time });
        await using Stream raw = await OpenAsync(pair);

        await raw.WriteAsync((byte[])[.. Piece(Call(200_000)[..1000]), .. Call(1)]);
        await Wire.ReadFrameAsync(raw);

        await Wire.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return pair.Server.Drops[RpcDrop.FrameTooSlow] == 1;
        });
    }

    [Fact]
    public void Long_calls_wait_for_room_while_short_ones_pass()
    {
        var sender = new FrameSender { SendsPieces = true };
        sender.TryAppend(FrameType.Call, 1, 1, new byte[600_000], 1_000_000);
        sender.TryAppend(FrameType.Call, 1, 2, new byte[600_000], 1_000_000);

        Task room = sender.WhenRoomAsync(600_000, 1_000_000);

        Assert.Equal(FrameSender.NotAppended, sender.TryAppend(FrameType.Call, 1, 3, new byte[600_000], 1_000_000));
        Assert.NotEqual(FrameSender.NotAppended, sender.TryAppend(FrameType.Call, 1, 4, new byte[600], 1_000_000));
        Assert.False(room.IsCompleted);
        sender.Withdraw(2);
        Assert.True(room.IsCompleted);
    }

    [Fact]
    public void A_closed_sender_returns_the_budget_of_its_long_frames()
    {
        var budget = new ByteBudget(1_000_000);
        var sender = new FrameSender(budget) { SendsPieces = true };
        sender.TryAppend(FrameType.Answer, 1, 1, new byte[600_000], int.MaxValue);
        Assert.Equal(FrameSender.NotAppended, sender.TryAppend(FrameType.Answer, 1, 2, new byte[600_000], int.MaxValue));

        sender.Close();

        Assert.True(budget.TryTake(1_000_000));
    }

    private static byte[] Call(int length, ServerMethod method = ServerMethod.Http) =>
        Wire.Frame(FrameType.Call, (byte)method, 1, new byte[length]);

    private static byte[] Piece(byte[] bytes) => Wire.Frame(FrameType.Piece, 0, 0, bytes);

    private static async Task<Stream> OpenAsync(RpcPair pair)
    {
        Stream raw = await pair.ConnectRawAsync();
        await raw.WriteAsync(Wire.Opening(Wire.NewHello()));
        Assert.Equal(FrameType.Welcome, (await Wire.ReadFrameAsync(raw))!.Value.Header.Type);
        return raw;
    }
}
