using Praetor.Tests.Cli;

namespace Praetor.Tests.Config;

/// <summary>The stanza <c>snapshot_agent</c> in an agent (config 5.14), and the flags of <c>snapshot agent</c> (cli 12.2).</summary>
public sealed class BackupSettingsTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("""aws_storage { s3_bucket = "" }""", "")]
    [InlineData("""aws_storage { s3_bucket = "b", s3_enable_kms = true }""", "")]
    [InlineData("""aws_storage { s3_key_prefix = "consul-snapshot", s3_force_path_style = false }""", "")]
    [InlineData("""aws_storage { s3_region = "r" }""", "aws_storage has no effect: it has no s3_bucket")]
    [InlineData("""aws_storage { s3_bucket = "b/prefix" }""", "only the name of a bucket")]
    [InlineData("""aws_storage { s3_bucket = "b", endpoint = "e" }""", "cannot be used: there is no key endpoint")]
    [InlineData("""aws_storage { s3_bucket = "b", session_token = ["secret"] }""", "session_token must be a string")]
    [InlineData("""aws_storage { s3_bucket = "b", s3_kms_key = "k" }""", "s3_kms_key needs s3_enable_kms")]
    [InlineData("""aws_storage { s3_bucket = "b", iam_endpoint = "e" }""", "iam_endpoint has no effect")]
    [InlineData("""google_storage { bucket = "b" }""", "snapshot_agent.google_storage is not supported: backups go only to")]
    [InlineData("""token = "secret" """, "snapshot_agent.token has no effect: only the command")]
    [InlineData("""snapshot { retian = 1 }""", "snapshot_agent.snapshot.retian has no effect: there is no such key")]
    [InlineData("""snapshot { retain = -1 }""", "retain must not be negative")]
    [InlineData("""snapshot { retain = "many" }""", "expected type 'int'")]
    [InlineData("""snapshot { interval = "daily" }""", "interval must be 0 or a duration")]
    [InlineData("""snapshot { interval = "0" }""", "snapshot_agent has no effect: only the command")]
    [InlineData("""snapshot { local_scratch_path = "/s" }""", "local_scratch_path has no effect")]
    public void A_server_warns_of_each_key_that_it_cannot_follow(string keys, string warning)
    {
        string warnings = ConfigHarness.Warnings($"server = true\nsnapshot_agent {{\nlocal_storage {{ path = \"/b\" }}\n{keys}\n}}");
        Assert.Contains(warning, warnings, StringComparison.Ordinal);
        Assert.Equal(warning.Length > 0, warnings.Contains("snapshot_agent", StringComparison.Ordinal));
        Assert.DoesNotContain("secret", warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-google-bucket=b", "This storage is not supported")]
    [InlineData("-login-auth-method=m", "Logins are not supported")]
    [InlineData("-retain=-1", "retain must not be negative")]
    [InlineData("-interval=5ms", "interval must be 0 or a duration of at least 1s")]
    [InlineData("-local-path=/no/such/volume", "does not exist. Create it, or mount its volume")]
    public async Task The_command_refuses_what_it_cannot_do_before_it_asks_an_agent(string flag, string error)
    {
        await using var agent = new FakeAgent();
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address));
        Assert.Equal(1, await console.RunAsync("snapshot", "agent", flag));
        Assert.Contains(error, console.Error, StringComparison.Ordinal);
    }
}
