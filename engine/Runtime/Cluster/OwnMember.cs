using System.Globalization;
using Praetor.Core;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Routing;

namespace Praetor.Runtime.Cluster;

/// <summary>Facts that a server publishes about itself in the pool.</summary>
public sealed record ServerFacts
{
    /// <summary>RPC port.</summary>
    public int RpcPort { get; init; } = 8300;

    /// <summary>LAN gossip port.</summary>
    public int SerfLanPort { get; init; } = 8301;

    /// <summary>WAN gossip port; below 1 without a WAN pool.</summary>
    public int SerfWanPort { get; init; } = 8302;

    /// <summary>gRPC port; below 1 if disabled.</summary>
    public int GrpcPort { get; init; }

    /// <summary>gRPC port with TLS; below 1 if disabled.</summary>
    public int GrpcTlsPort { get; init; }

    /// <summary>Advertised WAN address; empty uses the LAN address.</summary>
    public string WanAddress { get; init; } = "";

    /// <summary>The primary datacenter if it is another one; otherwise empty.</summary>
    public string OtherPrimary { get; init; } = "";

    /// <summary>True in bootstrap mode.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>True with -dev, which keeps the log only in memory.</summary>
    public bool IsDev { get; init; }

    /// <summary>bootstrap_expect; 0 if not configured.</summary>
    public int BootstrapExpect { get; init; }

    /// <summary>advertise_reconnect_timeout as text; empty if not configured.</summary>
    public string AdvertiseReconnectTimeout { get; init; } = "";

    /// <summary>True if ACLs are enabled.</summary>
    public bool AclsEnabled { get; init; }

    /// <summary>Id of the server's cluster; empty if it belongs to none.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>True if an internal CA for RPC is configured.</summary>
    public bool UsesTls { get; init; }

    /// <summary>Praetor's own version with the commit.</summary>
    public string Release { get; init; } = ProductVersion.Own;
}

/// <summary>Describes this agent as a gossip member (gossip-raft 3.1). Pure.</summary>
public static class OwnMember
{
    /// <summary>Tag of a server in the LAN pool whose address for other datacenters is another one (datacenters 1.2). Consul has no such tag, and its clients ignore it.</summary>
    public const string WanAddressTag = "wan_addr";

    /// <summary>Tag with Praetor's own version and commit; <c>build</c> has the level of Consul's API.</summary>
    private const string ReleaseTag = "praetor";

    /// <summary>The release of the member with these tags; empty if gossip does not tell.</summary>
    public static string ReleaseOf(IReadOnlyDictionary<string, string> tags) => tags.GetValueOrDefault(ReleaseTag, "");

    /// <summary>The member of a server in the LAN pool.</summary>
    public static Member Lan(AgentOptions agent, ServerFacts server)
    {
        SortedList<string, string> tags = Tags(agent, server);
        if (server.IsDev)
            tags[DatacenterServer.DevTag] = "1";
        if (server.SerfWanPort > 0)
            tags["wan_join_port"] = Text(server.SerfWanPort);
        if (server.SerfWanPort > 0 && server.WanAddress.Length > 0 && server.WanAddress != agent.Address)
            tags[WanAddressTag] = server.WanAddress;
        return InLan(agent, server, WithFeatures(tags));
    }

    /// <summary>The member of a client agent in the LAN pool.</summary>
    public static Member Client(AgentOptions agent, ServerFacts facts)
    {
        SortedList<string, string> tags = Tags(agent, facts);
        foreach (string ofServers in new[] { "port", "raft_vsn", "grpc_port", "grpc_tls_port", "bootstrap", "expect", FeatureLevel.Tag })
            tags.Remove(ofServers);
        tags["role"] = "node";
        if (facts.AdvertiseReconnectTimeout.Length > 0)
            tags["rc_tm"] = facts.AdvertiseReconnectTimeout;
        return InLan(agent, facts, tags);
    }

    /// <summary>The member of a server in the WAN pool; null without a WAN pool.</summary>
    public static Member? Wan(AgentOptions agent, ServerFacts server) => server.SerfWanPort <= 0 ? null : new Member
    {
        Name = $"{agent.NodeName}.{agent.Datacenter}",
        Addr = server.WanAddress.Length > 0 ? server.WanAddress : agent.Address,
        Port = server.SerfWanPort,
        Tags = WithFeatures(WithIfRoom(WanTags(agent, server), ReleaseTag, server.Release)),
        Status = MemberStatus.Alive,
    };

    private static Member InLan(AgentOptions agent, ServerFacts facts, SortedList<string, string> tags) => new()
    {
        Name = agent.NodeName,
        Addr = agent.Address,
        Port = facts.SerfLanPort,
        Tags = WithIfRoom(tags, ReleaseTag, facts.Release),
        Status = MemberStatus.Alive,
    };

    private static SortedList<string, string> WithFeatures(SortedList<string, string> tags) =>
        WithIfRoom(WithIfRoom(tags, DatacenterServer.ViewsTag, "1"), DatacenterServer.LeaderWatchTag, "1");

    /// <summary>Such a tag gives way if long names of datacenters leave no room, so that the agent still starts.</summary>
    public static SortedList<string, string> WithIfRoom(SortedList<string, string> tags, string name, string value)
    {
        tags[name] = value;
        if (TagCodec.Encode(tags).Length > TagCodec.MaxBytes)
            tags.Remove(name);
        return tags;
    }

    private static SortedList<string, string> WanTags(AgentOptions agent, ServerFacts server)
    {
        SortedList<string, string> tags = Tags(agent, server);
        if (server.OtherPrimary.Length > 0)
            tags[ForeignPrimary.Tag] = server.OtherPrimary;
        return tags;
    }

    private static SortedList<string, string> Tags(AgentOptions agent, ServerFacts server)
    {
        var tags = new SortedList<string, string>(StringComparer.Ordinal)
        {
            ["acls"] = server.AclsEnabled ? "1" : "0",
            ["build"] = ProductVersion.ConsulLevel + ":",
            ["dc"] = agent.Datacenter,
            [FeatureLevel.Tag] = Text(FeatureLevel.Supported),
            ["ft_fs"] = "1",
            ["ft_si"] = "1",
            ["id"] = agent.NodeId,
            ["port"] = Text(server.RpcPort),
            ["raft_vsn"] = "3",
            ["role"] = "consul",
            ["segment"] = "",
            ["vsn"] = "2",
            ["vsn_max"] = "3",
            ["vsn_min"] = "2",
        };
        if (server.GrpcPort > 0)
            tags["grpc_port"] = Text(server.GrpcPort);
        if (server.GrpcTlsPort > 0)
            tags["grpc_tls_port"] = Text(server.GrpcTlsPort);
        if (server.Bootstrap)
            tags["bootstrap"] = "1";
        if (server.BootstrapExpect > 0)
            tags["expect"] = Text(server.BootstrapExpect);
        if (server.ClusterId.Length > 0)
            tags[PoolClusters.Tag] = server.ClusterId;
        if (server.UsesTls)
            tags["use_tls"] = "1";
        return tags;
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
