using System.Diagnostics.Metrics;
using Praetor.Core;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Consensus;

namespace Praetor.Runtime.Server;

/// <summary>The metrics that are read from a running server: its position, the size of its state, its contacts (config 8).</summary>
internal sealed class ServerGauges : IDisposable
{
    private static readonly TimeSpan s_contactInterval = TimeSpan.FromSeconds(1);

    private readonly ServerRuntime _server;
    private readonly KeyValuePair<string, object?> _datacenter;
    private readonly Histogram<double> _lastContact;
    private readonly ITimer _contacts;

    public ServerGauges(Meter meter, ServerRuntime server, TimeProvider time)
    {
        _server = server;
        _datacenter = new("datacenter", server.Datacenter);
        _lastContact = meter.CreateHistogram<double>("raft.leader.lastContact", "ms");
        CreateGauges(meter);
        _contacts = time.CreateTimer(static gauges => ((ServerGauges)gauges!).MeasureContact(), this, s_contactInterval, s_contactInterval);
    }

    public void Dispose() => _contacts.Dispose();

    private void CreateGauges(Meter meter)
    {
        meter.CreateObservableGauge("raft.applied_index", () => _server.AppliedIndex);
        meter.CreateObservableGauge("raft.last_index", () => _server.Status.LastLogIndex);
        meter.CreateObservableGauge("raft.peers", () => (long)_server.Status.Servers.Count);
        meter.CreateObservableGauge("server.isLeader", () => _server.IsReadyLeader ? 1L : 0L);
        meter.CreateObservableGauge("server.hasLeader", () => _server.LeaderId is { } id && (_server.IsReadyLeader
            || id != _server.Status.ServerId) ? 1L : 0L);
        meter.CreateObservableGauge("rpc.queries_blocking", () => (long)_server.Watches.Count);
        meter.CreateObservableGauge("session_ttl.active",
            () => _server.IsReadyLeader ? (long)_server.Root.Sessions.All().Count(static session => session.TtlNs > 0) : 0L);
        Counted(meter, "state.nodes", static root => root.Catalog.NodeCount);
        Counted(meter, "state.services", static root => root.Catalog.ServiceNameCount);
        Counted(meter, "state.service_instances", static root => root.Catalog.ServiceCount);
        Counted(meter, "state.kv_entries", static root => root.Kv.Count);
        Counted(meter, "state.leases", static root => root.Leases.Count);
        Counted(meter, "state.peerings", static root => root.Peerings.Count);
        Counted(meter, "state.billable_service_instances", static root => root.Catalog.CountInstances(IsBillable));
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
        MeasureContactAsync().Detach("contact gauge");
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
