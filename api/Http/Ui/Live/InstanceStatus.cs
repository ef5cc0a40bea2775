using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>
/// The status of instances as all pages of the UI count it (ui 2.1): an instance counts once, by the worst of its own checks, those of its node and those of its sidecar.
/// </summary>
internal static class InstanceStatus
{
    /// <summary>The results of <see cref="SeverityOf"/> for checks that do not pass.</summary>
    public const int Warning = 1, Maintenance = 2, Critical = 3;

    private const int MaxWhy = 160;

    /// <summary>Returns what finds the checks that count for each instance of a service, those of its sidecar included.</summary>
    public static Func<ServiceInstance, IEnumerable<CheckRecord>> ChecksOf(string service, StateRoot root)
    {
        ServiceView endpoints = root.Catalog.EndpointsOf(service);
        (string? lastNode, ILookup<string, Sidecar>? sidecars) = (null, null);
        return instance => endpoints.Count == 0 || instance.Service.Kind == ServiceKinds.ConnectProxy ? instance.Checks
            : instance.Checks.Concat(SidecarsOf(instance).SelectMany(each => endpoints.InstanceOf(each.Entry).Checks)
                .Where(static check => check.ServiceId.Length > 0));

        // Instances come node by node.
        IEnumerable<Sidecar> SidecarsOf(ServiceInstance instance)
        {
            if (lastNode != instance.Node.Name)
                sidecars = SidecarsOn(lastNode = instance.Node.Name).ToLookup(static each => each.ServiceId, StringComparer.Ordinal);
            return sidecars![instance.Service.Id];
        }

        IEnumerable<Sidecar> SidecarsOn(string node)
        {
            foreach (RosterEntry entry in endpoints.Roster.CandidatesOn(node))
            {
                if (endpoints.ServiceOf(entry) is { Kind: ServiceKinds.ConnectProxy, Proxy: { } proxy })
                    yield return new Sidecar(proxy.DestinationServiceId, entry);
            }
        }
    }

    /// <summary>0 for passing; the higher, the worse. Maintenance is a critical check with a known id.</summary>
    public static int SeverityOf(CheckRecord check) => check.Status switch
    {
        CheckStatus.Passing => 0,
        CheckStatus.Warning => Warning,
        _ when check.IsMaintenance => Maintenance,
        _ => Critical,
    };

    /// <summary>The check that decides for an instance or a node. Maintenance comes first: it explains why other checks fail.</summary>
    public static CheckRecord? WorstOf(IEnumerable<CheckRecord> checks) =>
        checks.MaxBy(static check => check.IsMaintenance && check.Status == CheckStatus.Critical ? int.MaxValue : SeverityOf(check));

    /// <summary>What a check says. The reason for maintenance is in its notes.</summary>
    public static string OutputOf(CheckRecord check) => check.IsMaintenance && check.Output.Length == 0 ? check.Notes : check.Output;

    /// <summary>The name of the worst check with the first line of its output. If all pass: the last contact with a lost peer, or nothing.</summary>
    public static string WhyOf(CheckRecord? worst, IEnumerable<CheckRecord> checks)
    {
        if (worst is null || worst.Status == CheckStatus.Passing)
            return checks.FirstOrDefault(static check => check.PeerName.Length > 0 && check.CheckId == SharedInstance.ContactCheck)?.Output ?? "";
        string output = OutputOf(worst).AsSpan().Trim().ToString().Split('\n', 2)[0];
        string text = output.Length == 0 ? worst.Name : $"{(worst.IsMaintenance ? "Maintenance" : worst.Name)}: {output}";
        return text.Length <= MaxWhy ? text : $"{text[..(MaxWhy - 3)]}...";
    }

    /// <summary>Since when it has its status; 0 without a check, and for a peer's, which has no history.</summary>
    public static long SinceOf(CheckRecord? check, RecentChanges changes) => check is { PeerName.Length: 0 } ? changes.SinceOf(check) : 0;

    /// <summary>A duration as it was given, or as Go writes it.</summary>
    public static string Duration(string text, long nanoseconds) => text.Length > 0 ? text : nanoseconds > 0 ? GoDuration.Format(nanoseconds) : "";

    private sealed record Sidecar(string ServiceId, RosterEntry Entry);
}
