using System.Net;
using System.Net.Sockets;
using Praetor.Tests.Agent.Checks;
using Praetor.Tests.Dns;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable;

/// <summary>The loops whose number follows the cores, in a server and a client agent that take their host for another.</summary>
public sealed class CoreCountTests : IDisposable
{
    /// <summary>More than the most cores, so that each loop starts and some have several connections.</summary>
    private const int Connections = 70;

    private const int UpstreamPort = 9191;

    private const string Settings = """
        connect { proxy = "built-in", drain_time = "0s" }
        gossip_lan { probe_interval = "5s", probe_timeout = "3s", suspicion_mult = 6 }
        performance { leave_drain_time = "1ms" }
        leave_on_terminate = false
        """;

    private readonly TemporaryDirectory _files = new();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(5));

    public void Dispose()
    {
        _limit.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(64)]
    public async Task Watches_DNS_and_sidecars_work_with_any_number_of_cores(int cores)
    {
        await using var app = new CannedServer(CannedServer.Answer("200 OK", "app"));
        using AgentProcess server = Launch(cores, "s1", "-server", "-bootstrap");
        using AgentProcess client = Launch(cores, "c1", $"-retry-join={server.Address}", "-retry-interval=1s");
        await RegisterAsync(server, "db", app.Port, upstream: "");
        await RegisterAsync(client, "web", app.Port,
            $$"""{"DestinationName": "db", "LocalBindAddress": "{{client.Address}}", "LocalBindPort": {{UpstreamPort}} }""");
        await client.WaitAsync(async () => await client.Http.GetStringAsync($"http://{client.Address}:{UpstreamPort}") == "app", "a call");

        await CallThroughSidecarsAsync(client, cores);
        foreach (AgentProcess agent in new[] { client, server })
        {
            await WakeWatchersAsync(agent, cores);
            await Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => ResolveAsync(agent, server.Address)));
            await agent.TerminateAsync();
        }
    }

    private static Task RegisterAsync(AgentProcess agent, string name, int port, string upstream)
    {
        string service = $$"""
            {"Name": "{{name}}", "Port": {{port}}, "Connect": {"SidecarService": {"Address": "{{agent.Address}}",
             "Check": {"TTL": "1h", "Status": "passing"}, "Proxy": {"Upstreams": [{{upstream}}]} } } }
            """;
        return agent.WaitAsync(() => agent.PutAsync("/v1/agent/service/register", service), "a registration");
    }

    private static Task UntilThreadsAsync(AgentProcess agent, string name, int count) => agent.WaitAsync(
        () => Task.FromResult(Directory.GetDirectories($"/proc/{agent.Id}/task").Count(thread => NameOf(thread) == name) == count),
        $"{count} threads named {name}");

    private static string NameOf(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm").TrimEnd();
        }
        catch (IOException)
        {
            // The thread has ended.
            return "";
        }
    }

    private AgentProcess Launch(int cores, string node, params string[] flags)
    {
        string address = Loopback.FreshAddress();
        return AgentProcess.LaunchAgent(address,
            [$"-node={node}", $"-data-dir={_files.Path}/{node}", $"-bind={address}", $"-client={address}", $"-hcl={Settings}", .. flags],
            ("DOTNET_PROCESSOR_COUNT", $"{cores}"));
    }

    /// <summary>At the client agent the watchers share a view, which a shard of the server feeds.</summary>
    private async Task WakeWatchersAsync(AgentProcess agent, int cores)
    {
        string key = $"/v1/kv/{agent.Address}";
        Assert.True(await agent.PutAsync(key, "old"));
        using HttpResponseMessage first = await agent.Http.GetAsync(key, _limit.Token);
        string watch = $"{key}?raw&index={first.Headers.GetValues("X-Consul-Index").Single()}";
        Task<string[]> woken = Task.WhenAll(Enumerable.Range(0, Connections).Select(_ => agent.Http.GetStringAsync(watch, _limit.Token)));
        await UntilThreadsAsync(agent, "event loop", cores);

        Assert.True(await agent.PutAsync(key, "new"));

        Assert.All(await woken, static value => Assert.Equal("new", value));
    }

    /// <summary>Connections open one by one, so that no handshake waits for the others, and stay open.</summary>
    private async Task CallThroughSidecarsAsync(AgentProcess agent, int cores)
    {
        List<TcpClient> callers = [];
        try
        {
            while (callers.Count < Connections)
            {
                var caller = new TcpClient();
                callers.Add(caller);
                await caller.ConnectAsync(agent.Address, UpstreamPort, _limit.Token);
                await caller.GetStream().WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray(), _limit.Token);
                using var answer = new StreamReader(caller.GetStream(), leaveOpen: true);
                Assert.Equal("HTTP/1.1 200 OK", await answer.ReadLineAsync(_limit.Token));
            }

            await UntilThreadsAsync(agent, "proxy loop", cores);
        }
        finally
        {
            callers.ForEach(static caller => caller.Dispose());
        }
    }

    private async Task ResolveAsync(AgentProcess agent, string expected)
    {
        using var resolver = new UdpClient();
        resolver.Connect(IPAddress.Parse(agent.Address), 8600);
        await resolver.SendAsync(new DnsQuery("s1.node.consul").ToBytes(), _limit.Token);
        Assert.Equal([expected], DnsMessage.Parse((await resolver.ReceiveAsync(_limit.Token)).Buffer).AnswerData);
    }
}
