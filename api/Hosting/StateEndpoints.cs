using Praetor.Api.AuthMethods;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Acl;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.ConfigEntries;
using Praetor.Api.Http.Connect;
using Praetor.Api.Http.Coordinates;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Intentions;
using Praetor.Api.Http.Kv;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Operator;
using Praetor.Api.Http.Peering;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.PreparedQueries;
using Praetor.Api.Http.Session;
using Praetor.Api.Http.Snapshot;
using Praetor.Api.Http.Status;
using Praetor.Api.Http.Txn;
using Praetor.Api.Http.Ui;
using Praetor.Api.Http.Watch;
using Praetor.Core.Gossip;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Gossip;
using Praetor.Storage;

namespace Praetor.Api.Hosting;

/// <summary>The endpoints that are answered from the state. A client agent forwards their requests.</summary>
internal static class StateEndpoints
{
    /// <summary>Returns the routes of all these endpoints.</summary>
    public static RouteTable Of(AgentContext context, GossipPools pools)
    {
        AgentConfig config = context.Config;
        var routes = new RouteTable();
        KvEndpoints.Map(routes);
        StatusEndpoints.Map(routes);
        CatalogEndpoints.Map(routes);
        HealthEndpoints.Map(routes);
        TxnEndpoints.Map(routes);
        FederationStateEndpoints.Map(routes);
        PeeringEndpoints.Map(routes);
        ConfigEntryEndpoints.Map(routes);
        new PreparedQueryEndpoints(Guid.NewGuid).Map(routes);
        ArchiveJobs archives = KnownCluster.ArchivesOf(context, pools, context.LogOf("agent.server.raft"));
        new SnapshotEndpoints(archives, () => SpoolFile.Create(config.DataDirectory)).Map(routes);
        WatchEndpoints.Map(routes);
        UiEndpoints.Map(routes, config.DefaultIntention, config.Dns.Domains);
        new SessionEndpoints(config.SessionTtlMin, Guid.NewGuid).Map(routes);
        new OperatorEndpoints(() => pools.LanMembers).Map(routes);
        AutopilotEndpoints.Map(routes);
        new CoordinateEndpoints(!config.DisableCoordinates, pools.WanCoordinates).Map(routes);
        new KeyringEndpoints([.. pools.All.Select(pool => KeyringOf(pool, config.NodeId))], config.Datacenter).Map(routes);
        if (config.Mesh.ConnectEnabled)
        {
            AuthorityEndpoints.Map(routes);
            DiscoveryChainEndpoints.Map(routes);
            // Unlike proxies, Consul's check of an intention ignores the default policy while ACLs are off.
            bool aclAllows = !config.Acl.Enabled || config.Acl.DefaultPolicy == "allow";
            new IntentionEndpoints(IntentionDecision.Default(config.DefaultIntentionPolicy, aclAllows), Guid.NewGuid).Map(routes);
            new PlanEndpoints(config.DefaultIntention, config.Dns.Domain.Trim('.')) { Live = context.LiveProxies }.Map(routes);
            new AccessEndpoint(context.Planning).Map(routes);
        }

        if (config.Acl.Enabled)
        {
            // Operators write the reset file to data_dir itself.
            string data = config.Keys.Text("data_dir");
            new AclEndpoints(config.Acl.DownPolicy, data, Guid.NewGuid, new LoginMethods(context.Time), config.HasLocalTokens).Map(routes);
        }

        return routes;
    }

    private static KeyringPool KeyringOf(GossipService pool, string ownId) => new(pool.Loop.Kind == PoolKind.Wan,
        (action, key, isSkipped, request) =>
            KeyRingOperation.RunAsync(pool.Loop, action, key, isSkipped, ownId, request.Caller.AccessorId, request.Aborted));
}
