using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;

namespace Praetor.Core.State.Acl;

/// <summary>What a binding rule does for a login. If both are null, its selector does not match.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Binding">What the login gets.</param>
/// <param name="Refusal">Error text if the rule gives an invalid name. The login is refused then.</param>
public sealed record LoginOutcome(BindingRule Rule, LoginBinding? Binding = null, string? Refusal = null);

/// <summary>Collects what the binding rules of an auth method grant to a login (acl 5.6). Pure.</summary>
public static class LoginGrants
{
    /// <summary>Applies all rules with a matching selector. Ignores roles and policies that do not exist.</summary>
    /// <param name="login">The login.</param>
    /// <param name="authMethod">Name of the auth method.</param>
    /// <param name="tables">The tables of access control.</param>
    /// <param name="datacenter">Datacenter of node identities.</param>
    /// <param name="token">A token with the grants only; null if there are none, so that the login must be refused.</param>
    /// <param name="refusal">Error text if a rule gives an invalid name.</param>
    public static bool TryCollect(LoginFields login, string authMethod, AclTables tables, string datacenter, out AclToken? token, [NotNullWhen(false)] out string? refusal)
    {
        token = null;
        var bound = new List<LoginBinding>();
        refusal = null;
        foreach (LoginOutcome outcome in Outcomes(login, authMethod, tables))
        {
            refusal = outcome.Refusal;
            if (refusal is not null)
                return false;
            if (outcome.Binding is { } binding)
                bound.Add(binding);
        }

        ILookup<string, LoginBinding> byType = bound.Distinct().ToLookup(static binding => binding.Type);
        var granted = new AclToken
        {
            ServiceIdentities = [.. byType["service"].Select(static binding => new ServiceIdentity(binding.Name, []))],
            NodeIdentities = [.. byType["node"].Select(binding => new NodeIdentity(binding.Name, datacenter))],
            TemplatedPolicies = [.. byType["templated-policy"].Select(static binding => new TemplatedPolicy(AclTemplate.Find(binding.Name)!.Id, binding.Name, binding.Variable, []))],
            RoleIds = [.. byType["role"].Select(binding => tables.FindRoleByName(binding.Name)?.Id).OfType<string>().Distinct()],
            PolicyIds = [.. byType["policy"].Select(binding => tables.FindPolicyByName(binding.Name)?.Id).OfType<string>().Distinct()],
        };
        if (granted.ServiceIdentities.Count + granted.NodeIdentities.Count + granted.TemplatedPolicies.Count + granted.RoleIds.Count + granted.PolicyIds.Count > 0)
            token = granted;
        return true;
    }

    /// <summary>Applies the binding rules of an auth method one after another.</summary>
    public static IEnumerable<LoginOutcome> Outcomes(LoginFields login, string authMethod, AclTables tables) =>
        tables.BindingRules.All().Where(rule => rule.AuthMethod.Equals(authMethod, StringComparison.OrdinalIgnoreCase)).Select(rule =>
            !Matches(rule.Selector, login) ? new LoginOutcome(rule)
            : LoginBinding.TryBind(rule, login, out LoginBinding? binding, out string? refusal) ? new LoginOutcome(rule, binding)
            : new LoginOutcome(rule, Refusal: refusal));

    /// <summary>Returns why a selector is invalid for logins like the example, or null.</summary>
    public static string? SelectorRefusal(string expression, LoginFields example)
    {
        RegexUse regexes = RegexUse.Plain with { IsBounded = true };
        return Filter.TryCompile(expression, example.Schema, out _, out FilterRefusal? refusal, regexes) ? null : refusal.Detail;
    }

    /// <summary>True if the selector matches. One that is invalid or takes too long does not.</summary>
    public static bool Matches(string expression, LoginFields login)
    {
        try
        {
            return Filter.TryCompile(expression, login.Schema, out Filter<LoginFields>? selector, out _) && selector.Matches(login);
        }
        catch (RegexMatchTimeoutException)
        {
            return false;
        }
    }
}
