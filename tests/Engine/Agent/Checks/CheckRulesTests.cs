using Praetor.Runtime.Agent.Checks;

namespace Praetor.Tests.Agent.Checks;

public class CheckRulesTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private const string NeedsInterval = "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks";

    public static TheoryData<string?, CheckSpec> Definitions => new()
    {
        { "Interval and TTL cannot both be specified", new() { Interval = s_second, Ttl = s_second } },
        { "Interval and TTL cannot both be specified", new() { Http = "http://x", Interval = s_second, Ttl = s_second } },
        { "the URL or address of a check must have at most 65536 characters", new() { Http = new('x', 65_537), Interval = s_second } },
        { null, new() { Tcp = new('x', 65_536), Interval = s_second } },
        { NeedsInterval, new() { Args = ["true"] } },
        { NeedsInterval, new() { Http = "http://x" } },
        { NeedsInterval, new() { Tcp = "x:1" } },
        { NeedsInterval, new() { Udp = "x:1" } },
        { NeedsInterval, new() { Grpc = "x:1" } },
        { NeedsInterval, new() { H2Ping = "x:1" } },
        { NeedsInterval, new() { OsService = "x" } },
        { NeedsInterval, new() { DockerContainerId = "c", Args = ["true"] } },
        { NeedsInterval, new() { Http = "http://x", Interval = -s_second } },
        { NeedsInterval, new() { Http = "http://x", Ttl = s_second } },
        { "Interval cannot be set for Alias checks", new() { Http = "http://x", Interval = s_second, AliasService = "s" } },
        { "Interval cannot be set for Alias checks", new() { Tcp = "x:1", Interval = s_second, AliasNode = "n" } },
        { "TTL must be not be set for Alias checks", new() { AliasService = "s", Ttl = s_second } },
        { "TTL must be > 0 for TTL checks", new() },
        { "TTL must be > 0 for TTL checks", new() { Interval = s_second } },
        { "TTL must be > 0 for TTL checks", new() { DockerContainerId = "c", Interval = s_second } },
        { "MaxOutputMaxSize must be positive", new() { Ttl = s_second, OutputMaxSize = -1 } },
        { "FailuresBeforeWarning can't be higher than FailuresBeforeCritical", new() { Ttl = s_second, FailuresBeforeWarning = 2, FailuresBeforeCritical = 1 } },
        { null, new() { Ttl = s_second } },
        { null, new() { AliasNode = "n" } },
        { null, new() { AliasService = "s", Interval = s_second } },
        { null, new() { Http = "http://x", Interval = s_second, FailuresBeforeWarning = 2, FailuresBeforeCritical = 2 } },
        { null, new() { Grpc = "x:1", Http = "http://x", Interval = TimeSpan.FromTicks(1) } },
    };

    [Theory]
    [MemberData(nameof(Definitions))]
    public void A_definition_is_refused_with_the_first_rule_it_breaks(string? expected, CheckSpec spec) =>
        Assert.Equal(expected, CheckRules.Validate(spec));

    public static TheoryData<string, CheckKind, CheckSpec> Types => new()
    {
        { "ttl", CheckKind.Ttl, new() { Ttl = s_second } },
        { "http", CheckKind.Http, new() { Http = "http://x", Interval = s_second } },
        { "tcp", CheckKind.Tcp, new() { Tcp = "x:1", Interval = s_second } },
        { "udp", CheckKind.Udp, new() { Udp = "x:1", Interval = s_second } },
        { "grpc", CheckKind.Grpc, new() { Grpc = "x:1", Interval = s_second } },
        { "docker", CheckKind.Docker, new() { DockerContainerId = "c", Args = ["true"], Interval = s_second } },
        { "script", CheckKind.Script, new() { Args = ["true"], Interval = s_second } },
        { "h2ping", CheckKind.H2Ping, new() { H2Ping = "x:1", Interval = s_second } },
        { "os_service", CheckKind.OsService, new() { OsService = "x", Interval = s_second } },
        { "alias", CheckKind.Alias, new() { AliasService = "s" } },
        { "grpc", CheckKind.Http, new() { Grpc = "x:1", Http = "http://x", Interval = s_second } },
        { "grpc", CheckKind.Tcp, new() { Grpc = "x:1", Tcp = "x:1", Interval = s_second } },
        { "tcp", CheckKind.Tcp, new() { Tcp = "x:1", Udp = "x:1", Interval = s_second } },
        { "script", CheckKind.OsService, new() { Args = ["true"], OsService = "x", Interval = s_second } },
        { "docker", CheckKind.Docker, new() { DockerContainerId = "c", Args = ["true"], OsService = "x", Interval = s_second } },
        { "script", CheckKind.Script, new() { Args = ["true"], H2Ping = "x:1", Interval = s_second } },
        { "h2ping", CheckKind.OsService, new() { OsService = "x", H2Ping = "x:1", Interval = s_second } },
        { "", CheckKind.None, new() { Http = "http://x" } },
    };

    [Theory]
    [MemberData(nameof(Types))]
    public void Of_several_types_one_is_shown_and_one_runs(string shown, CheckKind runs, CheckSpec spec)
    {
        Assert.Equal(shown, CheckRules.ShownType(spec));
        Assert.Equal(runs, CheckRules.KindThatRuns(spec));
    }

    [Theory]
    [InlineData(true, false, false, "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true")]
    [InlineData(true, false, true, "Scripts are disabled on this agent from remote calls; to enable, configure 'enable_script_checks' to true")]
    [InlineData(true, true, true, null)]
    [InlineData(false, false, true, null)]
    [InlineData(false, false, false, "Scripts are disabled on this agent; to enable, configure 'enable_script_checks' or 'enable_local_script_checks' to true")]
    public void Scripts_run_only_where_they_were_allowed_to_come_from(bool fromRemote, bool remoteAllowed, bool filesAllowed, string? expected)
    {
        var options = new CheckRunnerOptions { ScriptsFromRemote = remoteAllowed, ScriptsFromFiles = filesAllowed };
        Assert.Equal(expected, CheckRules.RefuseToRun(new CheckSpec { Args = ["true"], Interval = s_second }, options, fromRemote));
    }

    [Fact]
    public void A_windows_service_is_not_implemented() =>
        Assert.Equal("not implemented", CheckRules.RefuseToRun(new CheckSpec { OsService = "x", Interval = s_second }, new CheckRunnerOptions(), fromRemote: true));

    [Fact]
    public void A_docker_host_must_be_an_address()
    {
        var options = new CheckRunnerOptions { DockerHost = "nowhere", ScriptsFromRemote = true };
        var spec = new CheckSpec { DockerContainerId = "c", Args = ["true"], Interval = s_second };
        Assert.Equal("unable to parse docker host `nowhere`", CheckRules.RefuseToRun(spec, options, fromRemote: true));
    }
}
