using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>What a binding rule grants to a login (acl 5.6).</summary>
/// <param name="Type">The rule's bind type.</param>
/// <param name="Name">Name of the service, node, role, policy or template.</param>
/// <param name="Variable">Value for the variable of a template; empty for none.</param>
public sealed partial record LoginBinding(string Type, string Name, string Variable)
{
    /// <summary>False for a role or policy that does not exist. Logins do not get it.</summary>
    public bool Exists(AclTables tables) => Type switch
    {
        "role" => tables.FindRoleByName(Name) is not null,
        "policy" => tables.FindPolicyByName(Name) is not null,
        _ => true,
    };

    /// <summary>Returns why a rule is refused, or null.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="example">A login with all fields that the auth method can have.</param>
    public static string? Refusal(BindingRule rule, LoginFields example)
    {
        if (LoginGrants.SelectorRefusal(rule.Selector, example) is { } selector)
            return $"invalid Binding Rule: Selector is invalid: {selector}";
        if (rule.BindType.Length == 0)
            return "Invalid Binding Rule: no BindType is set";
        if (rule.BindName.Length == 0)
            return "Invalid Binding Rule: no BindName is set";
        if (rule.BindVariable is not null && rule.BindType != "templated-policy")
            return "invalid Binding Rule: BindVars cannot be set when bind type is not templated-policy.";
        const string Invalid = "Invalid Binding Rule: invalid BindName or BindVars: ";
        if (rule.BindType is not ("service" or "node" or "role" or "policy" or "templated-policy"))
            return $"{Invalid}invalid Binding Rule: unknown BindType {GoQuote.Quote(rule.BindType)}";
        return TryBind(rule, example, out _, out string? wrong) ? null : $"{Invalid}failed to validate bindType {GoQuote.Quote(rule.BindType)}: {wrong}";
    }

    /// <summary>Applies a rule to a login that its selector matches. Returns false with a refusal if the resulting names are invalid.</summary>
    public static bool TryBind(BindingRule rule, LoginFields login, [NotNullWhen(true)] out LoginBinding? binding, [NotNullWhen(false)] out string? refusal)
    {
        binding = null;
        bool isTemplate = rule.BindType == "templated-policy";
        try
        {
            string Render(string text) => text.Contains("${", StringComparison.Ordinal) ? new Interpolation(text).Render(login) : text;
            binding = new LoginBinding(rule.BindType, isTemplate ? rule.BindName : Render(rule.BindName), Render(rule.BindVariable ?? ""));
        }
        catch (InterpolationException wrong)
        {
            refusal = $"error interpreting template: {wrong.Message}";
            return false;
        }

        refusal = isTemplate ? TemplateRefusal(binding, rule.BindVariable is not null) : IsValidName(binding) ? null : $"invalid bind name: {GoQuote.Quote(binding.Name)}";
        return refusal is null;
    }

    private static string? TemplateRefusal(LoginBinding binding, bool hasVariable) =>
        AclTemplate.Find(binding.Name) is not { } template ? $"Bind name for templated-policy bind type does not match existing template name: {binding.Name}"
        : template.Refusal(hasVariable ? binding.Variable : null) is { } wrong ? $"templated policy failed validation: {wrong}"
        : null;

    private static bool IsValidName(LoginBinding binding) => binding.Type is "service" or "node"
        ? AclTemplate.IsIdentityName(binding.Name)
        : LinkName().IsMatch(binding.Name) && (binding.Type == "policy" || !binding.Name.Contains('/', StringComparison.Ordinal));

    /// <summary>Valid names of policies. Names of roles have no slash.</summary>
    [GeneratedRegex(@"^[A-Za-z0-9\-_]+\/?[A-Za-z0-9\-_]*\z")]
    private static partial Regex LinkName();
}
