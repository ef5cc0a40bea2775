using Praetor.Api.Hosting.Proxies;
using Praetor.Core.Gossip;

namespace Praetor.Api.Hosting;

/// <summary>Leaves the cluster gracefully (gossip-raft 3.3) and stops all parts except HTTP, which must still answer.</summary>
internal sealed class GracefulLeave(AgentContext context, IDatacenter datacenter, AgentProxies? proxies)
{
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a client has made the agent leave and has received its answer.</summary>
    public Task Answered => _answered.Task;

    /// <summary>True if this agent is one of several servers.</summary>
    public bool HasOtherServers => datacenter.Server?.Status.Servers.Count > 1;

    /// <summary>Reports that the client has its answer, so that the process may end.</summary>
    public void SetAnswered() => _answered.TrySetResult();

    /// <summary>
    /// Leaves the cluster. An agent without other members does not wait. After a signal, a server whose vote is needed only stops.
    /// </summary>
    public async Task RunAsync(bool isSignal, CancellationToken cancellation)
    {
        proxies?.BeginStop();
        HostLog.Leaving(context.LogOf($"agent.{datacenter.Role}"), datacenter.Role);
        bool isAlone = datacenter.Pools.LanMembers.Count(static member => member.Status == MemberStatus.Alive) <= 1;
        if (isAlone)
        {
            await datacenter.Pools.LeaveAsync(cancellation).ConfigureAwait(false);
        }
        else if (await datacenter.BeforeLeaveAsync(isSignal, cancellation).ConfigureAwait(false))
        {
            await datacenter.Pools.LeaveAsync(cancellation).ConfigureAwait(false);
            await datacenter.AfterLeaveAsync(cancellation).ConfigureAwait(false);
        }

        await context.StopAsync().WaitAsync(cancellation).ConfigureAwait(false);
    }
}
