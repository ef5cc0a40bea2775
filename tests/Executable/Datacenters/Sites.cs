using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Load.Relaying;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Executable.Datacenters;

/// <summary>
/// Datacenters of processes, 25 ms apart, with TLS, a gossip key and access control. dc1 is the primary, dc2 has three servers and copies tokens, dc3 asks for them. Each has a server
/// called s1. The WAN pool judges ten times as quickly as by default.
/// </summary>
public sealed class Sites : IAsyncDisposable
{
    internal const string Management = "5b1bb3fa-5b1a-4d5c-9d5a-3f6f3f1f9f01";

    /// <summary>For an agent that cannot resolve tokens.</summary>
    internal const string Recovery = "recovery";

    private readonly TemporaryDirectory _data = new();
    private readonly Dictionary<string, AgentProcess> _servers = [];
    private readonly Dictionary<string, (string Bound, string Advertised)> _addresses = [];

    internal Relay Relay { get; } = new(TimeSpan.FromMilliseconds(25));

    internal Certificates Authority { get; } = new();

    /// <summary>Names of the servers of dc2 in the WAN pool.</summary>
    internal static string[] OfCopying { get; } = ["s1.dc2", "s2.dc2", "s3.dc2"];

    internal AgentProcess Primary => this["s1.dc1"];

    /// <summary>A running server of dc2.</summary>
    internal AgentProcess Copying => this[OfCopying.First(_servers.ContainsKey)];

    internal AgentProcess Asking => this["s1.dc3"];

    internal AgentProcess this[string name] => _servers[name];

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess server in _servers.Values)
            server.Dispose();
        await Relay.DisposeAsync();
        Authority.Dispose();
        _data.Dispose();
    }

    /// <summary>Heals the network, starts the servers that do not run, and waits until all datacenters answer each other.</summary>
    internal async Task MendAsync()
    {
        Relay.Heal();
        string[] names = ["s1.dc1", .. OfCopying, "s1.dc3"];
        foreach (string name in names.Where(name => !_servers.ContainsKey(name)))
        {
            string copies = OfCopying.Contains(name) ? $"bootstrap_expect = 3 retry_join = [\"{AddressesOf("s1.dc2").Bound}\"] acl {{ enable_token_replication = true }}" : "";
            _servers[name] = Launch(name, name, $"retry_join_wan = [\"{WanAddressOf(name == "s1.dc1" ? "s1.dc3" : "s1.dc1")}\"] {copies}");
        }

        await Task.WhenAll(names.SelectMany(name => Enumerable.Range(1, 3).Select(number => this[name].UntilAsync($"PUT kv/whole?dc=dc{number}", "^200"))));
    }

    /// <summary>Starts a server that is not joined to the others, with other settings in HCL. The caller disposes of it.</summary>
    internal async Task<AgentProcess> StrangerAsync(string name, string settings = "")
    {
        AgentProcess stranger = Launch($"{Guid.NewGuid():N}.stranger", name, settings);
        await stranger.UntilAsync("GET agent/members?wan=1", "\"cluster\"", token: Recovery);
        return stranger;
    }

    internal string WanAddressOf(string name) => AddressesOf(name).Advertised;

    internal void Kill(string name)
    {
        _servers[name].Dispose();
        _servers.Remove(name);
    }

    /// <summary>Starts the server of dc3 again with a certificate that a reload would refuse.</summary>
    internal void RestartAsking(string certifiedName, bool isExpired)
    {
        Kill("s1.dc3");
        _servers["s1.dc3"] = Launch("s1.dc3", "s1.dc3", $"retry_join_wan = [\"{WanAddressOf("s1.dc1")}\"]", certifiedName, isExpired);
    }

    /// <summary>The next start of a server is at other addresses.</summary>
    internal void Move(string name) => _addresses.Remove(name);

    /// <summary>The next start of a server is without its data.</summary>
    internal void Erase(string name) => Directory.Delete(Path.Combine(_data.Path, name), recursive: true);

    /// <summary>Writes a config entry in the primary.</summary>
    internal Task WriteEntryAsync(string name) => Primary.UntilAsync("PUT config", "^200", $$"""{"Kind": "service-defaults", "Name": "{{name}}"}""");

    /// <summary>Creates a global token with a policy, and waits for its copy.</summary>
    internal async Task<(string Accessor, string Secret)> TokenAsync(string rules)
    {
        (string accessor, string secret) = (Guid.NewGuid().ToString(), Guid.NewGuid().ToString());
        await Primary.UntilAsync("PUT acl/policy", "^200", JsonSerializer.Serialize(new { Name = accessor, Rules = rules }));
        await Primary.UntilAsync("PUT acl/token", "^200", $$"""{"AccessorID": "{{accessor}}", "SecretID": "{{secret}}", "Policies": [{"Name": "{{accessor}}"}]}""");
        await Copying.UntilAsync($"GET acl/token/{accessor}", $"\"Name\":\"{accessor}");
        return (accessor, secret);
    }

    private (string Bound, string Advertised) AddressesOf(string place)
    {
        if (_addresses.TryAdd(place, (Loopback.FreshAddress(), Loopback.FreshAddress())))
            Relay.Add(place.Split('.')[1], _addresses[place].Bound, _addresses[place].Advertised, 8300, 8302);
        return _addresses[place];
    }

    private AgentProcess Launch(string place, string name, string settings, string? certifiedName = null, bool isExpired = false)
    {
        (string bound, string advertised) = AddressesOf(place);
        (string node, string datacenter) = (name.Split('.')[0], name.Split('.')[1]);
        (string certificate, string key) = Authority.Issue(certifiedName ?? $"server.{datacenter}.consul", place, isExpired: isExpired);
        string common = $$"""
            primary_datacenter = "dc1" bootstrap_expect = 1 retry_interval = "200ms" retry_interval_wan = "200ms" encrypt = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
            gossip_wan { probe_interval = "500ms" probe_timeout = "300ms" gossip_interval = "50ms" suspicion_mult = 3 }
            performance { rpc_hold_timeout = "1s" leave_drain_time = "1ms" }
            tls { internal_rpc { ca_file = "{{Authority.CaFile}}" cert_file = "{{certificate}}" key_file = "{{key}}" verify_incoming = true verify_outgoing = true verify_server_hostname = true } }
            acl { enabled = true default_policy = "deny" token_ttl = "500ms"
              tokens { agent_recovery = "{{Recovery}}" agent = "{{Management}}" {{(name == "s1.dc1" ? "initial_management" : "replication")}} = "{{Management}}" } }
            """;
        return AgentProcess.LaunchAgent(bound, ["-server", $"-datacenter={datacenter}", $"-node={node}", $"-data-dir={Path.Combine(_data.Path, place)}", $"-bind={bound}", $"-client={bound}",
            $"-advertise-wan={advertised}", $"-hcl={common}", $"-hcl=server = true {settings}"]);
    }
}

/// <summary>Requests written as "GET kv/a", whose answers are "200 body".</summary>
internal static class SiteRequests
{
    public static async Task<string> AskAsync(this AgentProcess agent, string request, string? body = null, string token = Sites.Management)
    {
        using var message = new HttpRequestMessage(new HttpMethod(request.Split(' ')[0]), $"/v1/{request.Split(' ')[1]}") { Headers = { { "X-Consul-Token", token } } };
        // Latin-1 keeps the bytes of archives.
        message.Content = body is null ? null : new ByteArrayContent(System.Text.Encoding.Latin1.GetBytes(body));
        using HttpResponseMessage answer = await agent.Http.SendAsync(message);
        return $"{(int)answer.StatusCode} {System.Text.Encoding.Latin1.GetString(await answer.Content.ReadAsByteArrayAsync())}";
    }

    /// <summary>Repeats a request until its answer matches a pattern. Returns the last group of the pattern.</summary>
    public static async Task<string> UntilAsync(this AgentProcess agent, string request, string pattern, string? body = null, string token = Sites.Management)
    {
        (string answer, Match match) = ("", Match.Empty);
        try
        {
            await agent.WaitAsync(async () => (match = Regex.Match(answer = await agent.AskAsync(request, body, token), pattern, RegexOptions.Singleline)).Success, $"{pattern} for {request}");
        }
        finally
        {
            if (!match.Success)
                TestContext.Current.TestOutputHelper?.WriteLine($"last answer: {answer}");
        }

        return match.Groups[^1].Value;
    }

    public static Task UntilEntryAsync(this AgentProcess agent, string name, int status = 200) => agent.UntilAsync($"GET config/service-defaults/{name}", $"^{status}");

    /// <summary>Waits for the status of a member of the WAN pool: 1 is alive, 3 left, 4 failed.</summary>
    public static Task UntilMemberAsync(this AgentProcess agent, string name, int status) => agent.UntilAsync("GET agent/members?wan=1", $"\"Name\":\"{name}\"[^}}]*}},\"Status\":{status}", token: Sites.Recovery);
}
