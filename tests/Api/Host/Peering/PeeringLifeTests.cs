using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Runtime.Peering;
using static Praetor.Tests.Host.Peering.PeeringSteps;

namespace Praetor.Tests.Host.Peering;

/// <summary>From the token to the deletion (mesh 10, datacenters 6). Numbers are rows of the checklist (datacenters 10).</summary>
public sealed class PeeringLifeTests(PeeredClusters both) : IClassFixture<PeeredClusters>
{
    private const string Passing = "web:overall-check=passing";
    private const string NewTokenNeeded = "403 a new peering token must be generated: invalid peering establishment secret";

    [Fact]
    public async Task An_exported_service_is_found_at_the_peer_and_not_in_its_local_catalog_37()
    {
        await both.West.DialAsync(both.East, "found");
        await both.East.ExportWebAsync("found");

        await both.West.UntilWebAsync("found", Passing);
        await both.West.UntilBodyAsync("/v1/peering/found", "\"ImportedServices\":[\"web\"],\"ExportedServices\":null");
        Assert.DoesNotContain("web", (await both.West.GetAsync("/v1/catalog/services")).Body);
        Assert.DoesNotContain("private", (await both.West.GetAsync("/v1/health/service/web?peer=found")).Body);
    }

    [Fact]
    public async Task Clusters_with_one_cluster_id_peer_and_find_each_others_services()
    {
        const string Id = """ "connect": {"ca_config": {"cluster_id": "11111111-2222-3333-4444-555555555555"}} """;
        await using AgentCluster one = await AgentCluster.StartAsync(1, 0, $"{{{Id}}}");
        await using AgentCluster other = await AgentCluster.StartAsync(1, 0, $"{{\"datacenter\": \"dc2\", {Id}}}");
        await other.Agents[0].TokenAsync("waiting");

        await other.Agents[0].DialAsync(one.Agents[0], "twin");
        await Task.WhenAll(one.Agents[0].ExportWebAsync("twin"), other.Agents[0].ExportWebAsync("twin"));

        await Task.WhenAll(one.Agents[0].UntilWebAsync("twin", Passing), other.Agents[0].UntilWebAsync("twin", Passing));
        await other.Agents[0].UntilBodyAsync("/v1/internal/mesh/explain?source=peer:twin/a&destination=web", "but other roots");
    }

    [Fact]
    public async Task A_token_works_once_and_its_second_use_harms_nothing_38()
    {
        string token = await both.West.DialAsync(both.East, "twice");

        Assert.Equal(NewTokenNeeded, await both.West.EstablishAsync("twice", token));
        Assert.Equal("ACTIVE", (await both.West.JsonAsync("/v1/peering/twice")).GetProperty("State").GetString());
    }

    [Fact]
    public async Task The_first_request_to_a_new_cluster_gets_a_token()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent server = await cluster.AddAsync(isServer: true, expect: 1, """{"performance": {"rpc_hold_timeout": "50s"}}""");

        string answer = Line(await server.SendAsync("POST", "/v1/peering/token", """{"PeerName": "a"}"""));

        Assert.StartsWith("200 {\"PeeringToken\"", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_token_makes_the_earlier_one_void()
    {
        string first = await both.East.TokenAsync("void");
        await both.East.TokenAsync("void");

        Assert.Equal(NewTokenNeeded, await both.West.EstablishAsync("void", first));
        await both.West.UntilStateAsync("void", "PENDING");
    }

    [Fact]
    public async Task One_check_follows_health_and_maintenance_also_from_the_dialer_to_the_acceptor_39()
    {
        await both.East.DialAsync(both.West, "health");
        await both.East.ExportWebAsync("health", "critical");
        await both.West.UntilWebAsync("health", "web:overall-check=critical");

        await both.East.SendAsync("PUT", "/v1/catalog/register", """{"Node": "n1", "Address": "10.0.0.1", "Check": {"CheckID": "_node_maintenance", "Status": "critical"}}""");
        await both.West.UntilBodyAsync("/v1/health/service/web?peer=health", "in maintenance");
        await both.East.SendAsync("PUT", "/v1/catalog/deregister", """{"Node": "n1"}""");
        await both.West.UntilWebAsync("health", "");
    }

    [Theory]
    [InlineData("by-acceptor")]
    [InlineData("by-dialer")]
    public async Task A_deletion_terminates_the_peering_on_the_other_side_and_removes_the_imports_42(string name)
    {
        (HostedAgent deleting, HostedAgent other) = name == "by-acceptor" ? (both.East, both.West) : (both.West, both.East);
        await both.West.DialAsync(both.East, name);
        await both.East.ExportWebAsync(name);
        await both.West.UntilWebAsync(name, Passing);

        Assert.Equal("200", Line(await deleting.SendAsync("DELETE", $"/v1/peering/{name}")));
        await other.UntilStateAsync(name, "TERMINATED");
        await both.West.UntilWebAsync(name, "");
        await other.SendAsync("DELETE", $"/v1/peering/{name}");
        foreach (HostedAgent side in new[] { deleting, other })
            await side.UntilBodyAsync($"/v1/peering/{name}", $"Peering not found for \"{name}\"");
    }

    [Fact]
    public async Task A_token_from_before_a_new_root_still_works_and_the_dialer_learns_that_root()
    {
        await using AgentCluster north = await AgentCluster.StartAsync(servers: 1);
        string token = await north.Agents[0].TokenAsync("rotated");
        Assert.Equal("200", Line(await north.Agents[0].SendAsync("PUT", "/v1/connect/ca/configuration", """{"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}""")));

        Assert.Equal("200 {}", await both.West.EstablishAsync("rotated", token));
        await both.West.UntilAsync(async () => (await both.West.JsonAsync("/v1/peering/rotated")).GetProperty("PeerCAPems").GetArrayLength() == 2, "second root");
        await both.West.DialAsync(north.Agents[0], "rotated-again");
    }

    [Fact]
    public async Task A_peering_without_a_stream_shows_no_times_and_no_secret()
    {
        JsonElement peering = await both.East.JsonAsync("/v1/peering/waiting");

        Assert.Equal("ID Name State StreamStatus CreateIndex ModifyIndex Remote", string.Join(' ', peering.EnumerateObject().Select(static member => member.Name)));
        Assert.Equal("""{"ImportedServices":null,"ExportedServices":null,"LastHeartbeat":null,"LastReceive":null,"LastSend":null}""", peering.GetProperty("StreamStatus").GetRawText());
    }

    [Theory]
    [InlineData("token", "{}", "400 PeerName is required in the payload when generating a new peering token.")]
    [InlineData("token", """{"PeeringToken": "x"}""", "400 Body decoding failed: json: unknown field \"PeeringToken\"")]
    [InlineData("token", """{"PeerName": "East"}""", "500 East is not a valid peer name: a valid peering name must consist of")]
    [InlineData("token", """{"PeerName": "a", "Partition": "p"}""", "500 Partitions are a Consul Enterprise feature")]
    [InlineData("token", """{"PeerName": "a", "Meta": {"": "v"}}""", "500 meta tags failed validation: ")]
    [InlineData("token", """{"PeerName": "a", "ServerExternalAddresses": ["lb"]}""", "500 lb is not a valid peering server address")]
    [InlineData("establish", """{"PeeringToken": "x"}""", "400 PeerName is required in the payload when establishing a peering.")]
    [InlineData("establish", """{"PeerName": "a"}""", "400 PeeringToken is required in the payload when establishing a peering.")]
    [InlineData("establish", """{"PeerName": "a", "PeeringToken": "ab!d"}""", "500 failed to decode token: illegal base64 data at input byte 2")]
    public async Task A_malformed_request_is_refused(string path, string body, string answer) => Assert.StartsWith(answer, Line(await both.West.SendAsync("POST", $"/v1/peering/{path}", body)));

    [Theory]
    [InlineData("CA", "[\"x\"]", "500 peering token invalid CA: ")]
    [InlineData("ServerAddresses", "[]", "500 peering token server addresses value is empty")]
    [InlineData("ServerName", "null", "500 peering token server name value is empty")]
    [InlineData("PeerID", "null", "500 peering token peer ID value is empty")]
    [InlineData("Protocol", "null", "500 this peering token was made by Consul")]
    [InlineData("EstablishmentSecret", "null", NewTokenNeeded)]
    [InlineData("PeerID", "\"other\"", NewTokenNeeded)]
    [InlineData("ServerName", "\"server.dc9.peering.other.consul\"", "not server.dc9.peering.other.consul")]
    [InlineData("ServerAddresses", "[\"127.0.0.1:1\"]", "failed to exchange peering secret through address \"127.0.0.1:1\": Connection refused")]
    public async Task A_changed_token_is_refused(string field, string value, string answer)
    {
        JsonNode token = JsonNode.Parse(Convert.FromBase64String(await both.East.TokenAsync("forged")))!;
        token[field] = JsonNode.Parse(value);

        Assert.Contains(answer, await both.West.EstablishAsync("forged", Convert.ToBase64String(Encoding.UTF8.GetBytes(token.ToJsonString()))));
    }

    [Fact]
    public async Task The_secret_is_not_sent_to_a_server_of_another_authority()
    {
        string impostor = PeeringToken.Decode(await both.West.TokenAsync("waiting")).Acceptor.Addresses[0];
        Assert.Contains("x509: certificate signed by unknown authority",
            await both.West.EstablishAsync("misled", await both.East.TokenAsync("misled", impostor)));
    }

    [Fact]
    public async Task A_name_keeps_its_role_and_a_cluster_cannot_peer_with_itself()
    {
        string token = await both.West.DialAsync(both.East, "role");

        Assert.EndsWith("there is already an established peering", Line(await both.West.SendAsync("POST", "/v1/peering/token", """{"PeerName": "role"}""")));
        Assert.EndsWith("there is an existing peering expecting to be dialed", await both.West.EstablishAsync("waiting", token));
        Assert.StartsWith("500 cannot create a peering within the same cluster \"server.dc1.peering.", await both.East.EstablishAsync("self", token));
    }

    [Theory]
    [InlineData("""{"peering": {"enabled": false}}""", "peering must be enabled to use this endpoint")]
    [InlineData("""{"connect": {"enabled": false}}""", "connect.enabled must be set to true in the server's configuration when generating peering tokens")]
    [InlineData("""{"ports": {"grpc_tls": -1}}""", "TLS for gRPC must be enabled when generating peering tokens")]
    public async Task A_server_that_cannot_accept_peers_names_the_setting(string settings, string text)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, settings: settings);
        Assert.Equal($"500 {text}", Line(await cluster.Agents[0].SendAsync("POST", "/v1/peering/token", """{"PeerName": "a"}""")));
    }
}
