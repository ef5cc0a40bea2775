using Praetor.Api.Cli.Commands.Acl.Logins;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Commands.Acl.Policies;
using Praetor.Api.Cli.Commands.Acl.Tokens;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>All commands below <c>acl</c> (acl 11).</summary>
internal static class AclCommands
{
    /// <summary>The commands for the tree.</summary>
    public static IEnumerable<CommandEntry> All =>
    [
        new("acl", "Interact with Consul's ACLs", Group),
        new("acl audit", "Lists risky tokens and unused policies", () => new AuditCommand()),
        new("acl bootstrap", "Bootstrap Consul's ACL system", () => new BootstrapCommand()),
        new("acl explain", "Tells which rule allows or denies something", () => new ExplainCommand()),
        new("acl set-agent-token", "Assign tokens for the Consul Agent's usage", () => new SetAgentTokenCommand()),
        .. Of(AclKind.AuthMethod, "ACL auth method", () => new AuthMethodCreateCommand(), () => new AuthMethodUpdateCommand()),
        .. Of(AclKind.BindingRule, "ACL binding rule", () => new BindingRuleCreateCommand(), () => new BindingRuleUpdateCommand()),
        .. Of(AclKind.Policy, "ACL policy", () => new PolicyCreateCommand(), () => new PolicyUpdateCommand()),
        .. Of(AclKind.Role, "ACL role", () => new RoleCreateCommand(), () => new RoleUpdateCommand()),
        new("acl templated-policy", "Manage Consul's ACL templated policies", TemplateGroup),
        new("acl templated-policy list", "Lists ACL templated policies", () => new TemplateListCommand()),
        new("acl templated-policy preview", "Preview the policy rendered by the ACL templated policy", () => new TemplatePreviewCommand()),
        new("acl templated-policy read", "Read an ACL Templated Policy", () => new TemplateReadCommand()),
        .. Of(AclKind.Token, "ACL token", () => new TokenCreateCommand(), () => new TokenUpdateCommand()),
        new("acl token clone", "Clone an ACL token", () => new TokenCloneCommand()),
    ];

    private static CommandEntry[] Of(AclKind kind, string name, Func<CliCommand> create, Func<CliCommand> update) =>
    [
        new($"acl {kind.Word}", $"Manage Consul's {Plural(name)}", () => KindGroup(kind)),
        new($"acl {kind.Word} create", $"Create an {name}", create),
        new($"acl {kind.Word} delete", $"Delete an {name}", () => new AclDeleteCommand(kind)),
        new($"acl {kind.Word} list", $"List {Plural(name)}", () => new AclListCommand(kind)),
        new($"acl {kind.Word} read", $"Read an {name}", kind == AclKind.Token ? () => new TokenReadCommand() : () => new AclReadCommand(kind)),
        new($"acl {kind.Word} update", $"Update an {name}", update),
    ];

    internal static string Plural(string name) => name.EndsWith('y') ? $"{name[..^1]}ies" : $"{name}s";

    private static GroupCommand Group() => new("acl <subcommand> [options] [args]", """
        Says who may do what: tokens, the policies and roles that they are linked to, and logins.

        Create the initial management token:

            $ consul acl bootstrap

        Create a policy, and a token for it:

            $ consul acl policy create -name "kv-readers" -rules 'key_prefix "" { policy = "read" }'
            $ consul acl token create -policy-name "kv-readers"

        Every sub-command explains itself with -h.
        """);

    private static GroupCommand KindGroup(AclKind kind) => new($"acl {kind.Word} <subcommand> [options] [args]", $"""
        Creates, reads, changes and deletes {Plural(kind.Noun)}.

            $ consul acl {kind.Word} list

        Every sub-command explains itself with -h.
        """);

    private static GroupCommand TemplateGroup() => new("acl templated-policy <subcommand> [options] [args]", """
        Shows the templated policies: rules that a token gets for one service or node.

            $ consul acl templated-policy preview -name "builtin/service" -var "name:api"

        Every sub-command explains itself with -h.
        """);
}
