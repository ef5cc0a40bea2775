using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Proxy.Clusters;

/// <summary>How an instance has fared. Its cluster's lock guards it.</summary>
internal sealed class ErrorRecord
{
    public int InARow { get; set; }

    public int GatewayFailuresInARow { get; set; }

    /// <summary>In the current interval, as is <see cref="Successes"/>.</summary>
    public long Calls { get; set; }

    public long Successes { get; set; }

    /// <summary>Multiplies the time of the next ejection.</summary>
    public int Ejections { get; set; }

    /// <summary>Null while the instance is in use.</summary>
    public TimeSpan? EjectedUntil { get; set; }

    /// <summary>Until then, other instances are preferred, because its host name has not resolved. Otherwise null.</summary>
    public TimeSpan? UnresolvedUntil { get; set; }
}

/// <summary>The rules by which failing instances are ejected and readmitted (dataplane 12.7). Times count from any fixed start. Not thread-safe.</summary>
/// <param name="settings">Null for the defaults.</param>
/// <param name="instances">All of the cluster.</param>
/// <param name="changed">Called after an ejection with its length, and after a readmission with zero.</param>
internal sealed class PassiveHealth(PassiveHealthCheck? settings, Instance[] instances, Action<Instance, TimeSpan> changed)
{
    private const int DefaultMaxFailures = 5;
    private const int DefaultMaxPercent = 10;
    private const int MinRatedInstances = 5;
    private const int MinRatedCalls = 100;
    private const double Deviations = 1.9;

    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(300);

    private readonly TimeSpan _baseTime = ProxyLimits.Of(settings?.BaseEjectionTimeNs ?? 0, TimeSpan.FromSeconds(30));

    public TimeSpan Interval { get; } = ProxyLimits.Of(settings?.IntervalNs ?? 0, TimeSpan.FromSeconds(10));

    public static void Succeeded(ErrorRecord record) =>
        (record.Calls, record.Successes, record.InARow, record.GatewayFailuresInARow) = (record.Calls + 1, record.Successes + 1, 0, 0);

    /// <summary>Counts an error. A gateway failure is status 502, 503 or 504, or no response at all.</summary>
    public void Failed(Instance instance, bool isGatewayFailure, TimeSpan now)
    {
        ErrorRecord record = instance.Errors;
        record.Calls++;
        record.GatewayFailuresInARow = isGatewayFailure ? record.GatewayFailuresInARow + 1 : 0;
        if (record.GatewayFailuresInARow >= (settings is { GatewayFailures: > 0 } ? settings.GatewayFailures : DefaultMaxFailures))
        {
            record.GatewayFailuresInARow = 0;
            if (Random.Shared.Next(100) < settings?.EnforcingGatewayFailures)
                Eject(instance, now);
        }

        if (++record.InARow < (settings is { ErrorsInARow: > 0 } ? settings.ErrorsInARow : DefaultMaxFailures))
            return;
        record.InARow = 0;
        if (Random.Shared.Next(100) < (settings?.EnforcingConsecutive5xx ?? 100))
            Eject(instance, now);
    }

    /// <summary>Ends an interval.</summary>
    public void Review(TimeSpan now)
    {
        EjectOutliers(now);
        foreach (Instance instance in instances)
        {
            ErrorRecord record = instance.Errors;
            (record.Calls, record.Successes) = (0, 0);
            if (record.EjectedUntil is null)
            {
                record.Ejections = Math.Max(0, record.Ejections - 1);
            }
            else if (record.EjectedUntil <= now)
            {
                (record.EjectedUntil, record.InARow, record.GatewayFailuresInARow) = (null, 0, 0);
                changed(instance, TimeSpan.Zero);
            }
        }
    }

    private void EjectOutliers(TimeSpan now)
    {
        static double Rate(Instance instance) => instance.Errors.Successes / (double)instance.Errors.Calls;
        Instance[] rated = Array.FindAll(instances, static instance => instance.Errors is { Calls: >= MinRatedCalls, EjectedUntil: null });
        if (rated.Length < MinRatedInstances)
            return;
        double mean = rated.Sum(Rate) / rated.Length;
        double lowest = mean - (Deviations * Math.Sqrt(rated.Sum(instance => Math.Pow(Rate(instance) - mean, 2)) / rated.Length));
        foreach (Instance outlier in rated.Where(instance => Rate(instance) < lowest))
            Eject(outlier, now);
    }

    private void Eject(Instance instance, TimeSpan now)
    {
        int ejected = instances.Count(static each => each.Errors.EjectedUntil is not null);
        if (instance.Errors.EjectedUntil is not null || (ejected + 1) * 100L > instances.Length * (settings?.MaxEjectionPercent ?? DefaultMaxPercent))
            return;
        if (_baseTime * instance.Errors.Ejections < s_longest)
            instance.Errors.Ejections++;
        var length = TimeSpan.FromTicks(Math.Min(_baseTime.Ticks * instance.Errors.Ejections, Math.Max(s_longest.Ticks, _baseTime.Ticks)));
        instance.Errors.EjectedUntil = now + length;
        changed(instance, length);
    }
}
