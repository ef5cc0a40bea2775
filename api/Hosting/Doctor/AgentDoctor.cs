using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Doctor;
using Praetor.Core.Doctor;
using Praetor.Core.Ports;
using Praetor.Runtime.Gossip;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>Connects the doctor to the parts of the agent.</summary>
internal static class AgentDoctor
{
    /// <summary>Returns its endpoint. A server answers the doctors of other agents from now on.</summary>
    public static DoctorEndpoint Start(AgentContext context, AgentCertificates certificates, IDatacenter datacenter, ConfigReload reload)
    {
        DoctorGauges gauges = context.Setup.Gauges;
        var facts = new OwnFacts(context, certificates, datacenter.Pools, reload, gauges);
        ServerReporter? reporter = datacenter.ServeDoctor(facts.For, certificates.Rpc);
        GossipPools pools = datacenter.Pools;
        var clock = new ClockWatch(context.Config.NodeName, () => pools.Lan.Loop.Servers,
            (server, cancellation) => ClockExchange.AskAsync(pools.Lan.Port, server, cancellation),
            seconds => pools.PublishFinding(ClockSkew.Tag, seconds), context.Time)
        {
            CountMembers = () => pools.LanMembers.Count,
        };
        context.Duties.Loop("clock watch", clock.RunAsync);
        string id = context.Config.NodeId;
        return new DoctorEndpoint(() => new Examination(id, () => datacenter.Pools.LanMembers, CallAsync, rights => facts.For(rights, null),
            new PortProbes(context.Config.NodeName, NodeCalls.OptionsOf(context.Config).SourceAddress, gauges, context.Time),
            gauges, context.Time)
        {
            Symptoms = reporter is null ? new OwnSymptoms(context, datacenter).OfClientAsync : null,
            LostAddresses = () => context.Addresses.Lost(node: ""),
            Handshake = datacenter.Calls is RpcClient calls && certificates.Rpc.Settings.IsOutgoing
                ? (to, cancellation) => calls.TryHandshakeAsync(to, gauges.ServerPatience / 2, cancellation)
                : null,
        });

        ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, byte[] token, CancellationToken cancellation) =>
            reporter is not null && to.Id == id
                ? reporter.AnswerAsync(token, CancellationToken.None)
                : datacenter.Calls.CallAsync(to, ServerMethod.Doctor, token, gauges.ServerPatience, cancellation);
    }
}
