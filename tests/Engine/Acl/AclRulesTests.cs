using Praetor.Core.Acl;

namespace Praetor.Tests.Acl;

/// <summary>The rule language (acl 3.1).</summary>
public class AclRulesTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData(" \n", "")]
    [InlineData("acl = \"write\"\noperator = \"read\"", "acl = write; operator = read")]
    [InlineData("keyring = \"read\" mesh = \"write\" peering = \"deny\"", "keyring = read; mesh = write; peering = deny")]
    [InlineData("key_prefix \"app/\" { policy = \"write\" }\nkey \"app/secret\"  { policy = \"deny\" }", "key \"app/secret\" = deny; key_prefix \"app/\" = write")]
    [InlineData("key \"a\" { policy = \"list\" }", "key \"a\" = list")]
    [InlineData("service \"web\" {\n policy = \"write\"\n intentions = \"read\"\n}", "service \"web\" = write, intentions = read")]
    [InlineData("agent \"n\" { policy = \"read\" } event \"e\" { policy = \"read\" } node \"n\" { policy = \"read\" }", "agent \"n\" = read; node \"n\" = read; event \"e\" = read")]
    [InlineData("query_prefix \"\" { policy = \"read\" } session \"n\" { policy = \"write\" }", "session \"n\" = write; query_prefix \"\" = read")]
    [InlineData("KEY \"A\" { Policy = \"READ\" }", "key \"A\" = read")]
    [InlineData("acl = \"\"", "")]
    [InlineData("foo = \"bar\" identity \"x\" { policy = \"write\" } namespace \"n\" { acl = \"write\" }", "")]
    [InlineData("key \"a\" { policy = \"read\" } key \"a\" { policy = \"write\" }", "key \"a\" = read; key \"a\" = write")]
    [InlineData("node { policy = \"read\" }", "node \"policy\" = read")]
    [InlineData("key = { \"a\" = { policy = \"read\" } }", "key \"a\" = read")]
    [InlineData("""{"operator":"read","key_prefix":{"app/":{"policy":"write"}},"service":[{"web":{"policy":"write","intentions":"read"}}]}""",
        "key_prefix \"app/\" = write; service \"web\" = write, intentions = read; operator = read")]
    [InlineData("""{"key":{"a":{"policy":"read"},"b":{"policy":"list"}}}""", "key \"a\" = read; key \"b\" = list")]
    [InlineData("""{"key":[{"a":[{"policy":"read"}]},{"b":{"policy":"write"}}]}""", "key \"a\" = read; key \"b\" = write")]
    [InlineData("""{"acl":"read","acl":"write"}""", "acl = write")]
    [InlineData("""{"acl":null}""", "")]
    [InlineData("{", "")]
    [InlineData("{}", "")]
    [InlineData("""  {"key":{"a":{"policy":"read"}}""", "key \"a\" = read")]
    [InlineData("""{"acl":"read",""", "acl = read")]
    [InlineData("""{"acl":"read"} tail""", "acl = read")]
    public void Rules_are_read(string text, string expected) => Assert.Equal(expected, Read(text));

    [Theory]
    [InlineData("key \"x\" {", "Failed to parse ACL rules: At 1:11: object expected closing RBRACE got: EOF")]
    [InlineData("garbage", "Failed to parse ACL rules: At 1:9: key 'garbage' expected start of object ('{') or assignment ('=')")]
    [InlineData("acl = \"read\"\nacl = \"write\"", "Failed to parse ACL rules: The argument \"acl\" at 2:1 was already set. Each argument can only be defined once")]
    [InlineData("key \"a\" {\n policy = \"read\"\n policy = \"read\"\n}", "Failed to parse ACL rules: The argument \"policy\" at 3:2 was already set. Each argument can only be defined once")]
    [InlineData("acl = true", "Failed to parse ACL rules: At 1:7: root.acl: unknown type for string *ast.LiteralType")]
    [InlineData("""{"acl":true}""", "Failed to parse ACL rules: At 1:8: root.acl: unknown type for string *ast.LiteralType")]
    [InlineData("acl \"x\" { policy = \"read\" }", "Failed to parse ACL rules: At 1:5: root.acl: unknown type for string *ast.ObjectList")]
    [InlineData("acl = \"list\"", "Invalid acl policy: \"list\"")]
    [InlineData("acl = 1", "Invalid acl policy: \"1\"")]
    [InlineData("keyring = \"x\"", "Invalid keyring policy: \"x\"")]
    [InlineData("operator = \"x\"", "Invalid operator policy: \"x\"")]
    [InlineData("mesh = \"x\"", "Invalid mesh policy: \"x\"")]
    [InlineData("peering = \"x\"", "Invalid peering policy: \"x\"")]
    [InlineData("key \"foo\" { policy = \"x\" }", "Invalid key policy: &acl.KeyRule{Prefix:\"foo\", Policy:\"x\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData("service \"a\" { }", "Invalid service policy: &acl.ServiceRule{Name:\"a\", Policy:\"\", Intentions:\"\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData("service \"a\" { policy = \"read\" intentions = \"x\" }",
        "Invalid service intentions policy: &acl.ServiceRule{Name:\"a\", Policy:\"read\", Intentions:\"x\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData("node \"a\" { policy = \"x\" }", "Invalid node policy: &acl.NodeRule{Name:\"a\", Policy:\"x\", EnterpriseRule:acl.EnterpriseRule{}}")]
    [InlineData("agent \"a\" { policy = \"x\" }", "Invalid agent policy: &acl.AgentRule{Node:\"a\", Policy:\"x\"}")]
    [InlineData("session \"a\" { policy = \"list\" }", "Invalid session policy: &acl.SessionRule{Node:\"a\", Policy:\"list\"}")]
    [InlineData("event_prefix \"a\" { policy = \"x\" }", "Invalid event_prefix policy: &acl.EventRule{Event:\"a\", Policy:\"x\"}")]
    [InlineData("query_prefix \"a\" { policy = \"x\" }", "Invalid query_prefix policy: &acl.PreparedQueryRule{Prefix:\"a\", Policy:\"x\"}")]
    [InlineData("mesh = \"x\" key \"a\" { policy = \"x\" } acl = \"x\"", "Invalid acl policy: \"x\"")]
    [InlineData("""{"service":[{"name":"a","policy":"write"}]}""",
        "Invalid service policy: &acl.ServiceRule{Name:\"name\", Policy:\"\", Intentions:\"\", EnterpriseRule:acl.EnterpriseRule{}}")]
    public void Wrong_rules_are_refused_with_the_reason(string text, string expected) => Assert.Equal(expected, Refusal(text));

    [Theory]
    [InlineData("{\"acl\":\n \"read\" x}", "Failed to parse ACL rules: At 2:9: ")]
    [InlineData("{\"acl\":\n \"rea", "Failed to parse ACL rules: At 2:2: unexpected end of the text")]
    [InlineData("{\"acl\":\"\\ud800\"}", "Failed to parse ACL rules: At 1:8: ")]
    public void Wrong_json_is_refused_with_its_place(string text, string expected) => Assert.StartsWith(expected, Refusal(text), StringComparison.Ordinal);

    [Fact]
    public void Size_nesting_and_number_are_bounded()
    {
        Assert.Equal($"Failed to parse ACL rules: longer than {AclRules.MaxLength} characters", Refusal(new string(' ', AclRules.MaxLength + 1)));
        Assert.Equal($"Failed to parse ACL rules: more than {AclRules.MaxRules} rules", Refusal(string.Concat(Enumerable.Repeat("key \"a\" { policy = \"read\" }", AclRules.MaxRules + 1))));
        Assert.Equal($"Invalid key policy: its name is longer than {AclRules.MaxNameLength} characters", Refusal($"key \"{new string('a', AclRules.MaxNameLength + 1)}\" {{ policy = \"read\" }}"));
        Assert.EndsWith("nested too deeply", Refusal(string.Concat(Enumerable.Repeat("a {", 10_000))), StringComparison.Ordinal);
        Assert.StartsWith("Failed to parse ACL rules: At 1:", Refusal(string.Concat(Enumerable.Repeat("{\"a\":", 10_000))), StringComparison.Ordinal);
    }

    [Fact]
    public void Stored_rules_may_set_a_key_twice()
    {
        Assert.True(AclRules.TryParse("acl = \"read\"\nacl = \"write\"", out AclRules? rules, out _, isStored: true));
        Assert.Equal("acl = write", Assert.Single(rules.Items).ToString());
    }

    [Slow]
    [Fact]
    public void Any_damaged_text_is_read_or_refused()
    {
        string[] texts =
        [
            "acl = \"read\"\nkey_prefix \"a\" { policy = \"write\" }\nservice \"web\" {\n policy = \"read\" # why\n intentions = \"deny\"\n}\nmesh = <<E\nread\nE\n",
            """{"acl":"read","key":{"a":{"policy":"write"}},"service":[{"web":[{"policy":"read","intentions":"deny"}]}]}""",
        ];
        string[] parts = ["", "", "key", "policy", "\"read\"", "=", "{", "}", "[", "]", ":", ",", "\"", "\\", "\n", " ", "1", "1e999", "true", "null", "\0", "\\ud800", "\uD83D", "/*", "<<E\n", "${"];
        var random = new Random(19);
        int read = 0;
        for (int i = 0; i < 50_000; i++)
        {
            string text = texts[i % 2];
            for (int changes = random.Next(1, 4); changes > 0; changes--)
            {
                int begin = random.Next(text.Length);
                text = string.Concat(text.AsSpan(0, begin), parts[random.Next(parts.Length)], text.AsSpan(random.Next(begin, Math.Min(text.Length, begin + 6))));
            }

            bool isRead = AclRules.TryParse(text, out AclRules? rules, out string? error);
            Assert.Equal(isRead, error is null);
            read += isRead && rules!.Items.Count > 0 ? 1 : 0;
        }

        Assert.InRange(read, 1_000, 49_000);
    }

    private static string Read(string text) => AclRules.TryParse(text, out AclRules? rules, out string? error) ? string.Join("; ", rules.Items) : error;

    private static string Refusal(string text)
    {
        Assert.False(AclRules.TryParse(text, out _, out string? error));
        return error;
    }
}
