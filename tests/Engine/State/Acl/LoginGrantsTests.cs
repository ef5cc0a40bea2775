using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Tests.State.Acl;

/// <summary>What logins get from binding rules (acl 5.6).</summary>
public sealed class LoginGrantsTests
{
    private static readonly LoginFields s_jwt = new("jwt")
    {
        Values = new Dictionary<string, string> { ["team"] = "Red", ["none"] = "" },
        Lists = new Dictionary<string, IReadOnlyList<string>> { ["groups"] = ["dev", "ops"] },
    };

    private static readonly LoginFields s_kubernetes = new("kubernetes") { Values = new Dictionary<string, string> { ["namespace"] = "default", ["name"] = "web", ["uid"] = "1" } };

    private static readonly LoginFields s_aws = new("aws-iam")
    {
        Values = new Dictionary<string, string> { ["entity_name"] = "web", ["entity_id"] = "A", ["account_id"] = "1", ["entity_path"] = "/shop/" },
        Tags = new Dictionary<string, string> { ["team-name"] = "blue", ["team"] = "red" },
    };

    private readonly StateHarness _state = new();

    public LoginGrantsTests()
    {
        Apply(new SetPolicy(new AclPolicyRecord { Id = "p1", Name = "team-red" }, AclWrite.Create));
        Apply(new SetRole(new AclRole { Id = "r1", Name = "Admins" }, AclWrite.Create));
        Apply(new SetAuthMethod(new AuthMethod { Name = "m", Type = "jwt" }));
        Apply(new SetAuthMethod(new AuthMethod { Name = "other", Type = "jwt" }));
    }

    private void Apply<T>(T command) where T : ICommand<T> => Assert.Null(_state.Apply(command.Encode()).Refusal);

    /// <summary>Rules are written <c>type name [variable] ? selector</c>.</summary>
    private string Login(LoginFields login, params string[] rules)
    {
        foreach ((int number, string rule) in rules.Index())
        {
            string[] parts = rule.Split(" ? ");
            string[] words = parts[0].Split(' ');
            var binding = new BindingRule { Id = $"b{number}", AuthMethod = "m", BindType = words[0], BindName = words[1], BindVariable = words.ElementAtOrDefault(2), Selector = parts.ElementAtOrDefault(1) ?? "" };
            Apply(new SetBindingRule(binding, AclWrite.Create));
        }

        Apply(new SetBindingRule(new BindingRule { Id = "z", AuthMethod = "other", BindType = "service", BindName = "foreign" }, AclWrite.Create));
        if (!LoginGrants.TryCollect(login, "M", _state.Root.Acl, "dc1", out AclToken? token, out string? refusal))
            return refusal;
        return token is null ? "nothing" : string.Join(' ', [
            .. token.ServiceIdentities.Select(static identity => $"service:{identity.ServiceName}"),
            .. token.NodeIdentities.Select(static identity => $"node:{identity.NodeName}@{identity.Datacenter}"),
            .. token.TemplatedPolicies.Select(static policy => $"{policy.TemplateName}:{policy.Name}"),
            .. token.RoleIds.Select(static id => $"role:{id}"),
            .. token.PolicyIds.Select(static id => $"policy:{id}")]);
    }

    [Fact]
    public void The_name_of_a_token_has_a_claim_only_in_a_short_and_printable_form()
    {
        var login = new LoginFields("jwt") { Values = new Dictionary<string, string> { ["team"] = "a\n\e" + new string('b', 3000) } };

        Assert.Equal($"a__{new string('b', 253)}-7", TokenNames.Of(new AuthMethod { TokenNameFormat = "${value.team}" }, login, 7));
    }

    [Theory]
    [InlineData("service x", "service:x")]
    [InlineData("service ${value.team}-api", "service:red-api")]
    [InlineData("node ${value.team}", "node:red@dc1")]
    [InlineData("policy team-${value.team}", "policy:p1")]
    [InlineData("policy nope", "nothing")]
    [InlineData("role admins", "role:r1")]
    [InlineData("role nope", "nothing")]
    [InlineData("templated-policy builtin/service ${value.team}", "builtin/service:red")]
    [InlineData("templated-policy builtin/dns", "builtin/dns:")]
    [InlineData("service Red", "invalid bind name: \"Red\"")]
    [InlineData("service a${value.none}-", "invalid bind name: \"a-\"")]
    [InlineData("service a-${value.nope}", "error interpreting template: 1:5: unknown variable accessed: value.nope")]
    [InlineData("service x ? value.team == Red", "service:x")]
    [InlineData("service x ? value.team == red", "nothing")]
    [InlineData("service x ? \"ops\" in list.groups and value.team matches \"^R\"", "service:x")]
    [InlineData("service x ? \"op\" in list.groups", "nothing")]
    [InlineData("service x ? value.nope == x", "nothing")]
    [InlineData("service x ? not a selector", "nothing")]
    public void A_rule_binds_one_thing(string rule, string expected) => Assert.Equal(expected, Login(s_jwt, rule));

    [Fact]
    public void All_matching_rules_count_once() =>
        Assert.Equal("service:x service:y node:x@dc1", Login(s_jwt, "service x", "node x", "service x", "service y", "service z ? value.team == blue"));

    [Theory]
    [InlineData("service ${serviceaccount.name} ? serviceaccount.namespace==default and serviceaccount.name!=vault", "service:web")]
    [InlineData("service ${serviceaccount.name} ? serviceaccount.namespace!=default", "nothing")]
    public void Service_accounts_have_fields(string rule, string expected) => Assert.Equal(expected, Login(s_kubernetes, rule));

    [Theory]
    [InlineData("service ${entity_name}-${entity_tags.team-name} ? entity_tags.team == red and entity_path == `/shop/`", "service:web-blue")]
    [InlineData("service ${account_id}x ? account_id == 2", "nothing")]
    public void Entities_of_aws_have_fields(string rule, string expected) => Assert.Equal(expected, Login(s_aws, rule));
}
