using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>Writes which rules decide about a right as JSON (ui 4.11).</summary>
/// <param name="tables">The tables of access control.</param>
/// <param name="roles">Roles through which policies can come.</param>
internal sealed class ExplanationJson(AclTables tables, IReadOnlyList<AclRole> roles)
{
    /// <summary>Writes the fields of an explanation.</summary>
    public void Fields(GoJsonWriter json, AclExplanation why)
    {
        json.Member("Allow"u8, why.IsAllowed);
        Rule(json, why);
        json.Name("Others"u8);
        json.List(why.Others, (json, other) => Source(json, why.Right, other));
        Default(json, why.AllowsByDefault);
        json.Member("Merged"u8, why.Others.Any(other => other.Rule.Kind == why.Decisive?.Rule.Kind && other.Rule.Name == why.Decisive.Rule.Name));
    }

    /// <summary>Writes the rule that decides; null for the default policy.</summary>
    public void Rule(GoJsonWriter json, AclExplanation why)
    {
        json.Name("Rule"u8);
        if (why.Decisive is { } decisive)
            Source(json, why.Right, decisive);
        else
            json.Null();
    }

    /// <summary>Writes the default policy.</summary>
    public static void Default(GoJsonWriter json, bool isAllowed) => json.Member("Default"u8, isAllowed ? "allow" : "deny");

    private void Source(GoJsonWriter json, AclRight right, AclSource source)
    {
        (AclPolicy policy, AclRule rule) = source;
        bool isOnIntentions = right.Resource == AclResource.Intention && rule.Intentions != AclLevel.None;
        json.BeginObject();
        json.Member("Kind"u8, rule.Kind);
        json.Member("Label"u8, rule.Name);
        json.Member("Level"u8, (isOnIntentions ? rule.Intentions : rule.Level).Word());
        json.Name("Policy"u8);
        json.BeginObject();
        json.Member("ID"u8, policy.Id);
        json.Member("Name"u8, policy.Title);
        json.EndObject();
        json.Name("Via"u8);
        json.StringListOrEmpty([.. roles.Where(role => tables.OwnPoliciesOf(role).Any(own => own.Id == policy.Id)).Select(static role => $"role {role.Name}")]);
        json.EndObject();
    }
}
