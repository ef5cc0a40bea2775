using Praetor.Api.Config;

namespace Praetor.Tests.Config;

/// <summary>The <c>audit</c> stanza.</summary>
public class AuditSettingsTests
{
    [Fact]
    public void A_stanza_of_Consul_Enterprise_is_understood()
    {
        AuditSettings audit = ConfigHarness.Good("""
            {"audit":[{"enabled":true,"sink":[{"My sink":[{"type":"file","format":"json","path":"data/audit.json","delivery_guarantee":"best-effort",
            "rotate_duration":"24h","rotate_max_files":15,"rotate_bytes":25165824,"mode":"0640"}]}]}]}
            """).Audit;

        Assert.True(audit.Enabled);
        Assert.Equal(new LogFile("data/audit.json", TimeSpan.FromHours(24), 25165824, 15, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead), Assert.Single(audit.Sinks));
    }

    [Fact]
    public void It_is_off_and_its_files_are_private_unless_the_operator_says_otherwise()
    {
        Assert.False(ConfigHarness.Good("{}").Audit.Enabled);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, Assert.Single(ConfigHarness.Good("""{"audit":{"sink":{"a":{"path":"x","rotate_bytes":1}}}}""").Audit.Sinks).Mode);
    }

    [Theory]
    [InlineData("""{"path":"x","rotate_bytes":1,"type":"syslog"}""", "type must be \"file\"")]
    [InlineData("""{"path":"x","rotate_bytes":1,"delivery_guarantee":"enforced"}""", "delivery_guarantee must be \"best-effort\"")]
    [InlineData("""{"rotate_bytes":1}""", "path must be set")]
    [InlineData("""{"path":"x"}""", "rotate_duration or rotate_bytes must be set")]
    [InlineData("""{"path":"x","rotate_duration":"soon"}""", "rotate_duration must be a duration")]
    [InlineData("""{"path":"x","rotate_bytes":1,"mode":"rw"}""", "mode must be an octal number")]
    public void A_faulty_sink_is_named_and_the_others_work(string sink, string problem)
    {
        string json = $$"""{"audit": {"enabled": true, "sink": {"a": {{sink}}, "b": {"path": "good", "rotate_bytes": 1} } } }""";
        Assert.Contains($"audit.sink[a] is ignored: {problem}", ConfigHarness.Warnings(json), StringComparison.Ordinal);
        Assert.True(ConfigHarness.Good(json).Audit is { Enabled: true, Sinks: [{ Path: "good" }] });
    }
}
