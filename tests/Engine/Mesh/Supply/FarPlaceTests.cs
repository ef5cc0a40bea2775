using Praetor.Core.Mesh.Supply;

namespace Praetor.Tests.Mesh.Supply;

public sealed class FarPlaceTests
{
    [Fact]
    public void A_link_that_is_up_for_30_s_of_each_minute_gets_its_traffic_back_only_once()
    {
        var place = new FarPlace(wasLost: false);
        int returns = 0;

        for (long second = 0; second < 3600; second++)
        {
            bool wasLost = place.IsLost;
            place.Step(second % 60 < 30 ? Contact.Answers : Contact.Failed, second * 1000);
            returns += wasLost && !place.IsLost ? 1 : 0;
        }

        Assert.Equal(1, returns);
    }

    [Theory]
    [InlineData(Contact.Failed, 0, true)]
    [InlineData(Contact.Absent, 60_000, true)]
    [InlineData(Contact.Absent, 5_000, false)]
    public void A_proxy_that_starts_within_a_long_outage_fails_over_at_once(Contact contact, long absentForMs, bool isLost)
    {
        var place = new FarPlace(wasLost: false);

        place.Step(contact, 0, absentForMs);

        Assert.Equal(isLost, place.IsLost);
    }
}
