using System.Diagnostics.Metrics;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Server;

/// <summary>The metrics that are read from a running server: its position, the size of its state, its contacts (config 8).</summary>
internal sealed class ServerGauges : IDisposable
{
    private static readonly TimeSpan s_contactInterval = TimeSpan.FromSeconds(1);

    private readonly Duties _duties;
    private readonly ServerRuntime _server;
    private readonly KeyValuePair<string, object?> _datacenter;
    private readonly Histogram<double> _lastContact;

    public ServerGauges(Meter meter, ServerRuntime server, TimeProvider time)
    {
        _duties = new Duties(time);
        _server = server;
        _datacenter = new("datacenter", server.Datacenter);
        // Timer: How long ago the leader last heard from a follower, taken every second.
        _lastContact = meter.CreateHistogram<double>("raft.leader.lastContact", "ms");
        CreateGauges(meter);
        _duties.Timer("contact gauge", MeasureContact).Every(s_contactInterval);
    }

    public void Dispose() => _duties.Dispose();

    private void CreateGauges(Meter meter)
    {
        meter.CreateObservableGauge("raft.applied_index", () => _server.AppliedIndex); // Gauge: Index of the last applied entry.
        meter.CreateObservableGauge("raft.last_index", () => _server.Status.LastLogIndex); // Gauge: Index of the last entry in the log.
        meter.CreateObservableGauge("raft.peers", () => (long)_server.Status.Servers.Count); // Gauge: Servers in the Raft configuration.
        meter.CreateObservableGauge("server.isLeader", () => _server.IsReadyLeader ? 1L : 0L); // Gauge: 1 on the leader, otherwise 0.
        // Gauge: 1 on a server that knows a leader, otherwise 0.
        meter.CreateObservableGauge("server.hasLeader", () => _server.LeaderId is { } id && (_server.IsReadyLeader
            || id != _server.Status.ServerId) ? 1L : 0L);
        // Gauge: Blocking queries that wait on this server.
        meter.CreateObservableGauge("rpc.queries_blocking", () => (long)_server.Watches.Count);
        meter.CreateObservableGauge("session_ttl.active", // Gauge: On the leader, the sessions with a TTL.
            () => _server.IsReadyLeader ? (long)_server.Root.Sessions.All().Count(static session => session.TtlNs > 0) : 0L);
        Counted(meter, "state.nodes", static root => root.Catalog.NodeCount); // Gauge [datacenter]: Nodes in the catalog.
        // Gauge [datacenter]: Names of services in the catalog.
        Counted(meter, "state.services", static root => root.Catalog.ServiceNameCount);
        // Gauge [datacenter]: Instances of services in the catalog.
        Counted(meter, "state.service_instances", static root => root.Catalog.ServiceCount);
        Counted(meter, "state.kv_entries", static root => root.Kv.Count); // Gauge [datacenter]: Keys in the key/value store.
        Counted(meter, "state.leases", static root => root.Leases.Count); // Gauge [datacenter]: Leases that have not ended.
        Counted(meter, "state.peerings", static root => root.Peerings.Count); // Gauge [datacenter]: Peerings of this cluster.
        // Gauge [datacenter]: Instances without proxies, gateways and the servers' own.
        Counted(meter, "state.billable_service_instances", static root => root.Catalog.CountInstances(IsBillable));
        // Gauge [datacenter, kind]: Instances of proxies, gateways and mesh-native services.
        meter.CreateObservableGauge("state.connect_instances", ConnectInstances);
    }

    private void Counted(Meter meter, string name, Func<StateRoot, int> count)
    {
        long last = 0;
        meter.CreateObservableGauge(name, () =>
            new Measurement<long>(last = _server.LoadedRoot is { } root ? count(root) : last, _datacenter));
    }

    /// <summary>Plain and native instances, without the servers' own (http-core 10).</summary>
    private static bool IsBillable(ServiceVariant service) => service.Kind.Length == 0 && service.Name != ServiceRecord.OfServers;

    private IEnumerable<Measurement<long>> ConnectInstances()
    {
        if (_server.LoadedRoot is not { } root)
            yield break;
        var counts = new Dictionary<string, long>(StringComparer.Ordinal)
        {
            ["connect-native"] = 0,
            [ServiceKinds.ConnectProxy] = 0,
            [ServiceKinds.MeshGateway] = 0,
            [ServiceKinds.TerminatingGateway] = 0,
            [ServiceKinds.IngressGateway] = 0,
            [ServiceKinds.ApiGateway] = 0,
        };
        foreach (ServiceVariant service in root.Catalog.Variants())
        {
            if (service.ConnectNative)
                counts["connect-native"] += service.Count;
            if (counts.TryGetValue(service.Kind, out long known))
                counts[service.Kind] = known + service.Count;
        }

        foreach ((string kind, long count) in counts)
            yield return new Measurement<long>(count, _datacenter, KeyValuePair.Create<string, object?>("kind", kind));
    }

    private void MeasureContact()
    {
        if (!_lastContact.Enabled || !_server.IsReadyLeader)
            return;
        _server.Duties.Track("contact gauge", MeasureContactAsync());
    }

    private async Task MeasureContactAsync()
    {
        try
        {
            RaftConfiguration servers = await _server.ConfigurationAsync(isStale: true, CancellationToken.None).ConfigureAwait(false);
            foreach (RaftServer server in servers.Servers)
            {
                if (!server.IsLeader)
                    _lastContact.Record(server.SinceContact.TotalMilliseconds);
            }
        }
        catch (Exception passing) when (passing is NoLeaderException or NotLeaderException or LeadershipLostException
            or ServerStoppedException or OperationCanceledException)
        {
            // This server no longer leads; the next leader measures.
        }
    }
}
