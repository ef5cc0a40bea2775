using Praetor.Core.Gossip;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Events;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Distributes the events of the LAN pool: member changes to the datacenter, user events to their list.</summary>
internal sealed class PoolEvents(AgentContext context, IDatacenter datacenter, LocalAgent agent, UserEvents events) : IPoolListener
{
    public ValueTask OnMemberAsync(MemberChange change)
    {
        HostLog.MemberChanged(context.Log, change.Kind.ToString().ToLowerInvariant(), change.Member.Name, change.Member.Addr);
        if (change.Kind == MemberChangeKind.Joined)
        {
            // It has started, so what kept it from that must not show again when it fails.
            context.StoppedByToken.Forget(change.Member.Name);
            context.StoppedByClock.Forget(change.Member.Name);
        }

        if (datacenter.OnMember(change))
            agent.TriggerFullSync();
        return ValueTask.CompletedTask;
    }

    public ValueTask OnEventAsync(PoolEvent happened)
    {
        events.Take(happened);
        return ValueTask.CompletedTask;
    }
}
