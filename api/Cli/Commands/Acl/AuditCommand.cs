using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Client;
using Praetor.Core.Acl;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl audit: what an operator should look at. Consul does not have it.</summary>
internal sealed class AuditCommand : AclCommand
{
    /// <summary>Begins a variable in the name that a binding rule gives.</summary>
    private const string Variable = "${";

    /// <inheritdoc/>
    public override string Usage => "acl audit [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints management tokens, tokens without permissions, and policies and roles that nothing refers to.

            $ consul acl audit
        """;

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(AclCall call)
    {
        var tokens = await ListAsync(call, AclKind.Token).ConfigureAwait(false);
        var policies = await ListAsync(call, AclKind.Policy).ConfigureAwait(false);
        var roles = await ListAsync(call, AclKind.Role).ConfigureAwait(false);
        var rules = await ListAsync(call, AclKind.BindingRule).ConfigureAwait(false);

        string management = AclBuiltIn.GlobalManagement.Id;
        HashSet<string> managers = [.. roles.Where(role => Links(role, "Policies").Contains(management)).Select(static role => role.Text("ID"))];
        HashSet<string> usedPolicies = [.. tokens.Concat(roles).SelectMany(static owner => Links(owner, "Policies"))];
        HashSet<string> usedRoles = [.. tokens.SelectMany(static token => Links(token, "Roles"))];

        var page = new AclPage(withMeta: false);
        void Tokens(string title, Func<JsonElement, bool> isMeant) =>
            page.Section(title, [.. tokens.Where(isMeant)], token => page.Line($"{token.Text("AccessorID")} - {token.Text("Description")}"));
        void Unused(string title, List<JsonElement> items, HashSet<string> used, string bindType) => page.Section(title,
            [.. items.Where(item => !used.Contains(item.Text("ID")) && !item.Text("ID").StartsWith(AclBuiltIn.ReservedIds, StringComparison.Ordinal) && !rules.Exists(rule => Binds(rule, bindType, item.Text("Name"))))],
            item => page.Line($"{item.Text("ID")} - {item.Text("Name")}"));

        Tokens("Tokens that may do everything:", token => Links(token, "Policies").Contains(management) || managers.Overlaps(Links(token, "Roles")));
        Tokens("Tokens that may do nothing:", static token => AclGrants.Read(token).IsEmpty && token.Text("AccessorID") != AclBuiltIn.AnonymousAccessor);
        Unused("Policies that nothing refers to:", policies, usedPolicies, "policy");
        Unused("Roles that nothing refers to:", roles, usedRoles, "role");
        call.Io.Out.Write(page.ToString());
        return ExitCode.Success;
    }

    private static async Task<List<JsonElement>> ListAsync(AclCall call, AclKind kind) =>
        [.. (await call.GetAsync(new ApiQuery(kind.ListPath), $"Failed to retrieve the {kind.Noun} list").ConfigureAwait(false)).Elements()];

    private static IEnumerable<string> Links(JsonElement owner, string name) => owner.Field(name).Elements().Select(static link => link.Text("ID"));

    /// <summary>Whether a login can give the policy or role of that name. A name with a variable can become any that begins the same way.</summary>
    private static bool Binds(JsonElement rule, string type, string name)
    {
        string bound = rule.Text("BindName");
        int variable = bound.IndexOf(Variable, StringComparison.Ordinal);
        return rule.Text("BindType") == type && (variable < 0 ? bound == name : name.StartsWith(bound[..variable], StringComparison.Ordinal));
    }
}
