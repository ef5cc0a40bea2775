using Praetor.Transport.Sockets;

namespace Praetor.Tests.Transport;

public sealed class HandleReserveTests
{
    [Theory]
    [InlineData(256, 192)]
    [InlineData(1024, 768)]
    [InlineData(1_048_576, 1_047_552)]
    public void Connections_leave_a_quarter_of_the_file_handles_or_1024_free(long limit, long bound) =>
        Assert.Equal(bound, HandleReserve.BoundOf(limit));
}
