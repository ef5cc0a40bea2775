using Praetor.Api.Hosting;
using Praetor.Tests.Cli;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Host;

/// <summary>What an agent says about settings whose feature this version lacks.</summary>
public sealed class UnsupportedSettingsTests
{
    private const string Circonus = "telemetry.circonus_* is set: this version does not send metrics to Circonus";

    [Theory]
    [InlineData("""{"telemetry": {"circonus_api_token": "t"}}""", Circonus)]
    public void A_setting_without_effect_causes_a_warning(string config, string warning) => Assert.Equal([warning], UnsupportedSettings.Warnings(ConfigHarness.Good(config)));

    [Fact]
    public void A_default_policy_that_closes_the_mesh_without_ACLs_names_the_setting_that_keeps_it_open() => Assert.Contains(
        "default_intention_policy = \"allow\"",
        Assert.Single(UnsupportedSettings.Warnings(ConfigHarness.Good("""{"acl": {"default_policy": "deny"}}"""))),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"acl": {"default_policy": "deny"}, "default_intention_policy": "allow"}""")]
    [InlineData("""{"ports": {"grpc": 8502}, "xds": {"update_max_per_second": 10}}""")]
    [InlineData("""{"server": true, "connect": {"enabled": true}, "ports": {"grpc": -1}, "peering": {"enabled": false}}""")]
    [InlineData("""{"ui_config": {"dir": "/srv/ui"}}""")]
    [InlineData("""{"ui_config": {"enabled": true}}""")]
    public void Disabled_and_supported_settings_cause_no_warning(string config) => Assert.Empty(UnsupportedSettings.Warnings(ConfigHarness.Good(config)));

    [Theory]
    [InlineData("""{"data_dir": "d", "bind_addr": "127.0.0.1", "telemetry": {"circonus_api_token": "t"}}""", 0, Circonus + "\n")]
    [InlineData("""{"data_dir": "d", "bind_addr": "127.0.0.1", "acl": {"default_policy": "x"}}""", 1,
        "Config validation failed: Failed to start Consul server: Unsupported default ACL policy: x\n")]
    [InlineData("""{"data_dir": "d", "bind_addr": "127.0.0.1", "default_intention_policy": "x"}""", 1,
        "Config validation failed: Failed to start Consul server: Unsupported default intention policy: x\n")]
    public async Task The_validate_command_prints_the_same_warnings_as_the_agent(string config, int code, string error)
    {
        using var files = new TemporaryDirectory();
        string path = Path.Combine(files.Path, "agent.json");
        await File.WriteAllTextAsync(path, config);
        var console = new TestConsole();

        Assert.Equal((code, error), (await console.RunAsync("validate", path), console.Error));
    }
}
