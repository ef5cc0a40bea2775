using Microsoft.Extensions.Logging;
using Praetor.Runtime.Mesh;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>How urgently the end of a certificate is logged (config 5.11).</summary>
public sealed class ExpiryThresholdsTests
{
    [Theory]
    [InlineData(90, LogLevel.None)]
    [InlineData(89, LogLevel.Information)]
    [InlineData(29, LogLevel.Warning)]
    [InlineData(6, LogLevel.Error)]
    [InlineData(-1, LogLevel.Error)]
    public void The_days_left_choose_the_level(int days, LogLevel level) =>
        Assert.Equal(level, ExpiryThresholds.Default.LevelOf(TimeSpan.FromDays(days)));

    [Theory]
    [InlineData(8, false, LogLevel.None)]
    [InlineData(7, false, LogLevel.Error)]
    [InlineData(7, true, LogLevel.None)]
    public void A_renewable_certificate_counts_when_its_renewal_is_overdue(int hours, bool isExcluded, LogLevel level)
    {
        ExpiryThresholds thresholds = ExpiryThresholds.Default with { ExcludesRenewable = isExcluded };

        Assert.Equal(level, thresholds.LevelOfRenewable(TimeSpan.FromHours(hours), lifetime: TimeSpan.FromHours(72)));
    }
}
