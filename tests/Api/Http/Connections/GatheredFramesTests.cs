using System.Buffers;
using Praetor.Api.Http.Connections;

namespace Praetor.Tests.Http.Connections;

public class GatheredFramesTests
{
    private static readonly byte[] s_headers = [0, 0, 2, 1, 4, 0, 0, 0, 3, 3, 3];
    private static readonly byte[] s_data = [0, 0, 4, 0, 1, 0, 0, 0, 3, 0, 0, 4, 3];
    private static readonly byte[] s_reset = [0, 0, 4, 3, 0, 0, 0, 0, 3, 0, 0, 0, 0];

    [Fact]
    public void Answers_leave_together() => Assert.Equal(48, LengthOf([.. s_headers, .. s_data, .. s_headers, .. s_data]));

    [Fact]
    public void An_answer_leaves_before_the_reset_that_follows_it() => Assert.Equal(24, LengthOf([.. s_headers, .. s_data, .. s_reset]));

    [Fact]
    public void A_reset_at_the_front_leaves_with_what_follows() => Assert.Equal(24, LengthOf([.. s_reset, .. s_headers]));

    private static long LengthOf(byte[] frames) => GatheredFrames.LengthBeforeReset(new ReadOnlySequence<byte>(frames));
}
