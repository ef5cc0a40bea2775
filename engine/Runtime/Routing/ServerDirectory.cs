using System.Globalization;
using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Routing;

/// <summary>A server as known from gossip.</summary>
/// <param name="Id">Node id.</param>
/// <param name="Name">Node name.</param>
/// <param name="Address">host:port of its RPC port.</param>
/// <param name="Status">Its status in gossip.</param>
/// <param name="Expect">Its bootstrap_expect; 0 if not configured.</param>
/// <param name="IsBootstrap">True if it runs in bootstrap mode.</param>
/// <param name="ClusterId">Id of its cluster; empty if it has none.</param>
/// <param name="FeatureLevel">Highest feature level that it supports.</param>
public sealed record DatacenterServer(string Id, string Name, string Address, MemberStatus Status, int Expect, bool IsBootstrap, string ClusterId = "", int FeatureLevel = 0)
{
    /// <summary>Tag of a server that feeds and relays views. Agents of 0.6.0 read it.</summary>
    public const string ViewsTag = "ft_vw";

    /// <summary>Tag of a server that reports the loss of its leader to agents that wait for it. Agents of 0.6.0 read it.</summary>
    public const string LeaderWatchTag = "ft_lw";

    /// <summary>Tag of a -dev agent in the LAN pool.</summary>
    public const string DevTag = "dev";

    /// <summary>True for a -dev agent. It loses its log when it stops, so it gets no vote beside servers with disks.</summary>
    public bool IsDev { get; init; }

    /// <summary>Its datacenter, if that is not this one.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>The address for calls.</summary>
    public ServerAddress Target => new(Id, Address, Datacenter);

    /// <summary>
    /// True if it belongs to another cluster and must not be added to this one. Without a cluster id, bootstrap mode
    /// shows that it is about to form its own cluster. A server of another datacenter needs an id to count.
    /// </summary>
    public bool IsForeignTo(string clusterId) => ClusterId.Length > 0 ? ClusterId != clusterId : IsBootstrap || Datacenter.Length > 0;

    /// <summary>Returns the server that a member represents; null if it is not a usable server (gossip-raft 3.1).</summary>
    public static DatacenterServer? Of(Member member)
    {
        IReadOnlyDictionary<string, string> tags = member.Tags;
        if (tags.GetValueOrDefault("role") != "consul" || tags.GetValueOrDefault("id", "") is not { Length: > 0 } id
            || !GoAddress.TryParse(member.Addr, out IPAddress? address)
            || !TryNumber(tags, "port", out int port) || !TryNumber(tags, "vsn", out _) || !tags.ContainsKey("build"))
            return null;
        TryNumber(tags, "expect", out int expect);
        TryNumber(tags, Core.State.FeatureLevel.Tag, out int level);
        (string endPoint, string clusterId) = (new IPEndPoint(address, port).ToString(), tags.GetValueOrDefault(PoolClusters.Tag, ""));
        return new DatacenterServer(id, member.Name, endPoint, member.Status, expect, tags.ContainsKey("bootstrap"), clusterId, level)
        {
            IsDev = tags.ContainsKey(DevTag),
        };
    }

    private static bool TryNumber(IReadOnlyDictionary<string, string> tags, string name, out int number) =>
        int.TryParse(tags.GetValueOrDefault(name), NumberStyles.None, CultureInfo.InvariantCulture, out number);
}

/// <summary>
/// The servers of one datacenter, by id, from gossip. A server is identified by its id; its address comes from gossip. Readers never wait.
/// Thread-safe.
/// </summary>
/// <param name="members">Members of the LAN pool, or of the WAN pool for another datacenter.</param>
/// <param name="datacenter">The datacenter, if it is not this one.</param>
public sealed class ServerDirectory(Func<IReadOnlyList<Member>> members, string datacenter = "")
{
    private Listing _listing = new([], []);

    /// <summary>Selects the servers that it lists. It is asked again only when a member has changed.</summary>
    public Func<DatacenterServer, bool> Includes { get; init; } = static _ => true;

    /// <summary>All servers, including failed ones, but not those that have left.</summary>
    public IReadOnlyList<DatacenterServer> All => Current.Servers;

    /// <summary>Finds a server by id; null if unknown to gossip.</summary>
    public DatacenterServer? Find(string id)
    {
        // No closure: each message of Raft asks.
        foreach (DatacenterServer server in Current.Servers)
        {
            if (server.Id == id)
                return server;
        }

        return null;
    }

    /// <summary>Address of a server; null if unknown to gossip.</summary>
    public string? AddressOf(string id) => Find(id)?.Address;

    private Listing Current
    {
        get
        {
            IReadOnlyList<Member> now = members();
            Listing listing = Volatile.Read(ref _listing);
            if (ReferenceEquals(listing.Members, now))
                return listing;
            IEnumerable<DatacenterServer> servers = now.Where(IsListed).Select(DatacenterServer.Of).OfType<DatacenterServer>();
            listing = new Listing(now, [.. servers.Where(Includes).Select(server => server with { Datacenter = datacenter })]);
            Volatile.Write(ref _listing, listing);
            return listing;
        }
    }

    private bool IsListed(Member member) => member.Status is MemberStatus.Alive or MemberStatus.Leaving or MemberStatus.Failed
        && (datacenter.Length == 0 || member.Tags.GetValueOrDefault("dc") == datacenter);

    private sealed record Listing(IReadOnlyList<Member> Members, DatacenterServer[] Servers);
}
