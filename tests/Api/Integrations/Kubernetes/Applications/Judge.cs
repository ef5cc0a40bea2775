using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

public enum Fault
{
    /// <summary>A call arrives at another pod than those that Kubernetes would choose from.</summary>
    WrongPod,

    /// <summary>It arrives at one of those, but at another port.</summary>
    WrongPort,

    /// <summary>It arrives, although Kubernetes would lead it nowhere.</summary>
    FromNowhere,

    /// <summary>An allowed call can fail, or never reaches one of its places.</summary>
    Lost,

    /// <summary>The same, for a call to the address of another pod of the caller's account.</summary>
    LostWithinAccount,

    DeniedPasses,
    PlainText,
    LoopbackOpen,

    /// <summary>A sidecar spreads the calls to a Service with sessionAffinity.</summary>
    NoAffinity,

    /// <summary>A pod has cost another sidecar more than edits of endpoint sets.</summary>
    LayoutChanges,

    /// <summary>A plan that has followed the changes differs from a fresh one.</summary>
    StalePlan,

    /// <summary>A new writer of the sync finds something to write, although nothing has changed.</summary>
    Rewritten,
}

internal sealed record Finding(Fault Fault, string Text)
{
    public int Step { get; init; }
}

/// <summary>Runs the steps of a seed, and compares each call through the mesh with the same call without it.</summary>
/// <param name="seed">The seed.</param>
/// <param name="rules">The settings of the sync.</param>
/// <param name="counts">Gets the number of judged promises of each kind.</param>
internal sealed class Judge(int seed, SyncRules rules, Dictionary<Promise, int> counts)
{
    private readonly SyncedMesh _mesh = new(seed, rules);

    public static IEnumerable<Call> CallsIn(PlainCluster cluster)
    {
        Application application = cluster.Application;
        List<Dial> dials = [.. cluster.Dials()];
        return from caller in application.Running
               let hasPaths = application.Running.Any(pod => application.AccountOf(pod).GrantOf(caller) == Grant.ByPath)
               from dial in dials
               where !cluster.IsUndefined(caller, dial)
               from path in hasPaths ? new[] { "/", Call.GuardedPath } : ["/"]
               select new Call(caller, dial, path);
    }

    public IEnumerable<Finding> Findings()
    {
        Application? before = null;
        HashSet<string> oldKinds = [];
        int number = 0;
        foreach (Step step in new History(seed).Steps())
        {
            var cluster = new PlainCluster(step.Application);
            IReadOnlyDictionary<string, PlannedProxy> oldPlans = _mesh.Plans;
            _mesh.Follow(cluster, step.HasNewWriter);
            var sidecars = new Sidecars(cluster, _mesh);
            var promises = new Promises(cluster, _mesh.MainPortOf);
            HashSet<string> kinds = KindsIn(cluster);
            IEnumerable<Finding> found = CallsIn(cluster).SelectMany(call => Compare(call, promises.Of(call), sidecars.WaysOf(call)))
                .Concat(OfPlans(step, step.Moved is not null && kinds.SetEquals(oldKinds) ? oldPlans : null));
            if (ReferenceEquals(before, step.Application) && _mesh.Written is [var change, ..])
                found = found.Append(new(Fault.Rewritten, $"{change.Step} {change.Instance.Service.Id}"));
            foreach (Finding finding in found)
                yield return finding with { Step = number, Text = $"seed {seed}, step {number} ({step.Description}): {finding.Text}" };
            before = step.Application;
            oldKinds = kinds;
            number++;
        }
    }

    private static Fault? FaultAt(Place arrival, Expectation expected)
    {
        if (expected.Places.Count == 0)
            return Fault.FromNowhere;
        if (!expected.Places.TryGetValue(arrival, out Promise promise))
            return expected.Places.Keys.Any(place => place.Pod == arrival.Pod) ? Fault.WrongPort : Fault.WrongPod;
        return promise switch
        {
            Promise.Denied => Fault.DeniedPasses,
            Promise.Closed => Fault.LoopbackOpen,
            _ => null,
        };
    }

    /// <summary>Returns the kinds of pods that each account and each port of a Service has.</summary>
    private HashSet<string> KindsIn(PlainCluster cluster)
    {
        string KindOf(Pod? pod, int port) => pod is null or { Sidecar: Sidecar.None }
            ? $"no sidecar, has ended: {pod is { IsTerminating: true, IsReady: false }}"
            : $"{pod.Identity}, at the main port: {port == _mesh.MainPortOf(pod)}";
        IEnumerable<string> ofServices = from front in cluster.Application.Fronts
                                         from member in cluster.MembersOf(front)
                                         from port in member.Ports
                                         select $"{front.Key} {port.Name} {KindOf(member.Pod, port.Number)}";
        IEnumerable<Pod> inMesh = cluster.Application.Pods.Where(static pod => pod.Sidecar != Sidecar.None);
        return [.. ofServices, .. inMesh.Select(static pod => pod.Identity)];
    }

    private List<Finding> Compare(Call call, Expectation expected, List<Way> ways)
    {
        foreach (Promise promise in expected.Places.Values)
            counts[promise] = counts.GetValueOrDefault(promise) + 1;
        List<Place> arrivals = [.. ways.Select(static way => way.Arrival).OfType<Place>()];
        HashSet<Fault> faults = [.. arrivals.Select(place => FaultAt(place, expected)).OfType<Fault>()];
        if (ways.Exists(way => way is { Hop.Tls: null, Landing: { } landing } && Promises.NeedsTls(call, landing)))
            faults.Add(Fault.PlainText);
        if (expected.HasAffinity && ways.Exists(way => way.Hop?.Dial != ways[0].Hop?.Dial))
            faults.Add(Fault.NoAffinity);
        if (!expected.Due.All(arrivals.Contains) || (arrivals.Count < ways.Count && !expected.MayFail))
            faults.Add(expected.IsWithinAccount ? Fault.LostWithinAccount : Fault.Lost);

        static string Shown(Way way) => $"{way.Hop?.Dial}{(way.Hop?.Tls is null ? "" : " TLS")} > {way.Arrival?.ToString() ?? "fails"}";
        string Text() => $"{call} should find {string.Join(", ", expected.Places)}, and takes {string.Join(", ", ways.Select(Shown))}";
        return [.. faults.Select(fault => new Finding(fault, Text()))];
    }

    /// <param name="step">The step.</param>
    /// <param name="toKeep">The plans whose layouts must stay. Optional.</param>
    private IEnumerable<Finding> OfPlans(Step step, IReadOnlyDictionary<string, PlannedProxy>? toKeep)
    {
        foreach (Pod pod in step.Application.Running.Where(static pod => pod.Sidecar != Sidecar.None))
        {
            PlannedProxy plan = _mesh.Plans[pod.Key];
            if (plan.ContentHash != _mesh.FreshPlan(pod).ContentHash)
                yield return new(Fault.StalePlan, pod.Name);
            if (toKeep is not null && pod.Key != step.Moved!.Key && !plan.HasLayoutOf(toKeep[pod.Key].ContentHash!))
                yield return new(Fault.LayoutChanges, pod.Name);
        }
    }
}
