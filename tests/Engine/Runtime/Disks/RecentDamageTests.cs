using Praetor.Core.Doctor;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Disks;

/// <summary>How long a server reports damage that it has survived.</summary>
public sealed class RecentDamageTests
{
    [Fact]
    public void Each_kind_of_damage_is_reported_for_a_day_after_it_was_last_found()
    {
        var time = new ManualTime();
        var damage = new RecentDamage(time);
        damage.Add(DiskDamage.LostData);
        damage.Add(DiskDamage.Snapshot);
        time.Advance(TimeSpan.FromHours(23));
        damage.Add(DiskDamage.Snapshot);
        Assert.Equal(DiskDamage.LostData | DiskDamage.Snapshot, damage.All);

        time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(DiskDamage.Snapshot, damage.All);
    }
}
