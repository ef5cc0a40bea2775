using Praetor.Api.Config;
using Praetor.Api.Config.Schema;

namespace Praetor.Tests.Config;

/// <summary>Settings that cannot take effect. They are left out with a warning.</summary>
public class IgnoredSettingsTests
{
    [Fact]
    public void An_audit_log_without_a_sink_is_off()
    {
        AgentConfig config = Warned("""{"audit":{"enabled":true}}""", "without a usable audit.sink no audit log is written");
        Assert.False(config.Audit.Enabled);
    }

    [Fact]
    public void The_audit_of_calls_needs_Consul_Enterprise() =>
        Warned("""{"audit":{"rpc_enabled":true}}""", "\"audit.rpc_enabled\" is a Consul Enterprise configuration");

    [Theory]
    [InlineData("""{"kind":"sameness-group","name":"g","members":[{"peer":"p"}]}""")]
    [InlineData("""{"kind":"control-plane-request-limit","name":"global"}""")]
    [InlineData("""{"kind":"service-defaults","name":"web","namespace":"team"}""")]
    [InlineData("""{"kind":"service-defaults","name":"web","partition":"team"}""")]
    [InlineData("""{"kind":"service-resolver","name":"web","redirect":{"sameness_group":"g"}}""")]
    public void A_bootstrap_entry_of_Consul_Enterprise_is_not_written(string entry)
    {
        string json = $$"""{"config_entries": {"bootstrap": [{{entry}}, {"kind": "mesh"}]} }""";
        Assert.Equal("mesh", Assert.Single(Warned(json, "config_entries.bootstrap[0] is not written: ").Mesh.Entries).Name);
    }

    [Theory]
    [InlineData("A b", "x", "invalid header name")]
    [InlineData("A", "x\\u0001", "its value has a control character")]
    [InlineData("content-length", "1", "it is different for each answer")]
    public void A_response_header_that_cannot_be_sent_is_left_out(string name, string value, string problem)
    {
        string json = $$"""{"http_config": {"response_headers": {"{{name}}": "{{value}}", "B": "c"} } }""";
        Assert.Equal(["B"], Warned(json, $"\"{name}\" is ignored: {problem}").Http.ResponseHeaders.Keys);
    }

    [Theory]
    [InlineData("127.0.0.1:8600", "127.0.0.1", 8600)]
    [InlineData("127.0.0.7", "0.0.0.0", 53)]
    [InlineData("10.1.2.3", "0.0.0.0", 53)]
    [InlineData("127.0.0.11", "127.0.0.11", 53)]
    public void The_agent_is_not_its_own_recursor(string recursor, string address, int port)
    {
        string json = $$"""{"recursors": ["192.0.2.1", "{{recursor}}"], "client_addr": "{{address}}", "ports": {"dns": {{port}} } }""";
        Assert.Equal(["192.0.2.1"], Warned(json, $"DNS recursor {recursor} is ignored: it is this agent itself").Addresses.Recursors);
    }

    [Theory]
    [InlineData("127.0.0.11", "0.0.0.0")]
    [InlineData("127.0.0.11", "::")]
    public void The_DNS_of_Docker_stays_a_recursor(string recursor, string address)
    {
        string json = $$"""{"recursors": ["{{recursor}}"], "client_addr": "{{address}}", "ports": {"dns": 53} }""";
        Assert.Equal([recursor], ConfigHarness.Good(json).Addresses.Recursors);
    }

    [Fact]
    public void An_unsupported_cloud_leaves_the_other_addresses_to_join()
    {
        AgentConfig config = Warned("""{"retry_join":["provider=linode a=b","192.0.2.1"]}""", "retry_join: an entry is ignored: ");
        Assert.Equal(("192.0.2.1", 0), (Assert.Single(config.Cluster.RetryJoin), config.Cluster.RetryJoinCloud.Count));
    }

    [Theory]
    [InlineData("srv", "", "service and domain")]
    [InlineData("srv", "service=consul domain=", "domain")]
    [InlineData("aws", "tag_key=Role", "tag_value")]
    public void A_cloud_without_its_required_keys_gets_a_warning_that_names_them(string provider, string keys, string missing) =>
        Assert.Single(Warned($$"""{"retry_join":["provider={{provider}} {{keys}}"]}""",
            $"retry_join: cloud auto-join with provider={provider} will find no address: it needs a value for {missing}")
            .Cluster.RetryJoinCloud);

    [Theory]
    [InlineData("""{"telemetry":{"prefix_filter":["consul.raft"]}}""", "Filter rule must begin with")]
    [InlineData("""{"telemetry":{"prefix_filter":[""]}}""", "empty filter rule")]
    [InlineData("""{"auto_encrypt":{"ip_san":["x"]}}""", "Cannot parse ip")]
    [InlineData("""{"acl_enforce_version_8":true}""", "should be removed")]
    public void A_setting_counts_as_ignored_whatever_its_warning_says(string json, string warning) => Warned(json, warning);

    [Fact]
    public void An_old_name_that_works_gets_only_advice() =>
        Assert.Equal(WarningKind.Advice, Assert.Single(ConfigHarness.Good("""{"ui":true}""").Keys.Warnings).Kind);

    [Theory]
    [InlineData("""{"license_path":"a"}""", "license_path", true)]
    [InlineData("""{"snapshot_agent":{"token":"a"}}""", "snapshot_agent.token", true)]
    [InlineData("""{"snapshot_agent":{"token":"a"}}""", "server", false)]
    [InlineData("""{"retry_join":["provider=linode a=b"]}""", "retry_join", false)]
    public void Only_a_key_without_any_effect_needs_no_restart(string json, string key, bool isVoid) =>
        Assert.Equal(isVoid, ConfigHarness.Good(json).Keys.Warnings.Exists(each => each.Voids(key)));

    private static AgentConfig Warned(string json, string warning)
    {
        AgentConfig config = ConfigHarness.Good(json);
        Assert.Contains(warning, ConfigHarness.Warnings(json), StringComparison.Ordinal);
        Assert.Contains(
            config.Keys.Warnings, each => each.Kind != WarningKind.Advice && each.Text.Contains(warning, StringComparison.Ordinal));
        return config;
    }
}
