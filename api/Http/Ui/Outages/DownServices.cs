using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>The local services that are down by their checks or gone, with their callers and their order (ui 4.1).</summary>
internal sealed class DownServices
{
    private readonly Dictionary<string, int> _ranks = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="root">The state, as the reader may see it.</param>
    /// <param name="mesh">Knows the callers of services.</param>
    /// <param name="changes">Since when checks have their status.</param>
    /// <param name="down">Those whose instances all fail.</param>
    /// <param name="naming">By service, the failing ones whose outputs name its address.</param>
    public DownServices(StateRoot root, MeshCalls mesh, RecentChanges changes, List<HurtService> down, ILookup<string, string> naming)
    {
        HashSet<string> gone = mesh.Gone(root);
        HashSet<string> names = new(down.Select(static each => each.Name).Concat(gone), StringComparer.OrdinalIgnoreCase);
        Callers = (names.Count == 0 ? [] : mesh.Of(root)).Where(call => names.Contains(call.Destination) && !mesh.IsDenied(root, call))
            .ToLookup(static call => call.Destination, static call => call.Source, StringComparer.OrdinalIgnoreCase);
        IEnumerable<DownService> failing = down.Select(each => new DownService(
            each.Name, [.. Callers[each.Name].Union(naming[each.Name])], Math.Abs(changes.SinceOf(each.Worst)), each.Worst.ModifyIndex));
        IEnumerable<DownService> missing = gone.Select(name => new DownService(name, [.. Callers[name]], Since: null, Index: 0));
        foreach (DownService each in DownOrder.Of([.. failing, .. missing]))
            _ranks[each.Name] = _ranks.Count + 1;
        Gone = [.. gone.OrderBy(RankOf)];
    }

    /// <summary>The callers in the mesh, by the service that they call.</summary>
    public ILookup<string, string> Callers { get; }

    /// <summary>Those without any instance, by rank.</summary>
    public List<string> Gone { get; }

    /// <summary>Returns the place of a service among all that are down, from 1. It is 0 for any other.</summary>
    public int RankOf(string service) => _ranks.GetValueOrDefault(service);
}
