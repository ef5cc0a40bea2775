using System.Net;
using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Tests.Dns;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli.Init;

/// <summary>
/// Datacenters of a server s1 and a client c1 each, from files that init has not made. One token is the agent token and the default token
/// of all, and they share a recovery token.
/// </summary>
internal sealed class HandMadeCluster(bool detectsFailures, bool copiesTokens) : IAsyncDisposable
{
    private readonly TemporaryDirectory _top = new();
    private readonly string _network = Loopback.FreshNetwork(), _key = NewCluster.NewGossipKey(), _recovery = NewCluster.NewSecret();
    private TimeProvider _time = TimeProvider.System;

    public string Management { get; } = NewCluster.NewSecret();

    public string Shared { get; } = NewCluster.NewSecret();

    /// <summary>The server and the client of dc1, and then those of dc2 and dc3.</summary>
    public List<HostedAgent> Agents { get; } = [];

    public HostedAgent Server => Agents[0];

    public HostedAgent Client => Agents[1];

    /// <summary>True if commands ask the server of dc2.</summary>
    public bool AsksSecondary { get; set; }

    public static async Task<HandMadeCluster> StartAsync(int datacenters = 1, bool detectsFailures = false, bool copiesTokens = true)
    {
        var cluster = new HandMadeCluster(detectsFailures, copiesTokens);
        await cluster.AddAsync("dc1", isServer: true);
        const string Rules = """node_prefix "" { policy = "write" } service_prefix "" { policy = "write" }""";
        string policy = JsonSerializer.Serialize(new { Name = "agents", Rules });
        await cluster.Server.UntilAsync(async () => (await cluster.SendAsync("PUT", "acl/policy", policy)).Status == 200, "a leader");
        await cluster.CreateTokenAsync(cluster.Shared);
        await cluster.AddAsync("dc1", isServer: false);
        for (int number = 2; number <= datacenters; number++)
        {
            await cluster.AddAsync($"dc{number}", isServer: true);
            await cluster.AddAsync($"dc{number}", isServer: false);
        }

        foreach (string datacenter in Enumerable.Range(1, datacenters).Select(static number => $"dc{number}"))
            await cluster.UntilAsync($"internal/members?dc={datacenter}", static members => members.Split("\"holds\"").Length == 3);
        await cluster.UntilAsync("operator/autopilot/configuration", static body => body.StartsWith('{'));
        await cluster.UntilAllResolveAsync();
        return cluster;
    }

    public string PathOf(params string[] parts) => Path.Join([_top.Path, .. parts]);

    public Task<Reply> SendAsync(string method, string path, string? body = null, string? token = null, HostedAgent? to = null) =>
        (to ?? Server).SendAsync(method, $"/v1/{path}", body, $"X-Consul-Token: {token ?? Management}");

    public Task UntilAsync(string path, Func<string, bool> holds) =>
        Server.UntilAsync(async () => holds((await SendAsync("GET", path)).Body), path);

    public async Task<bool> AcceptsAsync(string token) => (await SendAsync("GET", "acl/token/self", token: token)).Status == 200;

    public async Task CreateTokenAsync(string secret) => Assert.Equal(200,
        (await SendAsync("PUT", "acl/token", $$"""{"SecretID": "{{secret}}", "Policies": [{"Name": "agents"}]}""")).Status);

    /// <summary>Registers the service web, and waits until its agent reports the token.</summary>
    public async Task RegisterAsync(HostedAgent agent, string token)
    {
        Assert.Equal(200, (await SendAsync("PUT", "agent/service/register", """{"Name": "web"}""", token, agent)).Status);
        await UntilReportedAsync(agent, 'a', token);
    }

    public Task UntilReportedAsync(HostedAgent agent, char holder, string token) =>
        UntilAsync($"internal/members?dc=dc{(Agents.IndexOf(agent) / 2) + 1}",
            members => members.Contains($"{holder}{Api.Hosting.Gossip.UsedSecrets.MarkOf(token)}", StringComparison.Ordinal));

    public async Task UntilAllResolveAsync(string node = "c1")
    {
        foreach (HostedAgent agent in Agents)
        {
            var address = new IPEndPoint(IPAddress.Parse(agent.Address), 8600);
            var question = new DnsQuery($"{node}.node.consul");
            await agent.UntilAsync(async () => (await DnsClient.AskAsync(address, question)).Answers.Count > 0, "DNS");
        }
    }

    /// <summary>Later commands give up sooner. For a finding that lasts, they would wait over half a minute.</summary>
    public void ExpectLastingFinding() => _time = new QuickTime(5);

    public async Task<(int Code, string Printed)> RunAsync(params string[] words)
    {
        var console = new TestConsole { Directory = _top.Path, Time = _time };
        string[] flags = [$"-http-addr={(AsksSecondary ? Agents[2] : Server).Address}:8500", $"-token={Management}"];
        int code = await console.RunAsync([.. words[..2], .. flags, .. words[2..]]);
        return (code, console.Output + console.Error);
    }

    /// <summary>Runs a command with -out until it no longer waits, and gives the hosts their files meanwhile.</summary>
    public async Task<(int Code, string Printed)> DistributeAsync(params string[] words)
    {
        string all = "";
        while (true)
        {
            (int code, string printed) = await RunAsync([.. words, "-out=out"]);
            all += printed;
            if (code != ChangeReport.WaitingCode)
                return (code, all);
            foreach (HostedAgent agent in Agents.Where(agent => Directory.Exists(OutFolderOf(agent))))
            {
                foreach (string file in Directory.GetFiles(OutFolderOf(agent)))
                    ClusterFiles.Write(PathOf(agent.Address, Path.GetFileName(file)), File.ReadAllText(file));
            }
        }
    }

    /// <summary>Stops an agent without a leave.</summary>
    public async Task LoseAsync(HostedAgent agent)
    {
        Agents.Remove(agent);
        await agent.DisposeAsync();
    }

    /// <summary>Starts an agent again, with its files and its data.</summary>
    public async Task RestartAsync(HostedAgent agent)
    {
        await agent.DisposeAsync();
        Agents[Agents.IndexOf(agent)] = await HostedAgent.StartAsync(agent.Name, agent.Address, agent.IsServer, [], PathOf(agent.Address));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (HostedAgent agent in Agents)
            await agent.DisposeAsync();
        _top.Dispose();
    }

    /// <summary>A host has its datacenter in the name, unless that is the asked one.</summary>
    private string OutFolderOf(HostedAgent agent) => PathOf("out", "hosts", (AsksSecondary, agent.Name.Split('.')) switch
    {
        (true, [string node]) => $"{node}.dc1",
        (true, [string node, _]) => node,
        _ => agent.Name,
    });

    private async Task AddAsync(string datacenter, bool isServer)
    {
        (string address, string node) = ($"{_network}.{Agents.Count + 1}", isServer ? "s1" : "c1");
        bool isPrimary = datacenter == "dc1";
        ClusterFiles.Write(PathOf(address, "agent.json"), JsonSerializer.Serialize(new
        {
            datacenter,
            primary_datacenter = "dc1",
            node_name = node,
            server = isServer,
            bootstrap = isServer,
            bind_addr = address,
            client_addr = address,
            data_dir = PathOf($"{address}.data"),
            encrypt = _key,
            auto_reload_config = true,
            retry_join = isServer ? [] : new[] { Agents[^1].Address },
            retry_join_wan = isServer && !isPrimary ? new[] { Server.Address } : [],
            gossip_lan = new { suspicion_mult = detectsFailures ? 4 : 1000 },
            gossip_wan = new { suspicion_mult = 1000 },
            acl = new
            {
                enabled = true,
                default_policy = "deny",
                enable_token_replication = copiesTokens,
                tokens = new
                {
                    agent = Shared,
                    @default = Shared,
                    agent_recovery = _recovery,
                    initial_management = isServer && isPrimary ? Management : "",
                    replication = isServer && !isPrimary ? await ReplicationTokenAsync() : "",
                },
            },
        }));
        Agents.Add(await HostedAgent.StartAsync(isPrimary ? node : $"{node}.{datacenter}", address, isServer, [], PathOf(address)));
    }

    private async Task<string> ReplicationTokenAsync()
    {
        Reply made = await SendAsync("PUT", "acl/token", """{"Policies": [{"Name": "global-management"}]}""");
        return JsonDocument.Parse(made.Body).RootElement.GetProperty("SecretID").GetString()!;
    }
}
