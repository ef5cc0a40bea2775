using System.Text.Json;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Data;

/// <summary>What clients have stored cannot control the terminal of an operator, or forge lines there (cli 5).</summary>
public sealed class StoredTextTests
{
    private const string Text = "a\u001b[2J\u009b\u202e\nforged";

    [Fact]
    public async Task Commands_print_stored_text_as_one_clean_line_and_leave_values_and_json_unchanged()
    {
        await using AgentCluster cluster = AgentCluster.Empty();
        HostedAgent agent = await cluster.AddAsync(isServer: true, expect: 1,
            """{"acl": {"enabled": true, "tokens": {"initial_management": "root", "default": "root"}}}""");
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/k", Text)).Status == 200, "write");
        var proxy = new { Kind = "connect-proxy", ID = Text, Service = Text, Port = 1, Proxy = new { DestinationServiceName = "db" } };
        await PutAsync("catalog/register", new { Node = Text, Address = "192.0.2.1", Service = proxy });
        await PutAsync("acl/token", new { Description = Text });
        object[] sources = [new { Name = Text, Action = "allow" }];
        await PutAsync("config", new { Kind = "service-intentions", Name = "db", Sources = sources });
        await PutAsync($"agent/maintenance?enable=true&reason={Uri.EscapeDataString(Text)}", "");

        string[] commands =
        [
            "catalog services", "catalog services -tags", "catalog nodes", "acl token list", "connect explain web db", "intention list",
            "intention match db", "maint",
        ];
        foreach (string command in commands)
        {
            string output = (await agent.RunAsync(command.Split(' '))).Output;
            Assert.True(output.Contains("a[2J forged", StringComparison.Ordinal), $"{command}: {output}");
            Assert.DoesNotMatch("[\u001b\u009b\u202e]|\nforged", output);
        }

        Assert.Equal(Text + "\n", (await agent.RunAsync("kv", "get", "k")).Output);
        string json = (await agent.RunAsync("acl", "token", "list", "-format=json")).Output;
        JsonElement[] tokens = JsonSerializer.Deserialize<JsonElement[]>(json)!;
        Assert.Contains(tokens, static token => token.GetProperty("Description").GetString() == Text);

        async Task PutAsync(string path, object body)
        {
            Reply reply = await agent.SendAsync("PUT", $"/v1/{path}", JsonSerializer.Serialize(body));
            Assert.True(reply.Status == 200, reply.Body);
        }
    }
}
