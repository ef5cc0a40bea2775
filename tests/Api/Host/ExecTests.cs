using Praetor.Tests.Cli;
using Praetor.Tests.Host.Acl;
using Praetor.Tests.Host.Datacenters;

namespace Praetor.Tests.Host;

/// <summary>exec and what agents make of it (cli 9).</summary>
public sealed class ExecTests
{
    private const string Keys = """key_prefix "_rexec/" { policy = "write" } """;
    private const string Events = """event "_rexec" { policy = "write" } """;
    private const string Allowed = """{"disable_remote_exec": false}""";

    [Fact]
    public async Task A_command_runs_on_every_node_and_its_output_is_returned()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, Allowed);
        HostedAgent agent = cluster.Agents[1];
        await agent.UntilAsync(async () => await agent.CountAsync("alive") == 2, "both members");

        (int code, string output, string error) = await ExecAsync(agent, results: 2, "-verbose", "echo one; echo two >&2");

        Assert.True(code == 0, error + output);
        foreach (string node in new[] { "s1", "c1" })
        {
            Assert.Contains($"==> {node}: acknowledged\n", output, StringComparison.Ordinal);
            Assert.Contains($"    {node}: one\n    {node}: two\n    {node}:\n", output, StringComparison.Ordinal);
            Assert.Contains($"==> {node}: finished with exit code 0\n", output, StringComparison.Ordinal);
        }

        Assert.Contains("\n2 / 2 node(s) completed / acknowledged\nCompleted in ", output, StringComparison.Ordinal);
        Assert.Equal(404, (await agent.GetAsync("/v1/kv/_rexec?recurse")).Status);
        Assert.Equal("[]", (await agent.GetAsync("/v1/session/list")).Body);
        Assert.Equal("[]", (await agent.GetAsync("/v1/event/list")).Body);
    }

    [Fact]
    public async Task A_failure_on_one_node_is_reported_and_only_matching_nodes_run_the_command()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1, Allowed);
        HostedAgent agent = cluster.Agents[0];
        await agent.UntilAsync(async () => await agent.CountAsync("alive") == 2, "both members");

        Assert.Equal((2, "==> c1: finished with exit code 3\n1 / 1 node(s) completed / acknowledged\n", ""),
            await ExecAsync(agent, results: 1, "-node=^c", "exit 3"));
        Assert.Equal((2, "    c1: exec: \"nothing-of-that-name\": executable file not found in $PATH\n==> c1: finished with exit code 255\n1 / 1 node(s) completed / acknowledged\n", ""),
            await ExecAsync(agent, results: 1, "-node=^c", "-shell=false", "nothing-of-that-name"));
    }

    [Fact]
    public async Task A_script_is_read_from_standard_input()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 0, Allowed);
        var console = new TestConsole(("CONSUL_HTTP_ADDR", $"{cluster.Agents[0].Address}:8500"))
        {
            Input = "#!/bin/sh\nfor i in 1 2 3; do echo $i; done\n",
            AwaitedResults = 1,
        };

        Assert.Equal(0, await console.RunAsync("exec", "-"));
        Assert.Equal("    s1: 1\n    s1: 2\n    s1: 3\n    s1:\n==> s1: finished with exit code 0\n1 / 1 node(s) completed / acknowledged\n", console.Output);
    }

    /// <summary>What the operator may do, what the agent may do, and whether the command runs.</summary>
    [Theory]
    [InlineData(Keys + Events, "root", true)]
    [InlineData(Keys, "root", false)]
    [InlineData(Events, "root", false)]
    [InlineData(Keys + Events, "", false)]
    public async Task Only_operators_with_rights_to_keys_and_events_make_an_agent_run_something(string rules, string agentToken, bool runs)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync($$$$"""{"disable_remote_exec": false, "acl": {"tokens": {"agent": "{{{{agentToken}}}}"}}}""");
        string token = await agent.TokenAsync(rules + """session_prefix "" { policy = "write" } agent_prefix "" { policy = "read" }""");
        string file = Path.Combine(Path.GetTempPath(), $"ran-{Guid.NewGuid():N}");
        var console = new TestConsole(("CONSUL_HTTP_ADDR", $"{agent.Server.Address}:8500"), ("CONSUL_HTTP_TOKEN", token))
        {
            AwaitedResults = runs ? 1 : 0,
        };

        await console.RunAsync("exec", "-wait=1s", $"touch {file}");

        Assert.True(File.Exists(file) == runs, console.Output + console.Error);
        File.Delete(file);
    }

    [Fact]
    public async Task A_server_runs_a_command_in_another_datacenter()
    {
        await using AgentCluster near = await AgentCluster.StartAsync(servers: 1, settings: TwoDatacenters.Settings("dc1"));
        await using AgentCluster far = AgentCluster.Empty();
        HostedAgent server = near.Agents[0];
        await far.AddAsync(isServer: true, expect: 1, name: "far",
            settings: TwoDatacenters.Settings("dc2", server.Address, """{"disable_remote_exec": false}"""));
        await server.UntilBodyAsync("/v1/health/service/consul?passing&dc=dc2", "serfHealth");

        Assert.Equal((0, "==> far: finished with exit code 0\n1 / 1 node(s) completed / acknowledged\n", ""),
            await ExecAsync(server, 1, "-datacenter=dc2", "-wait=1s", "true"));
    }

    [Fact]
    public async Task Agents_execute_commands_only_if_configured()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1);

        (int code, string output, string error) = await cluster.Agents[0].RunAsync("exec", "-wait=300ms", "echo x");

        Assert.Equal((0, "0 / 0 node(s) completed / acknowledged\n"), (code, output));
        Assert.StartsWith("No node ran the command.", error, StringComparison.Ordinal);
        Assert.Contains("disable_remote_exec = false", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Cannot configure -shell=false when reading from stdin\n", "-shell=false", "-")]
    [InlineData("Cannot provide tag filter without service filter.\n", "-tag=x", "echo")]
    public async Task Invalid_arguments_of_the_exec_command_are_reported(string error, params string[] words)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", "127.0.0.1:1"));
        Assert.Equal(1, await console.RunAsync(["exec", .. words]));
        Assert.Equal(error, console.Error);
    }

    private static async Task<(int Code, string Output, string Error)> ExecAsync(HostedAgent agent, int results, params string[] words)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", $"{agent.Address}:8500")) { AwaitedResults = results };
        return (await console.RunAsync(["exec", .. words]), console.Output, console.Error);
    }
}
