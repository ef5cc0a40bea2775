using Praetor.Core.Doctor;

namespace Praetor.Runtime.Server;

/// <summary>Remembers damage of the disk for the doctor, because most of it heals before anyone looks. Thread-safe.</summary>
internal sealed class RecentDamage(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly List<Found> _found = [];

    private sealed record Found(DiskDamage Damage, long Timestamp);

    /// <summary>What was found within <see cref="Thresholds.DamageHours"/>.</summary>
    public DiskDamage All
    {
        get
        {
            DiskDamage all = DiskDamage.None;
            lock (_gate)
            {
                foreach (Found found in _found)
                {
                    if (time.GetElapsedTime(found.Timestamp) < TimeSpan.FromHours(Thresholds.DamageHours))
                        all |= found.Damage;
                }
            }

            return all;
        }
    }

    public void Add(DiskDamage damage)
    {
        lock (_gate)
        {
            _found.RemoveAll(found => found.Damage == damage);
            _found.Add(new Found(damage, time.GetTimestamp()));
        }
    }
}
