using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Tests.State.Acl;

/// <summary>Commands of access control for <see cref="CommandExamples"/>.</summary>
internal static class AclExamples
{
    private const string First = "11111111-1111-1111-1111-111111111111";
    private const string Second = "22222222-2222-2222-2222-222222222222";
    private const string Third = "33333333-3333-3333-3333-333333333333";

    private static readonly DateTimeOffset s_time = new(2026, 11, 20, 21, 9, 54, TimeSpan.Zero);

    private static readonly AclPolicyRecord s_policy =
        new() { Id = First, Name = "Policy", Description = "d", Rules = "acl = \"read\"", Datacenters = ["dc1", "dc2"], CreateIndex = 1, ModifyIndex = 2 };

    private static readonly AclRole s_role = new()
    {
        Id = First,
        Name = "Role",
        Description = "d",
        PolicyIds = [First],
        ServiceIdentities = [new("web", ["dc1"]), new("db", [])],
        NodeIdentities = [new("n1", "dc1")],
        TemplatedPolicies = [new("00000000-0000-0000-0000-000000000003", "builtin/service", "api", ["dc1"])],
        CreateIndex = 3,
        ModifyIndex = 4,
    };

    private static readonly AuthMethod s_method = new()
    {
        Name = "Method",
        Type = "jwt",
        DisplayName = "M",
        Description = "d",
        MaxTokenTtlNs = 300_000_000_000,
        TokenLocality = "global",
        ConfigJson = "{\"a\":1}",
        CreateIndex = 5,
        ModifyIndex = 6,
    };

    private static readonly AclToken s_token = new()
    {
        AccessorId = First,
        SecretId = Second,
        Description = "d",
        PolicyIds = s_role.PolicyIds,
        RoleIds = [First],
        ServiceIdentities = s_role.ServiceIdentities,
        NodeIdentities = s_role.NodeIdentities,
        TemplatedPolicies = s_role.TemplatedPolicies,
        IsLocal = true,
        AuthMethod = "Method",
        ExpirationTime = s_time.AddMinutes(5),
        CreateTime = s_time,
        CreateIndex = 7,
        ModifyIndex = 8,
    };

    private static readonly BindingRule s_rule = new()
    {
        Id = First,
        Description = "d",
        AuthMethod = "Method",
        Selector = "a == b",
        BindType = "templated-policy",
        BindName = "builtin/service",
        BindVariable = "${value.name}",
        CreateIndex = 9,
        ModifyIndex = 10,
    };

    public static IEnumerable<(string Name, CommandBuffer Command)> All() =>
    [
        ("all", new SetPolicy(s_policy, AclWrite.Create).Encode()),
        ("none", new SetPolicy(new AclPolicyRecord(), AclWrite.Update).Encode()),
        ("all", new SetRole(s_role, AclWrite.Create).Encode()),
        ("none", new SetRole(new AclRole(), AclWrite.Update).Encode()),
        ("all", new SetAuthMethod(s_method).Encode()),
        ("none", new SetAuthMethod(new AuthMethod()).Encode()),
        ("all", new SetToken(s_token, AclWrite.Put).Encode()),
        ("none", new SetToken(new AclToken(), AclWrite.Update).Encode()),
        ("all", new SetBindingRule(s_rule, AclWrite.Create).Encode()),
        ("none", new SetBindingRule(new BindingRule(), AclWrite.Update).Encode()),
        ("all", new BootstrapAcl(new AclToken { AccessorId = Third, SecretId = "secret" }, ResetIndex: 5).Encode()),
        ("all", new DeleteTokens([Second, Third]).Encode()),
        ("none", new DeleteTokens([]).Encode()),
        ("all", new DeletePolicy(Second).Encode()),
        ("all", new DeleteRole(Second).Encode()),
        ("all", new DeleteAuthMethod("").Encode()),
        ("all", new DeleteBindingRule(Second).Encode()),
    ];
}
