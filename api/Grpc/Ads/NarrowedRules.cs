using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Reworks the rules of Envoy's RBAC for a chain that cannot evaluate all of them. Pure: each result is a new object.</summary>
internal static class NarrowedRules
{
    private const string Deny = "DENY";

    /// <summary>Returns rules that deny every call.</summary>
    public static JsonObject Closed() => [];

    /// <summary>Returns rules without the conditions that a chain cannot test.</summary>
    /// <param name="rules">The rules.</param>
    /// <param name="isUnknown">Is given the digest of a key in the metadata.</param>
    /// <param name="admits">Whether each such condition counts in favour of a call, or against it.</param>
    public static JsonObject AssumingUnknown(JsonObject rules, Predicate<string> isUnknown, bool admits)
    {
        void Settle(JsonNode? node, Rule rule, bool holds)
        {
            if (node is JsonObject condition && GuardedRoutes.KeyReadBy(condition) is { } key && isUnknown(key))
            {
                condition.Become(holds ? Rule.Always() : rule.Not(Rule.Always()));
                return;
            }

            foreach (JsonNode? item in (node as JsonArray)?.ToArray() ?? [])
                Settle(item, rule, holds);
            foreach ((string field, JsonNode? value) in (node as JsonObject)?.ToArray() ?? [])
                Settle(value, rule, rule.IsNegation(field) ? !holds : holds);
        }

        JsonObject made = rules.Copy();
        bool holds = admits != (rules.Text("action") == Deny);
        foreach (JsonObject policy in PoliciesOf(made))
        {
            Settle(policy["permissions"], Rule.Permissions, holds);
            Settle(policy["principals"], Rule.Principals, holds);
        }

        return made;
    }

    /// <summary>Returns rules that admit what both admit. Adding the same rules again changes nothing.</summary>
    public static JsonObject Both(JsonObject one, JsonObject other)
    {
        if (JsonNode.DeepEquals(one, other))
            return one.Copy();
        var policies = new JsonObject();
        foreach (JsonObject policy in DenialsOf(one).Concat(DenialsOf(other)))
            policies[$"denied-{GuardedRoutes.Digest(policy.ToJsonString())}"] = policy;
        return Messages.Message(("action", Deny), ("policies", Messages.IfFilled(policies)));
    }

    private static IEnumerable<JsonObject> PoliciesOf(JsonObject rules) =>
        (rules["policies"] as JsonObject ?? []).Select(static each => each.Value).OfType<JsonObject>();

    /// <summary>Returns policies that match the calls which some rules deny. No caller is in two policies of rules that allow.</summary>
    private static IEnumerable<JsonObject> DenialsOf(JsonObject rules)
    {
        static IEnumerable<JsonObject> Copies(JsonObject policy, string field) => policy.Items(field).Select(Patches.Shapes.Copy);

        JsonObject[] policies = [.. PoliciesOf(rules)];
        if (rules.Text("action") == Deny)
            return policies.Select(Patches.Shapes.Copy);
        JsonObject known = Rule.Principals.Any(policies.SelectMany(static each => Copies(each, "principals")));
        List<JsonObject> denials = [RbacRules.ForAllRequests([Rule.Principals.Not(known)])!];
        foreach (JsonObject policy in policies.Where(static each => !each.Items("permissions").Any(static test => test.ContainsKey("any"))))
        {
            JsonObject others = Rule.Permissions.Not(Rule.Permissions.Any(Copies(policy, "permissions")));
            denials.Add(Messages.Message(("permissions", Messages.Repeated(others)), ("principals", policy["principals"]!.DeepClone())));
        }

        return denials;
    }
}
