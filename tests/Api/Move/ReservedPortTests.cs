using System.Net;
using Praetor.Api.Hosting.Move;

namespace Praetor.Tests.Move;

public sealed class ReservedPortTests
{
    [Fact]
    public void Two_fronts_that_draw_the_same_number_get_different_ports()
    {
        int seed = Random.Shared.Next();

        using var first = ReservedPort.Draw(IPAddress.Loopback, new Random(seed));
        using var second = ReservedPort.Draw(IPAddress.Loopback, new Random(seed));

        Assert.NotEqual(first.Place, second.Place);
    }
}
