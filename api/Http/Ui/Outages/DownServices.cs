using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>The local services that are down by their checks or gone, with their callers and their order (ui 4.1).</summary>
internal sealed class DownServices
{
    private readonly Dictionary<string, int> _ranks = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<HurtService, CheckRecord> _firstChecks;

    /// <param name="root">The state, as the reader may see it.</param>
    /// <param name="mesh">Knows the callers of services.</param>
    /// <param name="changes">Since when checks have their status.</param>
    /// <param name="failures">What fails in its local catalog.</param>
    /// <param name="naming">By service, the failing ones whose outputs name its address.</param>
    public DownServices(StateRoot root, MeshCalls mesh, RecentChanges changes, Failures failures, ILookup<string, string> naming)
    {
        (long Since, long Index) MomentOf(CheckRecord check) => (Math.Abs(changes.SinceOf(check)), check.ModifyIndex);
        _firstChecks = failures.Instances.Concat<Failure>(failures.Nodes)
            .SelectMany(static failure => failure.Hurt, static (failure, service) => (Service: service, failure.Check))
            .Where(static each => each.Service.Harm == Harm.Down)
            .GroupBy(static each => each.Service, static each => each.Check)
            .ToDictionary(static same => same.Key, same => DownOrder.FirstOfLatest(same, MomentOf));
        List<HurtService> down = [.. failures.Services.Where(static each => each.Harm == Harm.Down)];
        HashSet<string> gone = mesh.Gone(root);
        HashSet<string> names = new(down.Select(static each => each.Name).Concat(gone), StringComparer.OrdinalIgnoreCase);
        Callers = (names.Count == 0 ? [] : mesh.Of(root)).Where(call => names.Contains(call.Destination) && !mesh.IsDenied(root, call))
            .ToLookup(static call => call.Destination, static call => call.Source, StringComparer.OrdinalIgnoreCase);
        IEnumerable<DownService> failing =
            from each in down
            let moment = MomentOf(CheckOf(each))
            select new DownService(each.Name, [.. Callers[each.Name].Union(naming[each.Name])], moment.Since, moment.Index);
        IEnumerable<DownService> missing = gone.Select(name => new DownService(name, [.. Callers[name]], Since: null, Index: 0));
        foreach (DownService each in DownOrder.Of([.. failing, .. missing]))
            _ranks[each.Name] = _ranks.Count + 1;
        Gone = [.. gone.OrderBy(RankOf)];
    }

    /// <summary>The callers in the mesh, by the service that they call.</summary>
    public ILookup<string, string> Callers { get; }

    /// <summary>Those without any instance, by rank.</summary>
    public List<string> Gone { get; }

    /// <summary>Returns the check that says why and since when a service fails. If that is down, it began the latest outage.</summary>
    public CheckRecord CheckOf(HurtService service) => _firstChecks.GetValueOrDefault(service, service.Worst);

    /// <summary>Returns the place of a service among all that are down, from 1. It is 0 for any other.</summary>
    public int RankOf(string service) => _ranks.GetValueOrDefault(service);
}
