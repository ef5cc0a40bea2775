using Praetor.Api.ProxyConfig;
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
    /// <summary>Only the proxies know the instances in another datacenter, and how long they still wait after a loss.</summary>
    private List<FarMember> Reported => field ??= [.. reports.Of(source).SelectMany(static each => FarMember.In(each.Read() ?? []))];

    /// <summary>Returns the reason; empty if the member is used.</summary>
    public string LossOf(ChainTarget member)
    {
        TargetName name = member.Name;
        if (name.Peer.Length > 0)
            return reports.Root.Viewer?.SeesImports() != false ? LossOf(name.Peer) : "";
        if (!isAlive(name.Datacenter))
            return $"no server of {name.Datacenter} is alive";
        string cluster = PlanWay.Short(member.Sni);
        List<FarMember> seen = Reported.FindAll(each => each.Name == cluster);
        return seen.Count > 0 && seen.TrueForAll(static each => each.IsAvoided)
            ? $"it has no healthy instance, or {name.Datacenter} has only just returned"
            : "";
    }

    private string LossOf(string peer)
    {
        if (now - reports.Root.Peerings.Find(peer)?.LostAt >= TimeSpan.FromMilliseconds(FarPlace.AbsentGraceMs))
            return $"the stream of peer {peer} is lost";
        return Reported.Exists(each => each.LostPeer == peer) ? $"peer {peer} has only just returned" : "";
    }
}
