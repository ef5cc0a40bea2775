using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Acl;

/// <summary>The tokens that an agent uses itself (acl 1, 9).</summary>
public sealed class AgentTokensTests : IDisposable
{
    private readonly TemporaryDirectory _data = new();
    private readonly RecordedLog _log = new();

    private string FilePath => Path.Combine(_data.Path, "acl-tokens.json");

    [Theory]
    [InlineData("own", DefinitionSource.File, "own")]
    [InlineData("", DefinitionSource.File, "of files")]
    [InlineData("", DefinitionSource.Api, "default")]
    public void A_registration_uses_its_own_token_then_that_of_files_then_the_default(string own, DefinitionSource source, string expected) =>
        Assert.Equal(expected, Configured(("default", "default"), ("config_file_service_registration", "of files")).OfRegistration(own, source));

    [Fact]
    public void Agent_and_dns_tokens_fall_back_to_the_default()
    {
        AgentTokens tokens = Configured(("default", "default"));
        Assert.Equal(("default", "default"), (tokens.OfAgent, tokens.OfDns));

        tokens.Set("agent", "agent");
        tokens.Set("dns", "dns");
        Assert.Equal(("agent", "dns"), (tokens.OfAgent, tokens.OfDns));
    }

    [Fact]
    public void A_reload_restores_the_configured_tokens_without_persistence()
    {
        AgentTokens tokens = Configured(("default", "configured"));
        tokens.Set("default", "changed");

        tokens.Configure(new Dictionary<string, string> { ["default"] = "configured" });

        Assert.Equal("configured", tokens["default"]);
    }

    [Fact]
    public void A_persisted_token_survives_a_restart_and_takes_precedence()
    {
        new AgentTokens(FilePath, _log).Set("default", "changed");
        Assert.Equal("""{"default":"changed"}""", File.ReadAllText(FilePath));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));

        var tokens = new AgentTokens(FilePath, _log);
        tokens.Configure(new Dictionary<string, string> { ["default"] = "configured", ["agent"] = "agent" });

        Assert.Equal(("changed", "agent"), (tokens["default"], tokens["agent"]));
        Assert.True(_log.Contains("\"default\" token present in both the configuration and persisted token store, using the persisted token"));
    }

    [Fact]
    public void A_cleared_token_is_not_persisted()
    {
        var tokens = new AgentTokens(FilePath, _log);
        tokens.Set("agent", "changed");
        tokens.Set("agent", "");

        Assert.Equal(("", "{}"), (tokens["agent"], File.ReadAllText(FilePath)));
    }

    [Theory]
    [InlineData("""{"agent_master":"old"}""", "old")]
    [InlineData("""{"agent_recovery":"new","other":"x"}""", "new")]
    [InlineData("""{"agent_recovery":""", "")]
    [InlineData("""{"agent_recovery":1}""", "")]
    [InlineData("[]", "")]
    public void The_file_of_another_version_or_a_damaged_one_is_read_as_far_as_possible(string content, string recovery)
    {
        File.WriteAllText(FilePath, content);
        var tokens = new AgentTokens(FilePath, _log);
        tokens.Configure(new Dictionary<string, string>());

        Assert.Equal(recovery, tokens["agent_recovery"]);
        Assert.Equal(recovery.Length == 0, _log.Contains("unable to load persisted tokens"));
    }

    [Theory]
    [InlineData("default", 1)]
    [InlineData("agent", 1)]
    [InlineData("dns", 0)]
    public void Only_changes_that_concern_the_catalog_cause_a_full_sync(string name, int expected)
    {
        AgentTokens tokens = Configured((name, "before"));
        int changes = 0;
        tokens.Changed += () => changes++;

        tokens.Set(name, "before");
        tokens.Set(name, "after");

        Assert.Equal(expected, changes);
    }

    public void Dispose() => _data.Dispose();

    private static AgentTokens Configured(params (string Name, string Secret)[] tokens)
    {
        var configured = new AgentTokens();
        configured.Configure(tokens.ToDictionary(static token => token.Name, static token => token.Secret));
        return configured;
    }
}
