using Praetor.Tests.Support;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

public class KeptMemoryTests
{
    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(700)]
    [InlineData(int.MaxValue)]
    public async Task Kept_bodies_stay_as_they_were_while_further_frames_arrive(int bytesOfRead)
    {
        var random = new Random(bytesOfRead);
        byte[][] bodies = [.. Enumerable.Range(0, 300).Select(i => new byte[i % 150 == 9 ? 70_000 : random.Next(900)])];
        Array.ForEach(bodies, random.NextBytes);
        FrameInput input = new FrameInput(new Arriving(bodies, bytesOfRead)).Keeping();

        List<ReadOnlyMemory<byte>> kept = [];
        while (await input.NextAsync(1 << 20))
            kept.Add(input.Keep(1 << 20));

        Assert.Equal(bodies, kept.Select(static body => body.ToArray()));
    }

    [Fact]
    public void A_message_that_is_kept_allocates_nothing()
    {
        const int BodyBytes = 100;
        var arriving = new Arriving([.. Enumerable.Repeat(new byte[BodyBytes], 100)], FrameHeader.SizeBytes + BodyBytes);
        FrameInput input = new FrameInput(arriving).Keeping();
        int taken = 0;

        long allocated = AllocatedBytes.InSteadyState(() =>
        {
            for (int i = 0; i < 10; i++)
                taken += IsThere(input.NextAsync(BodyBytes)) ? input.Keep(BodyBytes).Length : 0;
        });

        Assert.Equal((50 * BodyBytes, 0), (taken, allocated));
    }

    private static bool IsThere(ValueTask<bool> next) => next.IsCompletedSuccessfully && next.Result;

    private sealed class Arriving(byte[][] bodies, int bytesOfRead)
        : MemoryStream([.. bodies.SelectMany(static body => FrameHeader.Frame(FrameType.Message, 1, body))])
    {
        private readonly byte[] _scratch = new byte[64 * 1024];

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = Read(_scratch, 0, Math.Min(buffer.Length, bytesOfRead));
            _scratch.AsSpan(0, count).CopyTo(buffer.Span);
            return new(count);
        }
    }
}
