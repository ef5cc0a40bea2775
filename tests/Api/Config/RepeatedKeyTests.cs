using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Acl;

namespace Praetor.Tests.Config;

/// <summary>A key that stands twice in one file of HCL (config 2.3).</summary>
public class RepeatedKeyTests
{
    [Fact]
    public void Lists_and_blocks_of_checks_add_up() => Assert.Equal(["a", "b", "c"], ConfigHarness.Good("""
        checks = [{ name = "a", ttl = "10s" }]
        checks = [{ name = "b", ttl = "10s" }]
        checks { name = "c", ttl = "10s" }
        checks = []
        """).Registrations.Checks.Select(static check => check.Name));

    [Theory]
    [InlineData("""Routes = [{ Methods = ["GET"], Methods = ["PUT"] }] Routes = [{}]""", "map[Routes:[map[Methods:[GET PUT]] map[]]]")]
    [InlineData("""Sources { Name = "a" } Sources = [{ Name = "b" }]""", "map[Sources:[map[Name:a] map[Name:b]]]")]
    [InlineData("""Hosts = "a" Hosts = ["b"]""", "map[Hosts:[a b]]")]
    [InlineData("Port = 1 Port = 2", "map[Port:2]")]
    public void A_config_entry_loses_no_item_of_a_list(string text, string expected)
    {
        Assert.Null(new ConfigSource("entry", ConfigSource.Hcl, text).Parse(out ConfigValue entry));
        Assert.Equal(expected, entry.Plain().ToString());
    }

    [Fact]
    public void A_stored_policy_has_the_rules_of_both_lists_and_a_new_one_is_refused()
    {
        const string Text = """key = [{ a { policy = "deny" } }] key = [{ b { policy = "read" } }]""";
        Assert.True(AclRules.TryParse(Text, out AclRules? stored, out _, isStored: true));
        Assert.Equal(["a", "b"], stored.Items.Select(static rule => rule.Name));
        Assert.False(AclRules.TryParse(Text, out _, out _));
    }
}
