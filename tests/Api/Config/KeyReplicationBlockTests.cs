using Praetor.Core.State.Replication;

namespace Praetor.Tests.Config;

/// <summary>The <c>kv_replication</c> stanza.</summary>
public class KeyReplicationBlockTests
{
    [Fact]
    public void The_prefix_stays_by_default_and_the_source_ignores_its_rule() => Assert.Equal(
        [new KeyRule("dc2", "b/", "b/")], ConfigHarness.Good("""{"kv_replication":[{"prefix":"a/","source_datacenter":"dc1"},{"prefix":"b/","source_datacenter":"DC2"}]}""").KeyRules);

    [Theory]
    [InlineData("""{"prefix":"a/"}""", "source_datacenter must be set")]
    [InlineData("""{"source_datacenter":"x"}""", "cannot be empty")]
    [InlineData("""{"source_datacenter":"x","prefix":"/a"}""", "cannot begin with /")]
    [InlineData("""{"source_datacenter":"x","prefix":"a/","destination_prefix":"b"}""", "both prefixes must end with /")]
    [InlineData("""{"source_datacenter":"x","prefix":"a/b/"},{"source_datacenter":"y","prefix":"a/"}""", "overlaps with \"a/b/\"")]
    public void A_wrong_rule_is_refused(string rules, string error) => Assert.Contains(error, ConfigHarness.Error($$"""{"kv_replication":[{{rules}}]}"""), StringComparison.Ordinal);
}
