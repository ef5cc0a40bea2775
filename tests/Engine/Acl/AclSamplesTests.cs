using Praetor.Core.Acl;

namespace Praetor.Tests.Acl;

/// <summary>The questions that show what new rules change (ui 4.11).</summary>
public class AclSamplesTests
{
    private const string Before = """key_prefix "app/" { policy = "read" } node "a" { policy = "read" } operator = "read" """;

    private static AclRules Parse(string rules) => AclRules.TryParse(rules, out AclRules? parsed, out string? error) ? parsed : throw new ArgumentException(error);

    [Theory]
    [InlineData("""node "a" { policy = "read" } key_prefix "app/" { policy = "read" } operator = "read" """, "")]
    [InlineData(Before + """key "x" { policy = "write" }""", "'key:read' on \"x\", 'key:write' on \"x\"")]
    [InlineData("""key_prefix "app/" { policy = "list" } node "a" { policy = "read" } operator = "read" """, "'key:read' on \"app/...\", 'key:write' on \"app/...\", 'key:list' on \"app/...\"")]
    [InlineData("""key_prefix "app/" { policy = "read" } node "a" { policy = "read" }""", "'operator:read', 'operator:write', 'mesh:read', 'mesh:write', 'peering:read', 'peering:write'")]
    [InlineData(Before + """service "web" { policy = "write" }""", "'service:read' on \"web\", 'service:write' on \"web\", 'intention:read' on \"web\", 'intention:write' on \"web\"")]
    public void Only_rules_that_differ_are_asked_about(string after, string expected) =>
        Assert.Equal(expected, string.Join(", ", AclSamples.Between(Parse(Before), Parse(after))));
}
