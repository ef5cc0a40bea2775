using System.Globalization;
using System.Net;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Joins the servers of the LAN pool to the WAN pool, so that a single join connects two datacenters (gossip-raft 3.2).</summary>
internal sealed class WanFlooding(AgentContext context, GossipLoop lan, GossipLoop wan)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);

    /// <summary>Joins missing servers until cancelled. A failed join is repeated in the next round.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = context.Time.Ticker(s_period);
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            foreach (Member member in lan.Members.Where(static member => member.Status == MemberStatus.Alive))
                Join(member);
        }
    }

    /// <summary>Joins a member if it is another server that is not alive in the WAN pool.</summary>
    public void Join(Member member)
    {
        string name = $"{member.Name}.{context.Config.Datacenter}";
        if (member.Name == context.Config.NodeName || member.Tags.GetValueOrDefault("role") != "consul"
            || !GoAddress.TryParse(member.Tags.GetValueOrDefault(OwnMember.WanAddressTag, member.Addr), out IPAddress? address)
            || !int.TryParse(member.Tags.GetValueOrDefault("wan_join_port"), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            || wan.Members.Any(known => known.Name == name && known.Status == MemberStatus.Alive))
            return;
        wan.Recall([member with { Name = name, Addr = address.ToString(), Port = port }]);
    }
}
