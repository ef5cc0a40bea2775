using Praetor.Runtime;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Tests.Runtime.Mesh.Local;

/// <summary>When certificates are renewed (mesh 1.5).</summary>
public sealed class RenewalTimesTests
{
    private const int Leaves = 5000;

    private static readonly DateTimeOffset s_begin = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly LeafCertificate s_leaf = new()
    {
        Service = "web",
        Uri = "",
        SerialNumber = "",
        Chain = "",
        PrivateKey = "",
        ValidAfter = s_begin,
        ValidBefore = s_begin.AddHours(100),
        SigningKeyId = "",
        Index = 1,
    };

    private readonly RenewalTimes _times = new(new Random(1));

    [Fact]
    public void Regular_renewals_of_5000_certificates_are_spread_over_a_third_of_the_lifetime()
    {
        var now = new Moment(s_begin, default);
        double[] hours = [.. Enumerable.Range(0, Leaves).Select(_ => (_times.Regular(s_leaf, now) - now).TotalHours)];

        Assert.All(hours, static hour => Assert.InRange(hour, 60, 90));
        Assert.InRange(hours.GroupBy(static hour => (int)hour).Max(static each => each.Count()), Leaves / 30, Leaves / 20);
    }

    [Fact]
    public void A_new_certificate_is_not_due_at_once_by_a_clock_that_is_far_ahead()
    {
        var now = new Moment(s_begin.AddHours(95), default);

        Assert.Equal(RenewalTimes.Window, now.UntilEither(_times.Regular(s_leaf, now)));
    }

    [Fact]
    public void After_a_change_of_the_root_the_renewals_of_5000_certificates_are_spread_over_30_seconds()
    {
        double[] seconds = [.. Enumerable.Range(0, Leaves).Select(_ => _times.AfterRootChange().TotalSeconds)];

        Assert.All(seconds, static second => Assert.InRange(second, 0, 30));
        Assert.InRange(seconds.GroupBy(static second => (int)second).Max(static each => each.Count()), Leaves / 30, Leaves / 20);
    }

    [Theory]
    [InlineData(1, 0, 30)]
    [InlineData(2, 30, 60)]
    [InlineData(3, 60, 90)]
    [InlineData(10, 270, 300)]
    [InlineData(1000, 270, 300)]
    public void Each_failure_moves_the_next_attempt_to_a_later_window(int failures, int fromSeconds, int toSeconds) =>
        Assert.All(Enumerable.Range(0, 100), _ => Assert.InRange(_times.AfterFailures(failures).TotalSeconds, fromSeconds, toSeconds));
}
