using System.Text;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

/// <summary>Bytes that many answers contain.</summary>
public sealed class SharedBytesTests
{
    [Theory]
    [InlineData(5000, 0)]
    [InlineData(65_536, 14)]
    [InlineData(65_536 - 255, 300)]
    [InlineData(200_000, 3000)]
    public void Any_head_in_front_of_compressed_bytes_decompresses_with_them(int bodyBytes, int randomBytes)
    {
        byte[] body = Rows(bodyBytes);
        new Random(1).NextBytes(body.AsSpan(0, randomBytes));
        SharedBytes shared = SharedBytes.Behind<SharedBytes>(SharedBytes.Of(body))!;
        foreach (int headBytes in Enumerable.Range(0, 530).Append(CompressedBody.MaxHeadBytes))
        {
            byte[] head = new byte[headBytes];
            new Random(headBytes).NextBytes(head);
            byte[] compressed = shared.CompressedBehind(headBytes);
            byte[] whole = new byte[compressed.Length + CompressedBody.MaxCompressedBytes(headBytes)];
            int size = CompressedBody.InsertHead(head, compressed, whole);
            Assert.True(CompressedBody.TryDecompress(whole.AsSpan(0, size), int.MaxValue).AsSpan().SequenceEqual([.. head, .. body]));
        }
    }

    [Fact]
    public void Shared_bytes_are_compressed_once_for_heads_of_one_length()
    {
        SharedBytes shared = SharedBytes.Behind<SharedBytes>(SharedBytes.Of(Rows(100_000)))!;
        byte[] first = shared.CompressedBehind(200);
        Assert.NotSame(first, shared.CompressedBehind(201));
        Assert.Same(first, shared.CompressedBehind(200));
    }

    [Fact]
    public void A_part_of_shared_bytes_is_joined_as_that_part()
    {
        byte[] body = Rows(10_000);
        Assert.Equal([7, .. body[1..]], SharedBytes.Join([7], SharedBytes.Of(body)[1..]).ToArray());
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public async Task Each_caller_gets_its_head_and_the_shared_bytes(bool compress, bool isRandom)
    {
        byte[] body = Rows(150_000);
        new Random(1).NextBytes(isRandom ? body : []);
        ReadOnlyMemory<byte> shared = SharedBytes.Of(body);
        await using RpcPair pair = await RpcPair.StartAsync(
            new RpcPairOptions { Client = new RpcOptions { Compress = compress } },
            new ScriptedCallee { OnCall = (request, _) => new(SharedBytes.Join(request.Span, shared)) });
        foreach (byte[] head in new byte[][] { [1, 2], [3, 4], [5] })
            Assert.True((await pair.CallAsync(head, TestContext.Current.CancellationToken)).AsSpan().SequenceEqual([.. head, .. body]));
    }

    private static byte[] Rows(int bytes) =>
        Encoding.ASCII.GetBytes(string.Concat(Enumerable.Range(0, bytes / 20).Select(static n => $"one node of many, {n}; ")))[..bytes];
}
