using Microsoft.Extensions.Logging;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Datacenters;

/// <summary>Reports servers that name another primary datacenter (datacenters 11.3). They stay members, because servers differ while the primary is being changed.</summary>
public static class ForeignPrimary
{
    /// <summary>Tag of a server in the WAN pool with its primary datacenter. Without it, the server's datacenter is the primary.</summary>
    public const string Tag = "primary_dc";

    /// <summary>Warns when such a server joins the WAN pool, or changes.</summary>
    public static void Check(MemberChange change, string primary, ILogger log)
    {
        Member server = change.Member;
        string theirs = server.Tags.GetValueOrDefault(Tag) ?? server.Tags.GetValueOrDefault("dc", "");
        if (change.Kind is MemberChangeKind.Joined or MemberChangeKind.Updated && theirs != primary)
            DatacenterLog.ForeignPrimary(log, server.Name, theirs, primary);
    }
}
