using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Routing;

namespace Praetor.Runtime.Datacenters.Gateways;

/// <summary>
/// Chooses the mesh gateways for connections to other datacenters (datacenters 5): local ones first. The primary is also tried through its own, because
/// local gateways need the primary to start. Thread-safe.
/// </summary>
/// <param name="own">The datacenter of this server.</param>
/// <param name="primary">The primary datacenter.</param>
/// <param name="domain">The DNS domain, without dots at its ends.</param>
/// <param name="state">The newest state.</param>
/// <param name="members">Members of the WAN pool.</param>
/// <param name="random">Spreads connections over the gateways. Thread-safe.</param>
/// <param name="log">Log.</param>
public sealed class GatewayLocator(string own, string primary, string domain, Func<StateRoot> state, Func<IReadOnlyList<Member>> members, Random random, ILogger log) : IGatewayRoutes
{
    /// <summary>A second gateway bridges the time until the catalog knows that the first one is dead.</summary>
    private const int TriedOfEach = 2;

    private bool _bypassesLocal;

    /// <summary>What primary_gateways currently leads to, as host:port.</summary>
    public IReadOnlyList<string> Configured { get; set; } = [];

    /// <inheritdoc/>
    public IReadOnlyList<GatewayRoute> To(ServerAddress server)
    {
        string suffix = $".{server.Datacenter}";
        Member? member = members().FirstOrDefault(each => each.Tags.GetValueOrDefault("id") == server.Id && each.Name.EndsWith(suffix, StringComparison.Ordinal));
        string name = ServerGateways.NameOf(member?.Name[..^suffix.Length], server.Datacenter, domain);
        StateRoot root = state();
        List<GatewayRoute> routes = [.. Draw(ServerGateways.Local(root)).Select(gateway => new GatewayRoute(gateway, name, IsLocal: true))];
        if (server.Datacenter == primary)
            routes.AddRange(Draw(ServerGateways.Of(root, primary)).Union(Draw(Configured)).Select(gateway => new GatewayRoute(gateway, name, IsLocal: false)));
        return routes;
    }

    /// <inheritdoc/>
    public void OnConnected(ServerAddress server, GatewayRoute route)
    {
        if (server.Datacenter != primary || Interlocked.Exchange(ref _bypassesLocal, !route.IsLocal) != route.IsLocal)
            return;
        if (route.IsLocal)
            GatewayLog.UsingLocal(log);
        else
            GatewayLog.UsingPrimary(log);
    }

    /// <summary>Returns the server of another datacenter that has this address in the WAN pool, or null. A living one wins over a former owner of the address.</summary>
    public ServerAddress? ServerAt(IPEndPoint at)
    {
        string address = at.Address.ToString();
        Member? found = null;
        foreach (Member member in members())
        {
            if (member.Port == at.Port && member.Addr == address && found?.Status != MemberStatus.Alive)
                found = member;
        }

        return found?.Tags.GetValueOrDefault("dc") is { Length: > 0 } datacenter && datacenter != own && DatacenterServer.Of(found) is { } server
            ? server.Target with { Datacenter = datacenter }
            : null;
    }

    /// <summary>The datacenters that gateways lead to, and that have no living member in the WAN pool.</summary>
    internal IEnumerable<string> Missing() => ServerGateways.Datacenters(state()).Union([primary])
        .Except(members().Where(static member => member.Status == MemberStatus.Alive).Select(static member => member.Tags.GetValueOrDefault("dc", "")).Append(own));

    private IEnumerable<string> Draw(IEnumerable<string> gateways)
    {
        string[] all = [.. gateways];
        random.Shuffle(all);
        return all.Take(TriedOfEach);
    }
}
