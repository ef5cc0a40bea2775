using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>
/// The status of instances as all pages of the UI count it (ui 2.1): an instance counts once, by the worst of its own checks, those of its node and those of its sidecar.
/// </summary>
internal static class InstanceStatus
{
    private const int MaxWhy = 160;

    /// <summary>The checks that count for an instance, those of its sidecar included.</summary>
    public static IEnumerable<CheckRecord> ChecksOf(ServiceInstance instance, StateRoot root)
    {
        IEnumerable<CheckRecord> own = instance.Checks;
        if (instance.Service.Kind == ServiceKinds.ConnectProxy)
            return own;
        return own.Concat(root.Catalog.EndpointsOf(instance.Service.Name).Instances
            .Where(proxy => proxy.Service.Kind == ServiceKinds.ConnectProxy && proxy.Node.Name == instance.Node.Name && proxy.Service.Proxy?.DestinationServiceId == instance.Service.Id)
            .SelectMany(static proxy => proxy.Checks).Where(static check => check.ServiceId.Length > 0));
    }

    /// <summary>0 for passing; the higher, the worse. Maintenance is a critical check with a known id.</summary>
    public static int SeverityOf(CheckRecord check) => check.Status switch
    {
        CheckStatus.Passing => 0,
        CheckStatus.Warning => 1,
        _ when check.IsMaintenance => 2,
        _ => 3,
    };

    /// <summary>The name of the worst check with the first line of its output. If all pass: the last contact with a lost peer, or nothing.</summary>
    public static string WhyOf(CheckRecord? worst, IEnumerable<CheckRecord> checks)
    {
        if (worst is null || worst.Status == CheckStatus.Passing)
            return checks.FirstOrDefault(static check => check.PeerName.Length > 0 && check.CheckId == SharedInstance.ContactCheck)?.Output ?? "";
        string output = worst.Output.AsSpan().Trim().ToString().Split('\n', 2)[0];
        string text = output.Length == 0 ? worst.Name : $"{worst.Name}: {output}";
        return text.Length <= MaxWhy ? text : text[..MaxWhy];
    }

    /// <summary>Since when it has its status; 0 without a check, and for a peer's, which has no history.</summary>
    public static long SinceOf(CheckRecord? check, RecentChanges changes) => check is { PeerName.Length: 0 } ? changes.SinceOf(check) : 0;

    /// <summary>A duration as it was given, or as Go writes it.</summary>
    public static string Duration(string text, long nanoseconds) => text.Length > 0 ? text : nanoseconds > 0 ? GoDuration.Format(nanoseconds) : "";
}
