using Microsoft.Extensions.Logging;
using Praetor.Runtime.Agent.Checks;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>What the log says about checks: the lines that operators alert on.</summary>
public sealed class CheckLogTests
{
    private readonly LogLines _log = new();

    /// <summary>The probes are real, and the clock runs much faster than they do. It must not reach their time-out.</summary>
    private static CheckSpec Every(CheckSpec spec) =>
        spec with { CheckId = "db", Name = "db", Interval = TimeSpan.FromSeconds(1), Timeout = TimeSpan.FromDays(2) };

    public static TheoryData<string, CheckSpec> Failing => new()
    {
        { "HTTP", new CheckSpec { Http = "http://127.0.0.1:1/" } },
        { "TCP", new CheckSpec { Tcp = "127.0.0.1:1" } },
        { "UDP", new CheckSpec { Udp = "127.0.0.1:1" } },
        { "gRPC", new CheckSpec { Grpc = "127.0.0.1:1" } },
        { "script", new CheckSpec { Args = ["/bin/sh", "-c", "exit 2"] } },
    };

    [Theory]
    [MemberData(nameof(Failing))]
    public async Task A_check_that_fails_is_logged_once_with_its_reason(string kind, CheckSpec spec)
    {
        await using AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(Every(spec));
        for (int runs = 0; runs < 3; runs++)
        {
            int before = Updates("db");
            await agent.UntilAsync(() =>
            {
                agent.Time.Advance(TimeSpan.FromSeconds(1));
                return Updates("db") > before;
            });
        }

        agent.Time.Advance(TimeSpan.FromMinutes(1));
        string line = Assert.Single(_log.All, static line => line.Contains("[WARN]", StringComparison.Ordinal));
        Assert.StartsWith("[WARN]  agent: Check is now critical: check=db node=n1 output=", line, StringComparison.Ordinal);
        Assert.Equal(kind == "script", line.EndsWith("output=", StringComparison.Ordinal));

        int Updates(string check) => _log.All.Count(line => line.Contains($"check={check}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_change_to_a_worse_status_is_logged_with_the_service_and_the_first_line_of_the_output()
    {
        await using AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl()));
        foreach (string result in new[] { "passing/", "warning/slow", "warning/slower", "critical/\ndown\nsince noon", "critical/down", "passing/", "critical/" })
            await agent.TtlAsync("service:web", result.Split('/')[0], result.Split('/')[1]);

        Assert.Equal(
        [
            "[WARN]  agent: Check is now warning: check=service:web service=web output=slow",
            "[WARN]  agent: Check is now critical: check=service:web service=web output=down",
            "[WARN]  agent: Check is now critical: check=service:web service=web output=",
        ], _log.All.Where(static line => line.Contains("Check is now", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("passing", 0)]
    [InlineData("critical", 1)]
    public async Task A_new_service_has_a_minute_to_pass_before_its_check_is_a_warning(string second, int warnings)
    {
        await using AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(600)));
        await agent.TtlAsync("service:web", "critical", "refused");
        agent.Time.Advance(TimeSpan.FromSeconds(59));
        await agent.TtlAsync("service:web", second);
        Assert.Contains("[INFO]  agent: New check has not passed yet: check=service:web output=refused", _log.All);
        Assert.Equal(0, Warnings());

        agent.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(warnings, Warnings());

        int Warnings() => _log.All.Count(static line => line.StartsWith("[WARN]  agent: Check is now critical", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_service_that_is_registered_again_is_not_logged_again()
    {
        await using AgentHarness agent = await StartAsync();
        for (int i = 0; i < 3; i++)
        {
            await agent.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(600)));
            await agent.TtlAsync("service:web", "critical");
        }

        agent.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Single(_log.All, static line => line.Contains("Check is now", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_alias_is_logged_when_its_status_changes_and_not_before_the_service_has_run()
    {
        await using AgentHarness agent = await StartAsync();
        await agent.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl()));
        await agent.RegisterAsync(AgentHarness.Service("front", new CheckSpec { AliasService = "web" }));
        await agent.UntilAsync(() => agent.Check("service:front").Record.Output.Length > 0);
        Assert.DoesNotContain(_log.All, static line => line.Contains("Check is now", StringComparison.Ordinal));

        await agent.TtlAsync("service:web", "passing");
        await agent.UntilAsync(() => agent.Check("service:front").Record.Status == "passing");
        await agent.TtlAsync("service:web", "critical", "down");
        await agent.UntilAsync(() => _log.All.Contains("[WARN]  agent: Check is now critical: check=service:front service=front output=\"Aliased check \\\"Service 'web' check\\\" failing: down\""));
    }

    private Task<AgentHarness> StartAsync() =>
        AgentHarness.StartAsync(checks: new CheckRunnerOptions { ScriptsFromRemote = true }, log: _log.CreateLogger("agent"));
}
