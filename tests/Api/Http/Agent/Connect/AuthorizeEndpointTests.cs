using System.Text;
using System.Text.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Agent.Connect;

/// <summary>Whether a client may connect to a service (mesh 1.7).</summary>
public sealed class AuthorizeEndpointTests
{
    private const string Web = "spiffe://td.consul/ns/default/dc/dc1/svc/web";

    private const string Allow = """{"SourceName":"web","DestinationName":"db","Precedence":9,"Action":"allow"}""";
    private const string DenyAll = """{"SourceName":"*","DestinationName":"db","Precedence":8,"Action":"deny"}""";

    [Theory]
    [InlineData("""{"Bogus":1}""", "Request decode failed: json: unknown field \"Bogus\"")]
    [InlineData("", "Request decode failed: EOF")]
    [InlineData("{}", "Target service must be specified")]
    [InlineData("""{"Target":"db","ClientCertURI":"web"}""", "ClientCertURI not a valid Connect identifier")]
    [InlineData("""{"Target":"db","ClientCertURI":"spiffe://td.consul/agent/server/dc/dc1"}""", "ClientCertURI not a valid Service identifier")]
    [InlineData("""{"Target":"db","ClientCertURI":"spiffe://td.consul/ap/p/ns/default/dc/dc1/svc/web"}""", "Mismatched partitions: \"p\" != \"default\"")]
    public async Task A_wrong_question_is_refused(string body, string text)
    {
        await using MeshAgent agent = await MeshAgent.StartAsync();

        Reply refused = await agent.Server.SendAsync("POST", "/v1/agent/connect/authorize", body);

        Assert.Equal((400, text), (refused.Status, refused.Body));
    }

    [Theory]
    [InlineData($"[{Allow},{DenyAll}]", Web, true, "Matched L4 intention: default/web => default/db (Precedence: 9, Action: ALLOW)")]
    [InlineData($"[{DenyAll}]", Web, false, "Matched L4 intention: default/* => default/db (Precedence: 8, Action: DENY)")]
    [InlineData($"[{Allow}]", "spiffe://other/ns/default/dc/dc9/svc/web", true, "Matched L4 intention: default/web => default/db (Precedence: 9, Action: ALLOW)")]
    [InlineData("""[{"SourceName":"web","DestinationName":"db","Precedence":9,"Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}]""", Web, false, "Matched L7 intention: default/web => default/db (Precedence: 9, Permissions: 1)")]
    [InlineData("""[{"ID":"u","SourceName":"web","DestinationName":"db","Precedence":9,"Action":"deny"}]""", Web, false, "Matched L4 intention: default/web => default/db (ID: u, Precedence: 9, Action: DENY)")]
    [InlineData("""[{"SourcePeer":"east","SourceName":"web","DestinationName":"db","Precedence":9,"Action":"deny"}]""", Web, true, "Default behavior configured by ACLs")]
    [InlineData("null", Web, true, "Default behavior configured by ACLs")]
    public async Task The_first_intention_for_the_client_decides(string intentions, string client, bool isAuthorized, string reason)
    {
        await using MeshAgent agent = await MeshAgent.StartAsync();
        agent.Datacenter.Intentions = new DatacenterAnswer(200, 1, Encoding.UTF8.GetBytes($$"""{"db":{{intentions}}}"""));

        Assert.Equal((isAuthorized, reason), await AskAsync(agent, client));
    }

    [Theory]
    [InlineData("deny", true, false, "Default intention policy")]
    [InlineData("allow", false, true, "Default intention policy")]
    [InlineData("", false, false, "Default behavior configured by ACLs")]
    public async Task Without_an_intention_the_default_decides(string policy, bool aclAllows, bool isAuthorized, string reason)
    {
        await using MeshAgent agent = await MeshAgent.StartAsync(withoutIntention: IntentionDecision.Default(policy, aclAllows));

        Assert.Equal((isAuthorized, reason), await AskAsync(agent, Web));
    }

    [Fact]
    public async Task Only_callers_with_the_right_to_the_target_get_an_answer()
    {
        await using MeshAgent agent = await MeshAgent.StartAsync(new() { ["reader"] = """service "db" { policy = "read" }""", ["writer"] = """service "db" { policy = "write" }""" });

        Reply refused = await SendAsync(agent, Web, "reader");
        Assert.Equal(403, refused.Status);
        Assert.EndsWith("lacks permission 'service:write' on \"db\"", refused.Body, StringComparison.Ordinal);
        Assert.Equal("MISS", (await SendAsync(agent, Web, "writer")).Header("X-Cache"));
        Assert.Equal("HIT", (await SendAsync(agent, Web, "writer")).Header("X-Cache"));
    }

    private static Task<Reply> SendAsync(MeshAgent agent, string client, string token = "") =>
        agent.Server.SendAsync("POST", "/v1/agent/connect/authorize", $$"""{"Target":"db","ClientCertURI":"{{client}}","ClientCertSerial":"04:00"}""", ("X-Consul-Token", token));

    private static async Task<(bool, string)> AskAsync(MeshAgent agent, string client)
    {
        Reply reply = await SendAsync(agent, client);
        Assert.Equal(200, reply.Status);
        JsonElement answer = JsonDocument.Parse(reply.Body).RootElement;
        return (answer.GetProperty("Authorized").GetBoolean(), answer.GetProperty("Reason").GetString()!);
    }
}
