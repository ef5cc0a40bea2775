using System.Text;
using Praetor.Core.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Acl;

/// <summary>What rules allow (acl 3.2).</summary>
public class AuthorizerTests
{
    /// <summary>Policies are separated by a bar; questions are rights as the API words them, with what is expected.</summary>
    [Theory]
    // A more specific rule replaces a less specific one completely (acl 3.2, 12.5).
    [InlineData("key \"foo\" { policy = \"read\" } key_prefix \"\" { policy = \"write\" }", "deny", "key:read foo +, key:write foo -, key:write bar +, key:write foo2 +, key:write fo +")]
    [InlineData("key \"foo\" { policy = \"read\" } key_prefix \"\" { policy = \"write\" }", "deny", "key:tree f -, key:tree b +, key:tree foo -, key:tree foo2 +, key:tree  -")]
    // Deny is stronger than write, write than list, list than read (acl 12.6).
    [InlineData("key \"a\" { policy = \"deny\" }|key \"a\" { policy = \"write\" }", "allow", "key:read a -, key:write a -, key:write b +")]
    [InlineData("key \"a\" { policy = \"list\" }|key \"a\" { policy = \"read\" }", "deny", "key:read a +, key:list a +, key:write a -")]
    [InlineData("key \"a\" { policy = \"list\" }|key \"a\" { policy = \"write\" }", "deny", "key:list a +, key:write a +")]
    // The longest prefix counts; labels are case-sensitive.
    [InlineData("key_prefix \"a/\" { policy = \"write\" } key_prefix \"a/b/\" { policy = \"deny\" } key_prefix \"a/b/c\" { policy = \"read\" }", "deny",
        "key:write a/x +, key:read a/b/x -, key:read a/b/c/d +, key:write a/b/c -, key:write a/b +, key:read A/x -, key:read b -")]
    // Default allow gives all but access control and snapshots (acl 12.7).
    [InlineData("", "allow", "key:write x +, operator:write  +, mesh:write  +, acl:read  -, acl:write  -, service:all:read  +, service:any:write  +, intention:write * +")]
    [InlineData("", "deny", "key:read x -, operator:read  -, acl:read  -, service:all:read  -, service:any:write  -, intention:read * -")]
    [InlineData("acl = \"read\"", "allow", "acl:read  +, acl:write  -")]
    // Mesh and peering follow operator if they have no rule.
    [InlineData("operator = \"read\" peering = \"deny\"", "allow", "mesh:read  +, mesh:write  -, peering:read  -, operator:read  +, keyring:write  +")]
    // Intentions follow the service; they merge on their own.
    [InlineData("service \"a\" { policy = \"write\" } service \"b\" { policy = \"deny\" }", "allow", "intention:read a +, intention:write a -, intention:read b -, intention:write c +")]
    [InlineData("service \"a\" { policy = \"deny\" }|service \"a\" { policy = \"write\" intentions = \"write\" }", "deny", "service:read a -, intention:write a +, intention:read * +, intention:write * -")]
    [InlineData("service_prefix \"\" { policy = \"read\" intentions = \"write\" }", "deny", "intention:write * +, intention:write x +")]
    [InlineData("service_prefix \"\" { policy = \"read\" intentions = \"write\" } service \"a\" { policy = \"read\" }", "deny", "intention:write * -, intention:write b +, intention:write a -")]
    // The catalog finds services and nodes in any case, so another spelling is no way around a rule.
    [InlineData("service_prefix \"\" { policy = \"write\" intentions = \"write\" } service \"pay\" { policy = \"deny\" } service_prefix \"Db-\" { policy = \"read\" }", "deny",
        "service:write pay -, service:read PAY -, intention:write Pay -, service:write Payroll +, service:write db-1 -, service:write DB-1 -, service:read DB-1 +, service:write db +")]
    [InlineData("service \"Web\" { policy = \"write\" } service \"web\" { policy = \"read\" } node \"N1\" { policy = \"deny\" }", "allow",
        "service:write Web +, service:write web -, service:write WEB -, service:read WEB +, node:read n1 -, node:read n2 +")]
    [InlineData("key_prefix \"\" { policy = \"write\" } key \"a\" { policy = \"deny\" }", "deny", "key:write A +, key:write a -")]
    // All and any.
    [InlineData("service_prefix \"\" { policy = \"read\" } node_prefix \"\" { policy = \"read\" } node \"n\" { policy = \"deny\" }", "deny", "service:all:read  +, node:all:read  -, service:any:write  -")]
    [InlineData("service \"a\" { policy = \"write\" }", "deny", "service:any:write  +, service:all:read  -")]
    [InlineData("service \"a\" { policy = \"read\" }", "allow", "service:all:read  +, service:all:write  -, service:any:write  +")]
    // Subtrees: exact rules above do not count, and without a covering rule the default decides.
    [InlineData("key \"a\" { policy = \"deny\" } key_prefix \"a\" { policy = \"write\" }", "deny", "key:tree a/ +, key:tree a -")]
    [InlineData("key \"a/b\" { policy = \"write\" }", "allow", "key:tree a +, key:tree  +")]
    [InlineData("key \"a/b\" { policy = \"write\" }", "deny", "key:tree a -, key:tree a/b -")]
    // The other resources.
    [InlineData("agent \"n\" { policy = \"write\" } event \"e\" { policy = \"read\" } query_prefix \"q\" { policy = \"write\" } session \"n\" { policy = \"write\" } keyring = \"read\"", "deny",
        "agent:write n +, agent:read m -, event:read e +, event:write e -, query:write q1 +, query:read r -, session:write n +, session:read m -, keyring:read  +, keyring:write  -")]
    public void Rules_decide(string policies, string defaultPolicy, string questions)
    {
        Authorizer authorizer = TestRights.Of(policies, defaultPolicy == "allow");
        foreach (string question in questions.Split(", "))
        {
            AclRight right = Right(question[..^2]);
            Assert.True(authorizer.Allows(right) == question.EndsWith('+'), question);
            Assert.Equal(authorizer.Allows(right), authorizer.Explain(right).IsAllowed);
        }
    }

    [Fact]
    public void Named_methods_ask_for_what_they_say()
    {
        Authorizer authorizer = TestRights.Of("""
            acl = "read" key "k" { policy = "list" } key_prefix "t/" { policy = "write" }
            node_prefix "" { policy = "read" } service "s" { policy = "read" } session "n" { policy = "read" } event "e" { policy = "read" } query "q" { policy = "read" }
            """, allowsByDefault: false);
        Assert.True(authorizer.AclRead && !authorizer.AclWrite);
        Assert.True(authorizer.KeyRead("k"u8) && authorizer.MissingKey(AclLevel.List, "k"u8) is null);
        Assert.Equal(Right("key:write k"), authorizer.MissingKey(AclLevel.Write, "k"u8));
        Assert.Null(authorizer.MissingKey(AclLevel.Write, "t/x"u8, isPrefix: true));
        Assert.Equal(Right("key:tree t"), authorizer.MissingKey(AclLevel.Write, "t"u8, isPrefix: true));
        Assert.True(authorizer.KeyReadTree("t/"u8) && !authorizer.KeyReadTree("k"u8));
        Assert.True(authorizer.NodeRead("m") && authorizer.NodeReadAll && authorizer.ServiceRead("s") && !authorizer.ServiceRead("x") && !authorizer.ServiceReadAll);
        Assert.True(authorizer.SessionRead("n") && !authorizer.SessionRead("m") && authorizer.EventRead("e") && !authorizer.EventRead("f") && authorizer.QueryRead("q") && !authorizer.QueryRead("r"));
    }

    /// <summary>Two policies that apply to two tokens, each with the right to decide alone.</summary>
    [Theory]
    [InlineData("service_prefix \"\" { policy = \"read\" }", "service \"a\" { policy = \"write\" }", "service:read a +, service:read b -, service:write a -, service:all:read  -")]
    [InlineData("service_prefix \"\" { policy = \"read\" }", "service_prefix \"\" { policy = \"write\" }", "service:read a +, service:write a -, service:all:read  +, service:any:write  -")]
    [InlineData("service \"a\" { policy = \"read\" }", "service \"b\" { policy = \"read\" }", "service:read a -, service:read b -, service:any:read  -")]
    [InlineData("service_prefix \"\" { policy = \"read\" } service \"Pay\" { policy = \"deny\" }", "service_prefix \"p\" { policy = \"read\" }", "service:read pay -, service:read price +")]
    [InlineData("key_prefix \"a\" { policy = \"write\" }", "key_prefix \"a\" { policy = \"write\" } key \"a/b\" { policy = \"read\" }", "key:write a/c +, key:write a/b -, key:tree a -, key:tree a/c +")]
    public void Two_tokens_together_allow_what_each_allows(string one, string other, string questions)
    {
        (Authorizer first, Authorizer second) = (TestRights.Of(one, allowsByDefault: false), TestRights.Of(other, allowsByDefault: false));
        foreach (string question in questions.Split(", "))
        {
            Assert.True(first.And(second).Allows(Right(question[..^2])) == question.EndsWith('+'), question);
            Assert.True(second.And(first).And(first).Allows(Right(question[..^2])) == question.EndsWith('+'), question);
        }

        Assert.Same(first, first.And(Authorizer.Everything));
        Assert.Same(first, Authorizer.Everything.And(first));
    }

    [Fact]
    public void Without_access_control_everything_is_allowed()
    {
        Assert.True(Authorizer.Everything.AclWrite && Authorizer.Everything.MissingKey(AclLevel.Write, [], isPrefix: true) is null && Authorizer.Everything.ServiceReadAll);
    }

    [Fact]
    public void Names_of_any_length_are_compared_as_bytes()
    {
        string name = "\u00e9" + new string('x', 400);
        Authorizer authorizer = TestRights.Of(
            $"service \"{name}\" {{ policy = \"write\" }} service_prefix \"\u00e9\" {{ policy = \"read\" }}", allowsByDefault: false);
        Assert.True(authorizer.Allows(Right($"service:write {name}")) && authorizer.ServiceRead(name + "y") && !authorizer.ServiceRead("e"));
        Assert.Equal(Right($"service:write {name}y"), authorizer.Missing(Right($"service:write {name}y")));
    }

    [Fact]
    public void A_decision_allocates_nothing()
    {
        Authorizer authorizer = TestRights.Of(
            "key_prefix \"app/\" { policy = \"write\" } service_prefix \"w\" { policy = \"read\" }", allowsByDefault: false);
        bool all = true;
        Assert.Equal(0, AllocatedBytes.InSteadyState(() =>
        {
            for (int i = 0; i < 1_000; i++)
            {
                all &= authorizer.MissingKey(AclLevel.Write, "app/x"u8) is null;
                all &= authorizer.MissingKey(AclLevel.Write, "app/x"u8, isPrefix: true) is null;
                all &= authorizer.ServiceRead("web") & authorizer.Allows(new AclRight(AclResource.Service, AclLevel.Read, "web"));
            }
        }));
        Assert.True(all);
    }

    [Theory]
    [InlineData("key:write app/payments/db", "'key:write' on \"app/payments/db\" is denied by key_prefix \"app/\" = read in policy p0", "key_prefix \"\" = write in policy p1")]
    [InlineData("key:read shared", "'key:read' on \"shared\" is denied by key \"shared\" = deny in policy p1", "key \"shared\" = write in policy p0; key_prefix \"\" = write in policy p1")]
    [InlineData("event:read e", "'event:read' on \"e\" is denied by default_policy = deny", "")]
    [InlineData("mesh:read ", "'mesh:read' is allowed by operator = read in policy p0", "")]
    [InlineData("intention:write web", "'intention:write' on \"web\" is allowed by service \"web\" = read, intentions = write in policy p1", "service \"web\" = write in policy p0")]
    [InlineData("intention:read api", "'intention:read' on \"api\" is allowed by service \"api\" = write in policy p0", "")]
    [InlineData("key:tree ", "'key:write' is denied by key \"shared\" = deny in policy p1", "key \"shared\" = write in policy p0; key_prefix \"\" = write in policy p1")]
    [InlineData("service:any:write ", "'service:write' on \"any service\" is allowed by service \"api\" = write in policy p0", "")]
    public void The_deciding_rule_is_named(string question, string expected, string others)
    {
        AclExplanation explanation = TestRights.Of("""
            key_prefix "app/" { policy = "read" } key "shared" { policy = "write" } operator = "read" service "web" { policy = "write" } service "api" { policy = "write" }
            |key_prefix "" { policy = "write" } key "shared" { policy = "deny" } service "web" { policy = "read" intentions = "write" }
            """, allowsByDefault: false).Explain(Right(question));
        Assert.Equal(expected, explanation.ToString());
        Assert.Equal(others, string.Join("; ", explanation.Others));
    }

    /// <summary>Reads <c>key:write NAME</c>, <c>key:tree PREFIX</c>, <c>node:all:read</c>.</summary>
    internal static AclRight Right(string question)
    {
        string[] words = question.Split(' ', 2)[0].Split(':');
        Assert.True(AclWords.TryResource(words[0], out AclResource resource));
        bool isTree = words[1] == "tree";
        Assert.True(AclWords.TryLevel(isTree ? "write" : words[^1], out AclLevel access));
        AclScope scope = isTree ? AclScope.Tree : words[1] switch { "all" => AclScope.All, "any" => AclScope.Any, _ => AclScope.One };
        return new AclRight(resource, access, question.Split(' ', 2)[1], scope);
    }
}
