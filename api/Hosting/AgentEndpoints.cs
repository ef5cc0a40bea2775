using Praetor.Api.Config;
using Praetor.Api.Dns;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Agent;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Hosting;

/// <summary>Connects the endpoints of the agent itself (/v1/agent) to its parts.</summary>
internal static class AgentEndpoints
{
    /// <summary>Returns the parts that these endpoints use.</summary>
    public static AgentDependencies Of(
        AgentContext context, IDatacenter datacenter, LocalAgent agent, IDnsListener? dns, MetricStore metrics, GracefulLeave leave, ConfigReload reload)
    {
        (AgentConfig config, GossipPools pools) = (context.Config, datacenter.Pools);
        return new AgentDependencies
        {
            Agent = agent,
            Dns = dns,
            Consensus = datacenter.Consensus,
            Memory = context.Memory,
            Server = datacenter.Server,
            IsRunning = () => !context.Stopping.IsCancellationRequested && !context.Died.IsCompleted,
            KnownServers = () => pools.Servers.All.Count,
            JoinAsync = pools.JoinAsync,
            ForceLeave = pools.ForceLeave,
            Pool = wan => pools.Of(wan).Loop.Status,
            Coordinate = () => pools.Lan.Loop.Coordinate,
            LanMembers = () => pools.LanMembers,
            WanMembers = () => pools.WanMembers,
            Metrics = metrics,
            OpenMonitor = context.Setup.OpenMonitor,
            PrimaryDatacenter = config.PrimaryDatacenter,
            BindAddress = config.Addresses.Bind.ToString(),
            AclsEnabled = config.Acl.Enabled,
            Tokens = context.Tokens,
            Mesh = config.Mesh.ConnectEnabled ? context.Keep(MeshOf(context, datacenter)) : null,
            Bootstrap = config.Bootstrap,
            HasCoordinates = !config.DisableCoordinates,
            DebugConfig = json => DebugConfig.Write(context.Current, json),
            LeaveAsync = () => leave.RunAsync(isSignal: false, CancellationToken.None),
            Left = leave.SetAnswered,
            ReloadAsync = reload.RunAsync,
            PendingKeys = () => reload.PendingKeys,
        };
    }

    private static LocalMesh MeshOf(AgentContext context, IDatacenter datacenter)
    {
        AgentConfig config = context.Config;
        var mesh = new LocalMesh(
            datacenter.Subscriptions, config.Datacenter, config.DefaultIntention, Random.Shared.Next(), context.LogOf("agent.connect"));
        mesh.Leaves.Gauges = context.Leaves;
        return mesh;
    }
}
