using System.Net;
using System.Net.Sockets;
using System.Text;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Watches;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>Watches in the agent's configuration (cli 11).</summary>
public sealed class ConfiguredWatchTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly LogLines _log = new();

    public void Dispose()
    {
        _files.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task A_watch_command_runs_for_the_current_data_and_for_each_change()
    {
        string seen = Path.Combine(_files.Path, "seen");
        await using HostedAgent agent = await StartAsync($$"""watches = [{ type = "key", key = "w", args = ["sh", "-c", "cat >> {{seen}}; echo $CONSUL_INDEX >> {{seen}}"] }]""");

        await agent.UntilAsync(async () => File.Exists(seen) && (await File.ReadAllTextAsync(seen)).StartsWith("null\n", StringComparison.Ordinal), "the first run");
        await agent.SendAsync("PUT", "/v1/kv/w", "1");
        await agent.UntilAsync(async () => (await File.ReadAllTextAsync(seen)).Contains("\"Value\":\"MQ==\"", StringComparison.Ordinal), "the change");
    }

    [Theory]
    [InlineData("type = \"key\", key = \"w\"", "/v1/kv/w", "")]
    [InlineData("type = \"event\", name = \"w\"", "/v1/event/fire/w", "")]
    [InlineData("type = \"event\", name = \"w\"", "/v1/event/fire/w", "; true")]
    public async Task A_reload_tells_no_handler_what_it_was_told_before(string watched, string path, string changedHandler)
    {
        (string seen, string file) = (Path.Combine(_files.Path, "seen"), Path.Combine(_files.Path, "watches.hcl"));
        Task WriteAsync(string more) =>
            File.WriteAllTextAsync(file, $$"""watches = [{ {{watched}}, args = ["sh", "-c", "cat >> {{seen}}{{more}}"] }]""");
        int Times(string payload) => File.Exists(seen) ? File.ReadAllText(seen).Split(payload).Length - 1 : 0;
        await WriteAsync("");
        await using HostedAgent agent = await StartAsync("", file);
        await agent.SendAsync("PUT", path, "1");
        await agent.UntilAsync(() => Task.FromResult(Times("\"MQ==\"") > 0), "the first value");

        await WriteAsync(changedHandler);
        Assert.Null(await agent.Host.ReloadAsync(TestContext.Current.CancellationToken));

        await agent.SendAsync("PUT", path, "2");
        await agent.UntilAsync(() => Task.FromResult(Times("\"Mg==\"") > 0), "the second value");
        Assert.Equal(1, Times("\"MQ==\""));
    }

    [Fact]
    public async Task A_watch_goes_on_beside_a_program_that_its_handler_has_started()
    {
        // The program prints more than a pipe holds, once the handler has run again.
        await using HostedAgent agent = await StartWithHandlerAsync("""
            if [ -e first ]; then touch again; exit; fi
            touch first
            (while [ -e first ] && [ ! -e again ]; do sleep 0.05; done; head -c 200000 /dev/zero && touch printed) &
            """);
        await UntilFileAsync(agent, "first");

        await agent.SendAsync("PUT", "/v1/kv/w", "1");

        await UntilFileAsync(agent, "printed");
    }

    [Fact]
    public async Task A_handler_is_reported_as_stuck_from_a_minute_on_until_it_ends()
    {
        var log = new RecordedLog();
        var time = new ManualTime();
        using var stop = new CancellationTokenSource();
        Assert.Null(JsonConfigText.Parse("""{"type": "nodes", "args": ["sleep", "60"]}""", out ConfigValue given));
        Assert.Null(ConfiguredWatch.TryRead(given, out ConfiguredWatch watch));
        await using var handlers = new CommandHandlers(log, time);
        Task run = handlers.RunAsync(watch, new WatchResult(1, "[]"), stop.Token);
        Assert.Empty(handlers.Stuck());

        time.Advance(TimeSpan.FromMinutes(1));

        await Agent.AgentHarness.UntilAsync(() => handlers.Stuck() is [{ Type: "nodes" }], "it is not listed");
        Assert.True(log.Contains("watch handler has run for a minute"));
        await stop.CancelAsync();
        await Assert.ThrowsAsync<OperationCanceledException>(() => run);
        Assert.Empty(handlers.Stuck());
    }

    [Fact]
    public async Task The_log_names_the_cause_of_a_failed_HTTP_handler()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using HostedAgent agent = await StartAsync($$"""
            watches { type = "nodes", handler_type = "http", http_handler_config { path = "http://{{server.LocalEndpoint}}/" } }
            """);

        await TakeRequestAsync(server, answer: "HTTP/1.1 200");

        await agent.UntilAsync(
            () => Task.FromResult(_log.All.Any(static line => line.Contains("ended prematurely", StringComparison.Ordinal))), "the cause");
    }

    [Fact]
    public async Task An_HTTP_handler_receives_the_result_as_its_body()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using HostedAgent agent = await StartAsync($$"""
            watches {
              type = "service", service = "consul", handler_type = "http"
              http_handler_config { path = "http://{{server.LocalEndpoint}}/hook", header { X-Mine = ["a", "b"] } }
            }
            """);

        // The watch may look before the server has registered itself: then the first result is empty.
        string text;
        do
            text = await TakeRequestAsync(server);
        while (text.EndsWith("\r\n\r\n[]\n", StringComparison.Ordinal));

        Assert.StartsWith("POST /hook HTTP/1.1\r\n", text, StringComparison.Ordinal);
        Assert.Contains("Content-Type: application/json\r\n", text, StringComparison.Ordinal);
        Assert.Contains("X-Mine: a", text, StringComparison.Ordinal);
        Assert.Matches("X-Consul-Index: [0-9]+\r\n", text);
        Assert.Contains("\"Service\":\"consul\"", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"type": "key", "key": "a", "args": "x", "handler_type": "y"}""", "Handler type 'y' not recognized")]
    [InlineData("""{"type": "connect_roots", "args": "x"}""", "Watch type connect_roots is not allowed in agent config")]
    [InlineData("""{"type": "key", "args": "x"}""", "Failed to parse watch (map[args:x type:key]): Must specify a single key to watch")]
    [InlineData("""{"type": "key", "key": 1, "args": "x"}""", "Failed to parse watch (map[args:x key:1 type:key]): Expecting key to be a string")]
    [InlineData("""{"type": "key", "key": "a", "stale": 1, "args": "x"}""", "Failed to parse watch (map[args:x key:a stale:1 type:key]): Expecting stale to be a boolean")]
    [InlineData("""{"type": "nodes", "key": "a", "args": "x"}""", "Failed to parse watch (map[args:x key:a type:nodes]): Invalid parameters: [key]")]
    [InlineData("""{"type": "nodes", "handler_type": "http"}""", "Failed to parse watch (map[handler_type:http type:nodes]): Handler type 'http' requires 'http_handler_config' to be set")]
    [InlineData("""{"type": "nodes", "handler_type": "http", "http_handler_config": {}}""", "Failed to parse watch (map[handler_type:http http_handler_config:map[] type:nodes]): Failed to parse 'http_handler_config': Requires 'path' to be set")]
    [InlineData("""{"type": "nodes", "handler": "a", "args": "b"}""", "Only one watch handler allowed")]
    [InlineData("""{"type": "nodes", "args": "b", "handler_type": "http", "http_handler_config": {"path": "http://x"}}""", "Only one watch handler allowed")]
    [InlineData("""{"type": "nodes"}""", "Must define a watch handler")]
    [InlineData("""{"type": "nodes", "handler": ["a"]}""", "Watch handler must be a string")]
    [InlineData("""{"type": "nodes", "args": [1]}""", "Watch args must be a list of strings")]
    public void An_invalid_watch_in_the_configuration_is_reported(string watch, string error)
    {
        Assert.Null(JsonConfigText.Parse(watch, out ConfigValue given));
        Assert.Equal(error, ConfiguredWatch.TryRead(given, out _));
    }

    private static async Task<string> TakeRequestAsync(
        TcpListener server, string answer = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
    {
        using TcpClient client = await server.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        var request = new StringBuilder();
        byte[] buffer = new byte[4096];
        while (!request.ToString().EndsWith("]\n", StringComparison.Ordinal))
        {
            int count = await client.GetStream().ReadAsync(buffer, TestContext.Current.CancellationToken);
            Assert.NotEqual(0, count);
            request.Append(Encoding.UTF8.GetString(buffer, 0, count));
        }

        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(answer), TestContext.Current.CancellationToken);
        return request.ToString();
    }

    private Task UntilFileAsync(HostedAgent agent, string name) =>
        agent.UntilAsync(() => Task.FromResult(File.Exists(Path.Combine(_files.Path, name))), name);

    private async Task<HostedAgent> StartWithHandlerAsync(string script)
    {
        string file = Path.Combine(_files.Path, "handler.sh");
        await File.WriteAllTextAsync(file, $"cd {_files.Path}\n{script}\n");
        return await StartAsync($$"""watches = [{ type = "key", key = "w", args = ["sh", "{{file}}"] }]""");
    }

    private async Task<HostedAgent> StartAsync(string watches, params string[] files)
    {
        string address = Loopback.FreshAddress();
        HostedAgent agent = await HostedAgent.StartAsync(TimeProvider.System, _log, "alone", address, isServer: true,
            [$"node_name = \"alone\" bind_addr = \"{address}\" client_addr = \"{address}\" server = true bootstrap = true "
                + $"data_dir = \"{_files.Path}\"", watches],
                files);
        await agent.UntilAsync(async () => (await agent.SendAsync("PUT", "/v1/kv/ready", "x")).Status == 200, "leader");
        return agent;
    }
}
