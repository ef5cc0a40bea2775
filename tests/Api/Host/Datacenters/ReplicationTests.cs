using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Datacenters;

/// <summary>
/// Access control and config entries in datacenters that are not the primary (datacenters 2.5, 4; the numbers are rows of its checklist). dc1 is the primary, dc2 copies its tokens,
/// and dc3 asks for them.
/// </summary>
public sealed class ReplicationTests(Federated cluster) : IClassFixture<Federated>
{
    [Fact]
    public async Task Policies_and_roles_written_anywhere_are_the_same_everywhere_19()
    {
        Reply policy = await cluster.Copying.SendAsync("PUT", "/v1/acl/policy", """{"Name": "shared", "Rules": "key_prefix \"\" { policy = \"read\" }"}""", Federated.Management);
        Reply role = await cluster.Asking.SendAsync("PUT", "/v1/acl/role", """{"Name": "shared", "Policies": [{"Name": "shared"}]}""", Federated.Management);

        Assert.Equal((200, 200), (policy.Status, role.Status));
        foreach (HostedAgent agent in cluster.All)
        {
            await agent.UntilAsync(async () => (await ReadAsync(agent, "/v1/acl/policy/name/shared")) == policy.Body[..policy.Body.IndexOf(",\"CreateIndex", StringComparison.Ordinal)], "the policy");
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/acl/role/name/shared", header: Federated.Management)).Status == 200, "the role");
        }

        Assert.Equal(200, (await cluster.Copying.SendAsync("DELETE", $"/v1/acl/policy/{IdOf(policy)}", header: Federated.Management)).Status);
        foreach (HostedAgent agent in cluster.All)
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/acl/policy/name/shared", header: Federated.Management)).Status == 404, "the deletion");
    }

    [Fact]
    public async Task The_status_tells_what_is_copied_and_how_well_20()
    {
        await cluster.Copying.UntilAsync(async () => !(await cluster.Copying.GetAsync("/v1/acl/replication")).Body.Contains("0001-01-01T00:00:00Z\",\"LastError\"", StringComparison.Ordinal), "a first copy");

        JsonElement primary = await cluster.Primary.JsonAsync("/v1/acl/replication");
        JsonElement copying = await cluster.Copying.JsonAsync("/v1/acl/replication");
        JsonElement asking = await cluster.Asking.JsonAsync("/v1/acl/replication");

        Assert.Equal("False False  ", Summary(primary));
        Assert.Equal("True True dc1 tokens", Summary(copying));
        Assert.Equal("True True dc1 policies", Summary(asking));
        Assert.Equal(["policies", "roles", "tokens", "config-entries"], copying.GetProperty("Tables").EnumerateArray().Select(static table => table.GetProperty("Name").GetString()));
    }

    [Fact]
    public async Task A_global_token_is_valid_in_all_datacenters_and_a_local_one_only_in_its_own_22_23()
    {
        Reply global = await TokenAsync(cluster.Copying, "");
        Reply local = await TokenAsync(cluster.Copying, """, "Local": true""");
        Reply ofPrimary = await TokenAsync(cluster.Primary, """, "Local": true""");

        foreach (HostedAgent agent in cluster.All)
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/kv/none", header: HeaderOf(global))).Status == 404, "the global token");
        Assert.Equal(404, (await cluster.Copying.SendAsync("GET", "/v1/kv/none", header: HeaderOf(local))).Status);
        Assert.Equal(403, (await cluster.Primary.SendAsync("GET", "/v1/kv/none", header: HeaderOf(local))).Status);
        // Row 22: on the way to another datacenter, a local token becomes the anonymous one.
        Reply across = await cluster.Primary.SendAsync("GET", "/v1/kv/x?dc=dc2", header: HeaderOf(ofPrimary));
        Assert.Equal(403, across.Status);
        Assert.Contains("anonymous token lacks permission", across.Body, StringComparison.Ordinal);
        Assert.Equal((200, "[]"), StatusOf(await cluster.Primary.SendAsync("GET", "/v1/catalog/nodes?dc=dc2", header: HeaderOf(ofPrimary))));
        // Row 23: a token that is unknown here travels along.
        Assert.Equal(404, (await cluster.Primary.SendAsync("GET", "/v1/kv/none?dc=dc2", header: HeaderOf(local))).Status);
    }

    [Fact]
    public async Task A_token_has_the_rights_that_count_in_the_datacenter_where_it_is_used()
    {
        foreach (string datacenter in new[] { "dc1", "dc3" })
            Assert.Equal(200, (await cluster.Primary.SendAsync("PUT", "/v1/acl/policy", $$"""{"Name": "only-{{datacenter}}", "Rules": "operator = \"read\"", "Datacenters": ["{{datacenter}}"]}""", Federated.Management)).Status);
        Reply ofPrimary = await cluster.Primary.SendAsync("PUT", "/v1/acl/token", """{"Policies": [{"Name": "only-dc1"}]}""", Federated.Management);
        Reply ofAsking = await cluster.Primary.SendAsync("PUT", "/v1/acl/token", """{"Policies": [{"Name": "only-dc3"}]}""", Federated.Management);
        Reply local = await TokenAsync(cluster.Primary, """, "Local": true""");

        Assert.Equal("200 403", await RightsAsync(ofPrimary));
        Assert.Equal("403 200", await RightsAsync(ofAsking));
        Assert.Equal("200 403", await RightsAsync(local));
    }

    [Fact]
    public async Task The_first_DNS_question_of_a_token_that_is_not_copied_is_answered()
    {
        await cluster.Asking.SendAsync("PUT", "/v1/catalog/register", """{"Node": "first", "Address": "10.3.0.1"}""", Federated.Management);
        string secret = HeaderOf(await TokenAsync(cluster.Primary, "")).Split(' ')[1];
        await cluster.Asking.SendAsync("PUT", "/v1/agent/token/dns", $$"""{"Token": "{{secret}}"}""", Federated.Management);

        DnsMessage answer = await DnsClient.AskAsync(new(IPAddress.Parse(cluster.Asking.Address), 8600), new DnsQuery("first.node.consul"));

        Assert.Equal(["10.3.0.1"], answer.AnswerData);
    }

    [Fact]
    public async Task A_token_that_is_not_copied_ends_at_once_at_the_server_through_which_it_was_deleted()
    {
        Reply token = await TokenAsync(cluster.Asking, "");
        Assert.Equal(404, (await cluster.Asking.SendAsync("GET", "/v1/kv/none", header: HeaderOf(token))).Status);

        string accessor = JsonDocument.Parse(token.Bytes).RootElement.GetProperty("AccessorID").GetString()!;
        await cluster.Asking.SendAsync("DELETE", $"/v1/acl/token/{accessor}", header: Federated.Management);

        Assert.Equal(403, (await cluster.Asking.SendAsync("GET", "/v1/kv/none", header: HeaderOf(token))).Status);
    }

    private async Task<string> RightsAsync(Reply token)
    {
        const string Path = "/v1/operator/raft/configuration";
        return $"{(await cluster.Primary.SendAsync("GET", Path, header: HeaderOf(token))).Status} {(await cluster.Asking.SendAsync("GET", Path, header: HeaderOf(token))).Status}";
    }

    [Fact]
    public async Task Without_copied_tokens_there_are_neither_local_ones_nor_logins_24_25()
    {
        Assert.Equal((500, "ACL support disabled"), StatusOf(await cluster.Copying.SendAsync("PUT", "/v1/acl/bootstrap")));
        Assert.Equal((500, "Local tokens are disabled"), StatusOf(await TokenAsync(cluster.Asking, """, "Local": true""")));
        Assert.Equal((500, "Token replication is required for auth methods to function"), StatusOf(await cluster.Asking.SendAsync("GET", "/v1/acl/auth-methods", header: Federated.Management)));
        Assert.Equal((200, "[]"), StatusOf(await cluster.Copying.SendAsync("GET", "/v1/acl/auth-methods", header: Federated.Management)));
    }

    [Fact]
    public async Task Config_entries_written_anywhere_are_the_same_everywhere_26()
    {
        Assert.Equal((200, "true"), StatusOf(await cluster.Copying.SendAsync("PUT", "/v1/config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""", Federated.Management)));
        foreach (HostedAgent agent in cluster.All)
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/config/service-defaults/api", header: Federated.Management)).Body.Contains("\"Protocol\":\"http\"", StringComparison.Ordinal), "the entry");
        Assert.Equal(200, (await cluster.Asking.SendAsync("PUT", "/v1/connect/intentions/exact?source=web&destination=api", """{"Action": "allow"}""", Federated.Management)).Status);
        foreach (HostedAgent agent in cluster.All)
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/connect/intentions/exact?source=web&destination=api", header: Federated.Management)).Status == 200, "the intention");

        Assert.Equal(200, (await cluster.Asking.SendAsync("DELETE", "/v1/config/service-defaults/api", header: Federated.Management)).Status);

        foreach (HostedAgent agent in cluster.All)
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/config/service-defaults/api", header: Federated.Management)).Status == 404, "the deletion");
    }

    [Fact]
    public async Task Only_the_primary_exports_services_27()
    {
        const string Entry = """{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "web", "Consumers": [{"Peer": "west"}]}]}""";

        Assert.Equal((500, "exported-services writes in secondary datacenters must target the primary datacenter explicitly."), StatusOf(await cluster.Copying.SendAsync("PUT", "/v1/config", Entry, Federated.Management)));
        Assert.Equal((500, "exported-services writes must not target secondary datacenters."), StatusOf(await cluster.Copying.SendAsync("PUT", "/v1/config?dc=dc2", Entry, Federated.Management)));
        Assert.Equal((200, "true"), StatusOf(await cluster.Copying.SendAsync("PUT", "/v1/config?dc=dc1", Entry, Federated.Management)));

        Assert.Equal(200, (await cluster.Primary.SendAsync("GET", "/v1/config/exported-services/default", header: Federated.Management)).Status);
        Assert.Equal(404, (await cluster.Copying.SendAsync("GET", "/v1/config/exported-services/default", header: Federated.Management)).Status);
    }

    [Fact]
    public async Task All_datacenters_have_the_same_root_and_each_signs_with_its_own_intermediate_29_30()
    {
        await WithSameRootAsync();
        JsonElement[] before = await RootsAsync();
        string leaf = (await cluster.Copying.SendAsync("GET", "/v1/agent/connect/ca/leaf/web", header: Federated.Management)).Body;

        Assert.Single(before.Select(static roots => roots.GetProperty("TrustDomain").GetString()).Distinct());
        Assert.Equal(3, before.Select(static roots => ActiveOf(roots).GetProperty("SigningKeyID").GetString()).Distinct().Count());
        Assert.True(IsTrusted(leaf, before[0]), "the primary's root does not prove a certificate of dc2");

        Assert.Equal(200, (await cluster.Primary.SendAsync("PUT", "/v1/connect/ca/configuration", """{"Provider": "consul", "Config": {"PrivateKeyBits": 384}}""", Federated.Management)).Status);

        await cluster.Copying.UntilAsync(async () => (await RootsAsync())[1].GetProperty("ActiveRootID").GetString() != before[1].GetProperty("ActiveRootID").GetString(), "the new root");
        await WithSameRootAsync();
        // Both are trusted until all certificates have been renewed.
        Assert.All(await RootsAsync(), static roots => Assert.Equal(2, roots.GetProperty("Roots").GetArrayLength()));
        Assert.True(IsTrusted((await cluster.Copying.SendAsync("GET", "/v1/agent/connect/ca/leaf/later", header: Federated.Management)).Body, (await RootsAsync())[0]), "dc2 does not sign under the new root");
    }

    [Fact]
    public async Task Every_datacenter_knows_the_mesh_gateways_of_the_others()
    {
        const string Gateways = "/v1/internal/federation-states/mesh-gateways";
        async Task<string> GetAsync(string path) => (await cluster.Asking.SendAsync("GET", path, header: Federated.Management)).Body;
        await cluster.Copying.SendAsync("PUT", "/v1/catalog/register", """{"Node": "edge", "Address": "10.2.0.9", "Service": {"Kind": "mesh-gateway", "Service": "gateway", "Port": 8443}}""", Federated.Management);

        await cluster.Asking.UntilAsync(async () => (await GetAsync(Gateways)).StartsWith("""{"dc2":[{"Node":""", StringComparison.Ordinal), "gateway");
        await cluster.Asking.UntilAsync(async () => JsonDocument.Parse(await GetAsync("/v1/internal/federation-states")).RootElement.GetArrayLength() == 3, "state of each datacenter");
        Assert.StartsWith("""{"State":{"Datacenter":"dc1","UpdatedAt":""", await GetAsync("/v1/internal/federation-state/dc1"), StringComparison.Ordinal);
        Assert.Equal("{}", (await cluster.Asking.GetAsync(Gateways)).Body);

        await cluster.Copying.SendAsync("PUT", "/v1/catalog/deregister", """{"Node": "edge"}""", Federated.Management);
        await cluster.Asking.UntilAsync(async () => await GetAsync(Gateways) == "{}", "removal");
    }

    private Task WithSameRootAsync() => cluster.Asking.UntilAsync(
        async () => (await RootsAsync()).Select(static roots => roots.TryGetProperty("ActiveRootID", out JsonElement id) ? id.GetString() : null).Distinct().ToArray() is [{ Length: > 0 }], "the same root everywhere");

    private async Task<JsonElement[]> RootsAsync()
    {
        var roots = new List<JsonElement>();
        foreach (HostedAgent agent in cluster.All)
        {
            Reply reply = await agent.GetAsync("/v1/connect/ca/roots");
            roots.Add(JsonDocument.Parse(reply.Status == 200 ? reply.Body : "{}").RootElement);
        }

        return [.. roots];
    }

    private static JsonElement ActiveOf(JsonElement roots) => roots.GetProperty("Roots").EnumerateArray().Single(static root => root.GetProperty("Active").GetBoolean());

    /// <summary>Whether the chain of a leaf certificate ends at the active root.</summary>
    internal static bool IsTrusted(string leaf, JsonElement roots)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(JsonDocument.Parse(leaf).RootElement.GetProperty("CertPEM").GetString());
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(X509Certificate2.CreateFromPem(ActiveOf(roots).GetProperty("RootCert").GetString()));
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.ExtraStore.AddRange(certificates);
        return chain.Build(certificates[0]);
    }

    private static (int Status, string Body) StatusOf(Reply reply) => (reply.Status, reply.Body);

    private static string IdOf(Reply reply) => JsonDocument.Parse(reply.Bytes).RootElement.GetProperty("ID").GetString()!;

    private static string HeaderOf(Reply token) => $"X-Consul-Token: {JsonDocument.Parse(token.Bytes).RootElement.GetProperty("SecretID").GetString()}";

    private static Task<Reply> TokenAsync(HostedAgent agent, string more) =>
        agent.SendAsync("PUT", "/v1/acl/token", $$"""{"Policies": [{"ID": "00000000-0000-0000-0000-000000000001"}]{{more}}}""", Federated.Management);

    private static string Summary(JsonElement status) =>
        $"{status.GetProperty("Enabled")} {status.GetProperty("Running")} {status.GetProperty("SourceDatacenter")} {status.GetProperty("ReplicationType")}";

    /// <summary>An object without its indexes, which each datacenter has of its own.</summary>
    private static async Task<string> ReadAsync(HostedAgent agent, string path)
    {
        string body = (await agent.SendAsync("GET", path, header: Federated.Management)).Body;
        int indexes = body.IndexOf(",\"CreateIndex", StringComparison.Ordinal);
        return indexes < 0 ? "" : body[..indexes];
    }
}

/// <summary>Three datacenters with access control, one server each: dc1 is the primary, dc2 copies its tokens, dc3 asks for them.</summary>
public sealed class Federated : IAsyncLifetime
{
    private const string Secret = "5b1bb3fa-5b1a-4d5c-9d5a-3f6f3f1f9f01";

    private readonly List<AgentCluster> _clusters = [];

    /// <summary>The header of a request that may do everything.</summary>
    internal static string Management => $"X-Consul-Token: {Secret}";

    internal IReadOnlyList<HostedAgent> All => [.. _clusters.Select(static cluster => cluster.Agents[0])];

    internal HostedAgent Primary => All[0];

    internal HostedAgent Copying => All[1];

    internal HostedAgent Asking => All[2];

    public async ValueTask InitializeAsync()
    {
        await StartAsync("dc1", "\"initial_management\": \"%\"");
        await StartAsync("dc2", "\"replication\": \"%\"", """, "enable_token_replication": true""");
        await StartAsync("dc3", "\"replication\": \"%\"");
        foreach (HostedAgent agent in All)
            await agent.UntilAsync(async () => (await agent.SendAsync("GET", "/v1/agent/members?wan=1", header: Management)).Body.Split("\"Name\"").Length == 4, "all servers in the WAN pool");
        foreach (HostedAgent agent in All)
            await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/ready", "yes", Management)).Status == 200, "the management token");
        await Copying.UntilAsync(async () => (await Copying.SendAsync("GET", "/v1/acl/policy/name/global-management", header: Management)).Status == 200, "copied policies");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentCluster cluster in _clusters)
            await cluster.DisposeAsync();
    }

    /// <summary>Restarts a datacenter with another primary. It copies tokens.</summary>
    internal Task<HostedAgent> RestartAsync(int number, string primary) => _clusters[number - 1].RestartAloneAsync(TwoDatacenters.Settings($"dc{number}", Copying.Address,
        $$"""{"primary_datacenter": "{{primary}}", "acl": {"enabled": true, "default_policy": "deny", "enable_token_replication": true, "tokens": {"replication": "{{Secret}}"} } }"""));

    private async Task StartAsync(string datacenter, string token, string more = "")
    {
        string acl = $$$"""{"primary_datacenter": "dc1", "acl": {"enabled": true, "default_policy": "deny", "tokens": { {{{token.Replace("%", Secret, StringComparison.Ordinal)}}} }{{{more}}} } }""";
        AgentCluster cluster = AgentCluster.Empty();
        await cluster.AddAsync(isServer: true, expect: 1, settings: TwoDatacenters.Settings(datacenter, _clusters.Count > 0 ? Primary.Address : "", acl));
        _clusters.Add(cluster);
    }
}
