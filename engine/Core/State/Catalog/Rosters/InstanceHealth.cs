using System.Text;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Core.State.Catalog.Rosters;

/// <summary>All that the checks of an instance and its node say about its weight (dns 5). The default is passing.</summary>
/// <param name="IsCritical">A check is critical.</param>
/// <param name="IsWarning">A check has a warning.</param>
/// <param name="IsUnknown">A check has none of the three usual states.</param>
/// <param name="IsInMaintenance">A check means maintenance, whatever its status.</param>
public readonly record struct InstanceHealth(bool IsCritical, bool IsWarning, bool IsUnknown, bool IsInMaintenance)
{
    /// <summary>True if all checks are passing, or there are none.</summary>
    public bool AllPassing => !(IsCritical || IsWarning || IsUnknown);

    /// <summary>Sums up decoded checks.</summary>
    public static InstanceHealth Of(ServiceInstance instance)
    {
        InstanceHealth health = default;
        foreach (CheckRecord check in instance.Checks)
            health = health.With(check.Status, check.IsMaintenance);
        return health;
    }

    /// <summary>Sums up the checks of an entry of a view. Stored ones are not decoded.</summary>
    public static InstanceHealth Of(ServiceView view, RosterEntry entry)
    {
        if (entry.Computed is not null || view.Tables.Rows is not HeapRows rows)
            return Of(view.InstanceOf(entry, keep: false));
        InstanceHealth health = default;
        foreach (long version in view.CheckVersionsOf(entry))
        {
            var check = new CheckRow(rows.BytesOf(version));
            string status = Ascii.Equals(check.Status, CheckStatus.Passing) ? CheckStatus.Passing : Encoding.UTF8.GetString(check.Status);
            health = health.With(status, CheckRecord.IsIdOfMaintenance(check.CheckId));
        }

        return health;
    }

    /// <summary>Returns the weight of the instance, from those that it is registered with.</summary>
    public int Weigh(int passing, int warning) => IsCritical || IsInMaintenance ? 0 : IsUnknown ? 1 : IsWarning ? warning : passing;

    private InstanceHealth With(string status, bool isMaintenance) => new(
        IsCritical || status == CheckStatus.Critical,
        IsWarning || status == CheckStatus.Warning,
        IsUnknown || status is not (CheckStatus.Passing or CheckStatus.Warning or CheckStatus.Critical),
        IsInMaintenance || isMaintenance);
}
