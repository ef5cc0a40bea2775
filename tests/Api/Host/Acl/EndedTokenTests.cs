using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>A service at a client agent fails after its token was deleted (http-agent 4.2).</summary>
public sealed class EndedTokenTests(GuardedCluster cluster) : IClassFixture<GuardedCluster>
{
    private const string Node = """node \"c1\" { policy = \"write\" }""";
    private const string Reading = """ service_prefix \"\" { policy = \"read\" }""";

    [Theory]
    [InlineData("narrow", Node)]
    [InlineData("usual", Node + Reading)]
    [InlineData("broad", Node + """ service_prefix \"\" { policy = \"write\" }""")]
    public async Task The_agent_token_writes_its_failure_and_its_recovery(string service, string agentRules)
    {
        await RegisterWithEndedTokenAsync(service, agentRules);

        foreach ((string verb, string held) in
            new[] { ("warn", "warning"), ("fail", "critical"), ("warn", "warning"), ("pass", "passing") })
        {
            await cluster.PutAsync("c1", $"/v1/agent/check/{verb}/service:{service}", "");
            await UntilStatusAsync(service, held);
        }

        await cluster.PutAsync("c1", $"/v1/agent/service/deregister/{service}", "");
    }

    [Fact]
    public async Task The_doctor_names_it_at_every_agent_until_it_is_registered_again()
    {
        await RegisterWithEndedTokenAsync("named", Node + Reading);
        await cluster.PutAsync("c1", "/v1/agent/check/fail/service:named", "");

        const string Refuses = "warning c1 An agent is out of sync: the catalog refuses";
        await UntilDoctorAsync("c1", $"{Refuses} the registration of check \"service:named\" of service \"named\" (ACL not found).");
        await UntilDoctorAsync("s1", $"{Refuses} to update check \"service:named\" of service \"named\"");

        await cluster.PutAsync("c1", "/v1/agent/service/register", Definition("named"));
        await UntilDoctorAsync("s1", "");
    }

    [Fact]
    public async Task The_doctor_names_a_check_whose_own_token_may_only_write_the_node()
    {
        await cluster.PutAsync("c1", "/v1/agent/token/agent", $$"""{"Token": "{{GuardedCluster.Root}}"}""");
        await TokenAsync("only-node", Node);
        JsonElement own = await TokenAsync("narrowed", """service \"narrowed\" { policy = \"write\" }""");
        await cluster.PutAsync("c1", "/v1/agent/service/register", Definition("narrowed"), own.GetProperty("SecretID").GetString()!);
        await UntilStatusAsync("narrowed", "passing");
        await cluster.PutAsync("s1", $"/v1/acl/token/{own.GetProperty("AccessorID")}", """{"Policies": [{"Name": "only-node"}]}""");

        await cluster.PutAsync("c1", "/v1/agent/check/fail/service:narrowed", "");

        await UntilStatusAsync("narrowed", "critical");
        await UntilDoctorAsync("c1", "warning c1 An agent is out of sync: the catalog refuses the registration of check");
        await cluster.PutAsync("c1", "/v1/agent/service/deregister/narrowed", "");
    }

    [Fact]
    public async Task Without_an_agent_token_that_may_write_the_node_the_finding_is_critical()
    {
        await RegisterWithEndedTokenAsync("stuck", """node \"c1\" { policy = \"read\" }""" + Reading);

        await cluster.PutAsync("c1", "/v1/agent/check/fail/service:stuck", "");

        await UntilDoctorAsync("s1", "critical c1 What has failed or moved may still count as healthy");
        await UntilStatusAsync("stuck", "passing");
        await cluster.PutAsync("c1", "/v1/agent/token/agent", $$"""{"Token": "{{GuardedCluster.Root}}"}""");
        await cluster.PutAsync("c1", "/v1/agent/service/deregister/stuck", "");
    }

    [Fact]
    public async Task Over_HTTP_the_right_to_a_node_writes_no_check_of_a_service()
    {
        await cluster.PutAsync("c1", "/v1/agent/service/register", Definition("guarded"));
        await UntilStatusAsync("guarded", "passing");
        string token = (await TokenAsync("of-node", Node)).GetProperty("SecretID").GetString()!;

        Reply reply = await cluster.SendAsync("c1", token, "PUT", "/v1/catalog/register", """
            {"Node": "c1", "SkipNodeUpdate": true, "Check": {"CheckID": "service:guarded", "ServiceID": "guarded", "Status": "critical"}}
            """);

        Assert.Equal(403, reply.Status);
    }

    private static string Definition(string service) => $$$"""{"Name": "{{{service}}}", "Check": {"TTL": "1h", "Status": "passing"}}""";

    private async Task RegisterWithEndedTokenAsync(string service, string agentRules)
    {
        JsonElement agent = await TokenAsync($"agent-{service}", agentRules);
        await cluster.PutAsync("c1", "/v1/agent/token/agent", $$"""{"Token": "{{agent.GetProperty("SecretID")}}"}""");
        JsonElement own = await TokenAsync(service, $$"""service \"{{service}}\" { policy = \"write\" }""");
        await cluster.PutAsync("c1", "/v1/agent/service/register", Definition(service), own.GetProperty("SecretID").GetString()!);
        await UntilStatusAsync(service, "passing");
        Assert.Equal(200,
            (await cluster.SendAsync("s1", GuardedCluster.Root, "DELETE", $"/v1/acl/token/{own.GetProperty("AccessorID")}")).Status);
    }

    private async Task<JsonElement> TokenAsync(string name, string rules)
    {
        await cluster.PutAsync("s1", "/v1/acl/policy", $$"""{"Name": "{{name}}", "Rules": "{{rules}}"}""");
        Reply reply =
            await cluster.SendAsync("s1", GuardedCluster.Root, "PUT", "/v1/acl/token", $$"""{"Policies": [{"Name": "{{name}}"}]}""");
        return JsonDocument.Parse(reply.Bytes).RootElement;
    }

    private Task<Reply> UntilStatusAsync(string service, string status) =>
        cluster.Of("s1").UntilBodyAsync($"/v1/health/checks/{service}?token={GuardedCluster.Root}", $"\"Status\":\"{status}\"");

    /// <summary>Waits for exactly one finding about the catalog that begins with a text, or for none.</summary>
    private Task UntilDoctorAsync(string asked, string text) => cluster.Of(asked).UntilAsync(async () =>
    {
        JsonElement answer = await cluster.Of(asked).JsonAsync($"/v1/operator/doctor?token={GuardedCluster.Root}");
        string[] found = [.. answer.GetProperty("Findings").EnumerateArray()
            .Where(static each => each.GetProperty("Topic").GetString() == "catalog")
            .Select(static each => $"{each.GetProperty("Severity")} {each.GetProperty("Nodes")[0]} {each.GetProperty("Text")}")];
        return text.Length == 0 ? found.Length == 0 : found is [var only] && only.StartsWith(text, StringComparison.Ordinal);
    }, $"the finding '{text}' at {asked}");
}
