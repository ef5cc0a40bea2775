using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Says why the proxies of a service pass over a far member of a failover (dataplane 12.5). For one request.</summary>
/// <param name="source">The calling service.</param>
/// <param name="reports">What its proxies say.</param>
/// <param name="isAlive">True for a datacenter with a living server.</param>
/// <param name="now">The time of day.</param>
internal sealed class LostMembers(string source, VisibleReports reports, Func<string, bool> isAlive, DateTimeOffset now)
{
    /// <summary>Returns the reason; empty if the member is used.</summary>
    public string LossOf(ChainTarget member)
    {
        TargetName name = member.Name;
        if (name.Peer.Length > 0)
        {
            bool isLost = now - reports.Root.Peerings.Find(name.Peer)?.LostAt >= TimeSpan.FromMilliseconds(FarPlace.AbsentGraceMs);
            return isLost && reports.Root.Viewer?.SeesImports() != false ? $"the stream of peer {name.Peer} is lost" : "";
        }

        if (!isAlive(name.Datacenter))
            return $"no server of {name.Datacenter} is alive";
        // Only the proxies know the instances there, and how long they still wait after a loss.
        string cluster = PlanWay.Short(member.Sni);
        ReportedUpstream[] seen =
            [.. reports.Of(source).SelectMany(static each => each.Facts.Upstreams).Where(each => each.Name == cluster)];
        return seen.Length > 0 && Array.TrueForAll(seen, static each => each.LacksInstances)
            ? $"it has no healthy instance, or {name.Datacenter} has only just returned"
            : "";
    }
}
