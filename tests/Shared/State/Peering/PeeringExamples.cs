using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;

namespace Praetor.Tests.State.Peering;

/// <summary>Commands of peering whose bytes are frozen.</summary>
internal static class PeeringExamples
{
    public static IEnumerable<(string Name, CommandBuffer Command)> All()
    {
        var proxy = new ServiceProxy { DestinationServiceName = "web", PeerMeta = new PeerMeta("sni", ["spiffe"], "http") };
        var instance = new SharedInstance(new NodeRecord { Name = "n1" }, new ServiceRecord { Id = "p", Name = "proxy", Proxy = proxy }, SharedHealth.Maintenance);
        yield return ("all", new SetPeering(new PeeringRecord
        {
            Id = "id",
            Name = "east",
            State = PeeringState.Establishing,
            Meta = new SortedList<string, string> { ["k"] = "v" },
            PeerId = "theirs",
            ManualAddresses = ["a:1"],
            Remote = new PeerFacts { Datacenter = "dc2", TrustDomain = "td", Roots = ["root"], Addresses = ["b:2"], Services = ["web"] },
            OwnsTrustDomain = true,
            Secrets = new PeeringSecrets("e", "p", "a"),
            LostAt = DateTimeOffset.UnixEpoch,
            IsExpired = true,
        }).Encode());
        yield return ("deleted", new SetPeering(new PeeringRecord { Id = "", Name = "gone", State = PeeringState.Deleting, DeletedAt = DateTimeOffset.UnixEpoch }).Encode());
        yield return ("all", new RemovePeering("gone").Encode());
        yield return ("all", new ImportServices("east", "id", [new ServiceUpdate("proxy", [instance], [instance.Key]), new ServiceUpdate("", [], null)]).Encode());
    }
}
