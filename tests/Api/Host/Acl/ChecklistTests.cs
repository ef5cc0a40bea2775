using System.Globalization;
using System.Net;
using System.Text.Json;
using Praetor.Tests.AuthMethods;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Acl;

/// <summary>
/// The checklist of access control (acl 12), asked of a server, and of a client agent that forwards to it: the same rows, and the same answers.
/// </summary>
public sealed class ChecklistTests(GuardedCluster guarded) : IClassFixture<GuardedCluster>
{
    private const string FilteredHeader = "X-Consul-Results-Filtered-By-ACLs";

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task Agents_that_deny_by_default_answer_as_the_checklist_says(string agent) =>
        await new Checklist(guarded.Of(agent), "deny").AssertAsync(ChecklistRows.Deny);

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task Agents_that_allow_by_default_answer_as_the_checklist_says(string agent)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, """{"acl": {"enabled": true} }""");
        HostedAgent asked = cluster.Agents.Single(each => each.Name == agent);

        // Row 1: the reset file allows one more bootstrap.
        JsonElement first = await BootstrapAsync(asked);
        Assert.Equal(first.GetProperty("SecretID").GetString(), first.GetProperty("ID").GetString());
        Reply second = await asked.SendAsync("PUT", "/v1/acl/bootstrap");
        Assert.Equal(403, second.Status);
        Assert.StartsWith("Permission denied: ACL bootstrap no longer allowed (reset index: ", second.Body, StringComparison.Ordinal);
        string file = Path.Combine(cluster.DataOf("s1"), "acl-bootstrap-reset");
        await File.WriteAllTextAsync(file, new string([.. second.Body.Where(char.IsAsciiDigit)]), TestContext.Current.CancellationToken);
        string root = (await BootstrapAsync(asked)).GetProperty("SecretID").GetString()!;
        Assert.False(File.Exists(file));

        await new Checklist(asked, "allow", root).AssertAsync(ChecklistRows.Allow);
    }

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task Agents_without_access_control_answer_as_the_checklist_says(string agent)
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);

        await new Checklist(cluster.Agents.Single(each => each.Name == agent), "allow").AssertAsync(ChecklistRows.Off);
    }

    [Theory]
    [InlineData("s1")]
    [InlineData("c1")]
    public async Task Row_10_a_token_ends_when_its_time_has_passed(string agent)
    {
        string accessor = Guid.NewGuid().ToString(), secret = Guid.NewGuid().ToString();
        string Token(string ttl) => $$"""{"AccessorID": "{{accessor}}", "SecretID": "{{secret}}", "ExpirationTTL": "{{ttl}}"}""";
        Task<Reply> AskAsync(string token, string path) => guarded.SendAsync(agent, token, "GET", path);

        Reply tooShort = await guarded.SendAsync(agent, GuardedCluster.Root, "PUT", "/v1/acl/token", Token("59s"));
        Assert.Equal((500, "ExpirationTime cannot be less than 1m0s in the future (was 59s)"), (tooShort.Status, tooShort.Body));
        await guarded.PutAsync(agent, "/v1/acl/token", Token("60s"));
        Assert.Equal(200, (await AskAsync(secret, "/v1/agent/members")).Status);
        Assert.Equal(200, (await AskAsync(secret, "/v1/catalog/nodes")).Status);
        Assert.Contains(accessor, (await AskAsync(GuardedCluster.Root, "/v1/acl/tokens")).Body, StringComparison.Ordinal);

        guarded.Time.Advance(TimeSpan.FromSeconds(61));

        foreach (string path in new[] { "/v1/agent/members", "/v1/catalog/nodes" })
        {
            Reply late = await AskAsync(secret, path);
            Assert.Equal((403, "ACL not found"), (late.Status, late.Body));
        }

        Assert.DoesNotContain(accessor, (await AskAsync(GuardedCluster.Root, "/v1/acl/tokens")).Body, StringComparison.Ordinal);
    }

    private static async Task<JsonElement> BootstrapAsync(HostedAgent agent)
    {
        Reply reply = await agent.SendAsync("PUT", "/v1/acl/bootstrap");
        Assert.True(reply.Status == 200, reply.Body);
        return JsonDocument.Parse(reply.Bytes).RootElement;
    }

    /// <summary>Runs rows against one agent.</summary>
    private sealed class Checklist(HostedAgent agent, string defaultPolicy, string root = GuardedCluster.Root)
    {
        private readonly Dictionary<string, string> _tokens = new() { ["root"] = root, ["-"] = "", ["unknown"] = "unknown" };
        private Dictionary<string, string> _values = [];

        /// <summary>Asks every line, and fails with all that were answered otherwise.</summary>
        public async Task AssertAsync(string rows)
        {
            string row = "";
            var wrong = new List<string>();
            foreach (string line in rows.Split('\n').Select(static line => line.Trim()).Where(static line => line.Length > 0))
            {
                if (line.StartsWith('#'))
                {
                    row = line;
                    _values = Values();
                }
                else if (line.Split(" := ") is [var name, var rules])
                {
                    _tokens[name] = await CreateTokenAsync(rules);
                }
                else if (await FaultAsync(Filled(line)) is { } fault)
                {
                    wrong.Add($"{row}\n  {line}\n  -> {fault}");
                }
            }

            Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        }

        private Dictionary<string, string> Values()
        {
            long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
            return new Dictionary<string, string>
            {
                ["{at}"] = agent.Name,
                ["{a}"] = Guid.NewGuid().ToString(),
                ["{b}"] = Guid.NewGuid().ToString(),
                ["{pem}"] = JsonSerializer.Serialize(TestTokens.PublicPem),
                ["{jwt}"] = TestTokens.Sign(string.Create(CultureInfo.InvariantCulture, $$"""{"iat":{{now}},"exp":{{now + 600}}}""")),
            };
        }

        private string Filled(string text) => _values.Aggregate(text, static (filled, value) => filled.Replace(value.Key, value.Value, StringComparison.Ordinal));

        /// <summary>Creates a token with one policy, or with several that are separated by "++".</summary>
        private async Task<string> CreateTokenAsync(string rules)
        {
            var policies = new List<object>();
            foreach (string each in Filled(rules).Split("++"))
            {
                string name = $"p-{Guid.NewGuid()}";
                await PutAsync("/v1/acl/policy", new { Name = name, Rules = each });
                policies.Add(new { Name = name });
            }

            string secret = Guid.NewGuid().ToString();
            await PutAsync("/v1/acl/token", new { SecretID = secret, Policies = policies });
            return secret;
        }

        private async Task PutAsync(string path, object body)
        {
            Reply reply = await agent.SendAsync("PUT", path, JsonSerializer.Serialize(body), $"X-Consul-Token: {root}");
            Assert.True(reply.Status == 200, $"{path}: {reply.Body}");
        }

        /// <summary>Asks what a line says, and returns null or the answer that differs.</summary>
        private async Task<string?> FaultAsync(string line)
        {
            string[] parts = line.Split('|');
            string[] request = parts[0].Split(' ', 3);
            string token = _tokens.GetValueOrDefault(request[0], request[0]);
            if (request[1] == "DNS")
            {
                await PutAsync("/v1/agent/token/dns", new { Token = token });
                DnsMessage answer = await DnsClient.AskAsync(new IPEndPoint(IPAddress.Parse(agent.Address), 8600), new DnsQuery(request[2]));
                return answer.Code == parts[1] ? null : $"{answer.Code} {string.Join(' ', answer.Answers)}";
            }

            Reply reply = await agent.SendAsync(request[1], request[2], request[1] == "GET" ? null : parts[1], token.Length > 0 ? $"X-Consul-Token: {token}" : "");
            bool isRight = reply.Status == int.Parse(parts[2], CultureInfo.InvariantCulture)
                && parts[3].Split(" & ").All(text => Fits(reply.Body, text))
                && reply.Header("X-Consul-Default-ACL-Policy") == defaultPolicy
                && (parts.Length < 5 || reply.Header(FilteredHeader) == (parts[4] == "filtered" ? "true" : null));
            return isRight ? null : $"{reply.Status} {reply.Body} {FilteredHeader}: {reply.Header(FilteredHeader)}";
        }

        private static bool Fits(string body, string text) =>
            text.StartsWith('=') ? body == text[1..]
            : text.StartsWith('!') ? !body.Contains(text[1..], StringComparison.Ordinal)
            : body.Contains(text, StringComparison.Ordinal);
    }
}
