namespace Praetor.Tests.Cli;

/// <summary>What exec prints (cli 9).</summary>
public class ExecCommandTests
{
    [Fact]
    public async Task The_output_of_a_node_comes_before_its_end()
    {
        await using var agent = new FakeAgent()
            .Answer("GET /v1/agent/self", "{}")
            .Answer("PUT /v1/session/create", """{"ID": "s"}""")
            .Answer("PUT /v1/kv/_rexec/s/job", "true")
            .Answer("PUT /v1/event/fire/_rexec", """{"ID": "e"}""")
            .Answer("GET /v1/kv/_rexec/s/", """["_rexec/s/n1/ack", "_rexec/s/n1/exit", "_rexec/s/n1/out/00000"]""")
            .Answer("GET /v1/kv/_rexec/s/n1/exit", "0")
            .Answer("GET /v1/kv/_rexec/s/n1/out/00000", "up 3 days");
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)) { AwaitedResults = 1 };

        Assert.Equal(0, await console.RunAsync("exec", "-wait=1ms", "-wait-repl=0", "uptime"));

        Assert.Equal("    n1: up 3 days\n==> n1: finished with exit code 0\n1 / 1 node(s) completed / acknowledged\n", console.Output);
    }
}
