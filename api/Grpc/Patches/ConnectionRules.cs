using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>
/// Turns RBAC rules for requests into rules for connections, which admit a caller only if each of its requests would pass
/// (dataplane 5.4; step 2). The network filter sees no path, header or JWT: left as they are, rules that deny would never match.
/// </summary>
internal static class ConnectionRules
{
    public static JsonObject Of(JsonObject requestRules)
    {
        JsonObject rules = requestRules.Copy();
        if (rules["policies"] is not JsonObject policies)
            return rules;
        bool denies = rules.Text("action") == "DENY";
        var dropped = new List<string>();
        foreach ((string name, JsonNode? node) in policies)
        {
            var policy = (JsonObject)node!;
            if (!denies && !policy.Items("permissions").Any(static permission => permission["any"] is not null))
                dropped.Add(name);
            policy["permissions"] = new JsonArray(Rule.Always());
            policy["principals"] = new JsonArray([.. policy.Items("principals").Select(principal => Known(principal, denies))]);
        }

        foreach (string name in dropped)
            policies.Remove(name);
        return rules;
    }

    /// <summary>Copies a principal. Each test of a request in it gives way to the answer that is assumed.</summary>
    private static JsonObject Known(JsonObject principal, bool assumed)
    {
        if (principal["authenticated"] is not null || principal["any"] is not null)
            return principal.Copy();
        if (principal["notId"] is JsonObject negated)
            return Rule.Principals.Not(Known(negated, !assumed));
        foreach (string set in (string[])["andIds", "orIds"])
        {
            if (principal[set] is JsonObject members)
                return Message((set, Message(("ids", new JsonArray([.. members.Items("ids").Select(id => Known(id, assumed))])))));
        }

        return assumed ? Rule.Always() : Rule.Principals.Not(Rule.Always());
    }
}
