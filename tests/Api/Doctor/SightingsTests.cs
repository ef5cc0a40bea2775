using Praetor.Api.Hosting.Doctor;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

public sealed class SightingsTests
{
    [Theory]
    [InlineData(3, 1, 0, false, false)]
    [InlineData(2, 30, 60, false, true)]
    [InlineData(2, 30, 90, false, false)]
    [InlineData(3, 30, 0, true, false)]
    [InlineData(20, 1, 1, true, true)]
    [InlineData(20, 1, 5, true, false)]
    public void A_fault_counts_while_it_repeats(int times, int pauseSeconds, int quietSeconds, bool isAlive, bool counts)
    {
        var time = new ManualTime();
        var sightings = new Sightings(time);
        for (int i = 1; i <= times; i++)
        {
            sightings.Note("host");
            time.Advance(TimeSpan.FromSeconds(i < times ? pauseSeconds : quietSeconds));
        }

        Assert.Equal(counts, sightings.Lasting(_ => isAlive).Contains("host"));
    }

    [Fact]
    public void A_fault_of_a_host_that_has_joined_since_does_not_count_when_it_fails()
    {
        var time = new ManualTime();
        var sightings = new Sightings(time);
        sightings.Note("host");
        time.Advance(TimeSpan.FromSeconds(30));
        sightings.Note("host");

        sightings.Forget("host");

        Assert.Empty(sightings.Lasting(static _ => false));
    }
}
