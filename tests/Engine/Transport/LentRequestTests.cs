using System.Numerics;
using System.Runtime.InteropServices;
using Praetor.Core.Ports;

namespace Praetor.Tests.Transport;

/// <summary>The memory in which a server's handler gets a long request.</summary>
public sealed class LentRequestTests
{
    private const int RequestBytes = 100_000;

    [Theory]
    [InlineData(ServerMethod.Http, false, true)]
    [InlineData(ServerMethod.Http, true, true)]
    [InlineData(ServerMethod.Propose, false, true)]
    [InlineData(ServerMethod.Write, false, false)]
    [InlineData(ServerMethod.Write, true, false)]
    public async Task Only_the_methods_that_carry_values_get_pooled_memory(ServerMethod method, bool isCompressible, bool isPooled)
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        byte[] sent = Request(1, isCompressible);
        ArraySegment<byte> received = default;
        pair.Callee.OnCall = (request, _) =>
        {
            MemoryMarshal.TryGetArray(request, out received);
            return new(request);
        };

        ReadOnlyMemory<byte> answer = await pair.Client.CallAsync(pair.To, method, sent, TimeSpan.FromSeconds(30), default);

        Assert.Equal(sent, answer.ToArray());
        Assert.Equal(isPooled, BitOperations.IsPow2(received.Array!.Length));
    }

    [Fact]
    public async Task The_request_of_a_cancelled_call_stays_until_its_handler_ends()
    {
        await using RpcPair pair = await RpcPair.StartAsync();
        var begun = new TaskCompletionSource<(ReadOnlyMemory<byte>, CancellationToken)>(TaskCreationOptions.RunContinuationsAsynchronously);
        var answer = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        pair.Callee.OnCall = (request, cancellation) => begun.TrySetResult((request, cancellation)) ? new(answer.Task) : new(request);
        using var caller = new CancellationTokenSource();
        Task call = pair.CallAsync(Request(0), caller.Token);
        (ReadOnlyMemory<byte> first, CancellationToken cancelled) = await begun.Task;
        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new TaskCompletionSource().Task.WaitAsync(cancelled));

        await Task.WhenAll(Enumerable.Range(1, 50).Select(seed => pair.CallAsync(Request(seed))));

        Assert.Equal(Request(0), first.ToArray());
        answer.SetResult(default);
    }

    private static byte[] Request(int seed, bool isCompressible = false)
    {
        byte[] request = new byte[RequestBytes];
        new Random(seed).NextBytes(isCompressible ? request.AsSpan(0, RequestBytes / 10) : request);
        return request;
    }
}
