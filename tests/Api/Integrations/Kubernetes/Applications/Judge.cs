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

internal sealed record Finding(Fault Fault, string Text);

/// <summary>Runs the steps of a seed, and compares each call through the mesh with the same call without it.</summary>
/// <param name="seed">The seed.</param>
/// <param name="rules">The settings of the sync.</param>
/// <param name="counts">Gets the number of judged promises of each kind.</param>
internal sealed class Judge(int seed, SyncRules rules, Dictionary<Promise, int> counts)
{
    private readonly SyncedMesh _mesh = new(seed, rules);

    public static IEnumerable<Call> CallsIn(PlainCluster cluster)
    {
        bool hasPaths = cluster.Application.Running.Any(pod => cluster.Application.AccountOf(pod).Sources.ContainsValue(Grant.ByPath));
        return from dial in cluster.Dials()
               from caller in cluster.Application.Running
               from path in hasPaths ? new[] { "/", Call.GuardedPath } : ["/"]
               select new Call(caller, dial, path);
    }

    public IEnumerable<Finding> Findings()
    {
        PlainCluster? before = null;
        int number = 0;
        foreach (Step step in new History(seed).Steps())
        {
            var cluster = new PlainCluster(step.Application);
            IReadOnlyDictionary<string, PlannedProxy> oldPlans = _mesh.Plans;
            _mesh.Follow(cluster, step.HasNewWriter);
            var sidecars = new Sidecars(cluster, _mesh);
            var promises = new Promises(cluster, _mesh.MainPortOf);
            IEnumerable<Finding> found = CallsIn(cluster).SelectMany(call => Compare(call, promises.Of(call), sidecars.WaysOf(call)))
                .Concat(before is null ? [] : Costs(step, before, cluster, oldPlans));
            foreach (Finding finding in found)
                yield return finding with { Text = $"seed {seed}, step {number} ({step.Description}): {finding.Fault}: {finding.Text}" };
            before = cluster;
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

    /// <summary>True if no other pod with a sidecar has its account, or stands for it in one of its Services.</summary>
    private static bool IsOnlyOne(Pod pod, PlainCluster cluster)
    {
        List<Pod> others = [.. cluster.Application.Running.Where(other => other.Key != pod.Key && other.Sidecar != Sidecar.None)];
        static bool Has(Slice[] slices, Pod one) => slices.Any(slice => slice.Endpoints.Any(each => each.Address == one.Address));
        bool IsAloneIn(Slice[] slices) => Has(slices, pod) && !others.Exists(other => Has(slices, other));
        return (pod.Sidecar != Sidecar.None && others.TrueForAll(other => other.Identity != pod.Identity))
            || cluster.Application.Fronts.Select(cluster.SlicesOf).Any(IsAloneIn);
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

    private IEnumerable<Finding> Costs(Step step, PlainCluster before, PlainCluster now, IReadOnlyDictionary<string, PlannedProxy> oldPlans)
    {
        if (ReferenceEquals(before.Application, now.Application) && _mesh.Written is [var change, ..])
            yield return new(Fault.Rewritten, $"{change.Step} {change.Instance.Service.Id}");
        bool isOrdinary = step.Moved is { } moved && !IsOnlyOne(moved, before) && !IsOnlyOne(moved, now);
        foreach (Pod pod in now.Application.Running.Where(static pod => pod.Sidecar != Sidecar.None))
        {
            PlannedProxy plan = _mesh.Plans[pod.Key];
            if (plan.ContentHash != _mesh.FreshPlan(pod).ContentHash)
                yield return new(Fault.StalePlan, pod.Name);
            if (isOrdinary && pod.Key != step.Moved!.Key && !plan.HasLayoutOf(oldPlans[pod.Key].ContentHash!))
                yield return new(Fault.LayoutChanges, pod.Name);
        }
    }
}
