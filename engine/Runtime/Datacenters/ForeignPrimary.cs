using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Datacenters;

/// <summary>Reports servers that name another primary datacenter (datacenters 11.3). They stay members, because servers differ while the primary is being changed.</summary>
public sealed class ForeignPrimary
{
    /// <summary>Tag of a server in the WAN pool with its primary datacenter. Without it, the server's datacenter is the primary.</summary>
    public const string Tag = "primary_dc";

    private readonly DutyState _agreement = new("primary datacenter");

    /// <summary>The names of those servers. Also the lock for itself.</summary>
    private readonly HashSet<string> _foreign = [];

    /// <summary>Warns when such a server joins the WAN pool, or changes. It is a finding until the last has changed or gone.</summary>
    public void Check(MemberChange change, string primary, ILogger log)
    {
        Member server = change.Member;
        string theirs = server.Tags.GetValueOrDefault(Tag) ?? server.Tags.GetValueOrDefault("dc", "");
        bool isForeign = change.Kind is MemberChangeKind.Joined or MemberChangeKind.Updated && theirs != primary;
        if (isForeign)
            DatacenterLog.ForeignPrimary(log, server.Name, theirs, primary);
        lock (_foreign)
        {
            if (isForeign ? _foreign.Add(server.Name) : _foreign.Remove(server.Name))
                _agreement.Set(_foreign.Count > 0 ? $"{_foreign.First()} names another primary_datacenter than {primary}" : null);
        }
    }
}
