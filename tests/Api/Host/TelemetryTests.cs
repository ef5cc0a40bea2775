using System.Net;
using System.Text.Json;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>agent/metrics, agent/metrics/stream and agent/monitor on whole agents (http-agent 2.5, config 8).</summary>
public sealed class TelemetryTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Servers_and_client_agents_report_metrics_under_the_names_of_Consul()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """{"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": true, "enable_host_metrics": true}}""");
        HostedAgent server = cluster.Agents[0];
        await server.SendAsync("PUT", "/v1/kv/a", "x");
        await server.GetAsync("/v1/health/service/consul?tag=x");
        await server.GetAsync("/v1/catalog/service/consul");
        await server.GetAsync("/v1/health/service/nothing");
        await cluster.Agents[1].GetAsync("/v1/kv/a");

        string[] names =
        [
            "consul_raft_apply ", "consul_raft_commitTime_count ", "consul_raft_leader_dispatchLog_count ", "consul_raft_fsm_apply_count ", "consul_raft_state_leader 1", "consul_kvs_apply_count ",
            "consul_fsm_kvs_count{op=\"set\"} ", "consul_fsm_register_count ", "consul_catalog_register_count ", "consul_health_service_query{service=\"consul\"} 1",
            "consul_health_service_query_tag{service=\"consul\",tag=\"x\"} 1", "consul_catalog_service_query{service=\"consul\"} 1", "consul_api_http_count{method=\"PUT\",path=\"v1.kv._\"} ",
            "consul_autopilot_healthy ", "consul_server_isLeader 1", "consul_members_servers{datacenter=\"dc1\"} 1", "consul_members_clients{datacenter=\"dc1\"} 1",
            "consul_state_kv_entries{datacenter=\"dc1\"} ", "consul_state_nodes{datacenter=\"dc1\"} 2", "consul_runtime_alloc_bytes ", "consul_runtime_num_goroutines ", "consul_rpc_request ",
            "consul_rpc_queries_blocking ", "consul_serf_member_join{network=\"lan\"} ", "consul_memberlist_udp_received{network=\"lan\"} ", "consul_leader_barrier_count 1", "consul_leader_reconcile_count ", "consul_leader_reconcileMember_count ", "consul_raft_fsm_enqueue_count ", "consul_raft_commitNumLogs ", "consul_raft_leader_dispatchNumLogs ",
            "consul_rpc_accept_conn ", "consul_memberlist_gossip_count{network=\"lan\"} ", "consul_memberlist_size_remote{network=\"lan\"} ", "consul_serf_msgs_received_count{network=\"lan\"} ",
            $"consul_client_api_success_catalog_service_nodes{{node=\"{server.Name}\"}} 1", "consul_health_service_not_found{service=\"nothing\"} 1", "consul_state_billable_service_instances{datacenter=\"dc1\"} 0",
            "consul_state_connect_instances{datacenter=\"dc1\",kind=\"connect-native\"} 0", "consul_host_memory_total ",
            "consul_host_cpu_total ", "consul_host_uptime ", "consul_version{pre_release=\"\",version=\"2.0.4\"} 1",
            "consul_rpc_query ", "consul_client_rpc ", "consul_txn_apply_count 0", "consul_raft_leader_lastContact_count 0", "consul_raft_leader_lastContact{quantile=\"0.5\"} NaN", "consul_rpc_consistentRead_count ",
            "process_resident_memory_bytes ", "process_virtual_memory_bytes ", "process_open_fds ", "process_max_fds ", "process_start_time_seconds ", "process_cpu_seconds_total ",
        ];
        string text = await UntilReportedAsync([server], names);
        await UntilReportedAsync([cluster.Agents[1]], ["consul_client_rpc "]);
        Assert.Contains("# TYPE consul_raft_commitTime summary\nconsul_raft_commitTime{quantile=\"0.5\"} ", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leaders_and_followers_report_metrics_of_replication_and_probes()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 3, clients: 0, """{"telemetry": {"prometheus_retention_time": "60s", "disable_hostname": true}}""");
        for (int i = 0; i < 20; i++)
            await cluster.Agents[i % 3].SendAsync("PUT", $"/v1/kv/{i}", "x");

        string[] names =
        [
            "consul_raft_replication_appendEntries_rpc_count{peer_id=", "consul_raft_replication_appendEntries_logs{peer_id=", "consul_raft_replication_heartbeat_count{peer_id=", "consul_raft_rpc_appendEntries_count ",
            "consul_raft_rpc_processHeartbeat_count ", "consul_raft_rpc_requestVote_count ", "consul_raft_transition_heartbeat_timeout ", "consul_raft_thread_main_saturation_count ",
            "consul_memberlist_probeNode_count{network=\"lan\"} ", "consul_memberlist_pushPullNode_count{network=\"lan\"} ", "consul_memberlist_msg_alive{network=\"lan\"} ",
        ];
        await UntilReportedAsync(cluster.Agents, names);
    }

    [Fact]
    public async Task Without_retention_Prometheus_gets_an_explanation()
    {
        await using HostedAgent agent = await StartAsync("{}");

        Reply reply = await agent.GetAsync("/v1/agent/metrics?format=prometheus");

        Assert.Equal((200, "", "Prometheus is not enabled since its retention time is not positive"), (reply.Status, reply.Body, reply.Header("X-Consul-Reason")));
    }

    [Fact]
    public async Task Metrics_as_JSON_cover_ten_seconds_and_gauges_contain_the_host_name()
    {
        await using HostedAgent agent = await StartAsync("""{"telemetry": {"metrics_prefix": "mine"}}""");
        JsonElement metrics = default;

        // The answer is the last whole interval, which may have ended while the agent started.
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/a", "x")).Status == 200
            && (metrics = await agent.JsonAsync("/v1/agent/metrics")).GetRawText().Contains("mine.kvs.apply", StringComparison.Ordinal),
            "interval with a write");

        Assert.Equal(["Timestamp", "Gauges", "Points", "Counters", "Samples"], metrics.EnumerateObject().Select(static member => member.Name));
        Assert.Matches(@"^\d{4}-\d\d-\d\d \d\d:\d\d:\d0 \+0000 UTC$", metrics.GetProperty("Timestamp").GetString());
        Assert.Contains(metrics.GetProperty("Gauges").EnumerateArray(), static gauge => gauge.GetProperty("Name").GetString() == $"mine.{Environment.MachineName}.raft.peers");
        JsonElement sample = metrics.GetProperty("Samples")[0];
        Assert.Equal(["Name", "Count", "Rate", "Sum", "Min", "Max", "Mean", "Stddev", "Labels"], sample.EnumerateObject().Select(static member => member.Name));
    }

    /// <summary>Waits until the agents together report lines with all of these beginnings, and returns what they report.</summary>
    private static async Task<string> UntilReportedAsync(List<HostedAgent> agents, string[] names)
    {
        string text = "";
        foreach (string name in names)
            await agents[0].UntilAsync(async () => IsReported(name) || await IsReportedNowAsync(name), name);
        return text;

        bool IsReported(string name) => text.Contains("\n" + name, StringComparison.Ordinal);

        async Task<bool> IsReportedNowAsync(string name)
        {
            Reply[] replies = await Task.WhenAll(agents.Select(static agent => agent.GetAsync("/v1/agent/metrics?format=prometheus")));
            text = string.Concat(replies.Select(static reply => reply.Body));
            return IsReported(name);
        }
    }

    private async Task<HostedAgent> StartAsync(string settings)
    {
        string address = Loopback.FreshAddress();
        HostedAgent agent = await HostedAgent.StartAsync("alone", address, isServer: true,
            [JsonSerializer.Serialize(new { node_name = "alone", bind_addr = address, client_addr = address, server = true, bootstrap = true, data_dir = _data.Path }), settings]);
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/ready", "x")).Status == 200, "leader");
        return agent;
    }
}
