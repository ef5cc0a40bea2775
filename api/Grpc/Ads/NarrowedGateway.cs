using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Ads.GuardedRoutes;

namespace Praetor.Api.Grpc.Ads;

/// <summary>Reworks the routes of an API gateway for a chain that lacks a filter of the new listener (dataplane 5.4). Pure.</summary>
internal static class NarrowedGateway
{
    /// <summary>Returns a virtual host that answers all requests with 503.</summary>
    public static JsonObject ClosedHost(string name, string[] domains)
    {
        JsonArray? routes = Messages.Repeated(Unavailable(Messages.Message(("prefix", "/"))));
        return Messages.Message(("name", name), ("domains", Messages.Strings(domains)), ("routes", routes));
    }

    /// <summary>Lets the chain follow the new routes as far as that admits nothing which relies on what it lacks.</summary>
    /// <param name="made">The new routes, which are changed.</param>
    /// <param name="last">The last routes of the chain; null if they are not known.</param>
    /// <param name="missing">What it lacks.</param>
    public static void Apply(JsonObject made, JsonObject? last, MissingFilters missing)
    {
        // Without the last routes all would count as new, which only a required extension justifies.
        bool holdsBack = last is null ? missing.IsRequiredAmong : missing.IsGuardAmong;
        foreach (JsonObject host in made.Items("virtualHosts"))
        {
            JsonObject[] earlier = [.. last.Items("virtualHosts").FirstOrDefault(each => NameOf(each) == NameOf(host)).Items("routes")];
            ILookup<string, JsonObject> byMatch = earlier.ToLookup(MatchOf);
            foreach (JsonObject route in host.Items("routes").Where(IsOpen).ToArray())
            {
                JsonObject? same = byMatch[MatchOf(route)].FirstOrDefault();
                Narrow(route, same, missing);
                if (same is null && holdsBack)
                    HoldBack(route, missing);
            }

            if (missing.IsRequiredAmong)
                CloseDeletedRoutes(host, earlier);
        }

        if (missing.IsRequiredAmong)
            CloseDeletedHosts(made, last);
    }

    private static JsonObject Unavailable(JsonNode match) =>
        Messages.Message(("match", match.DeepClone()), ("directResponse", Messages.Message(("status", 503))));

    private static string NameOf(JsonObject host) => $"{host["domains"]![0]}";

    private static bool IsOpen(JsonObject route) => route.ContainsKey("route");

    private static bool Refuses(JsonObject route) => !IsOpen(route) || RulesIn(route) is not null;

    private static string MatchOf(JsonObject route) => $"{IsOpen(route)} {route["match"]!.ToJsonString()}";

    /// <summary>Holds back a route that the last ones lack, because it may rely on a missing extension.</summary>
    private static void HoldBack(JsonObject route, MissingFilters missing)
    {
        // Without it, its calls go where they went before. One that asks for tokens must refuse those without.
        if (RulesIn(route) is null)
            route.Parent!.AsArray().Remove(route);
        else if (missing.IsRequiredAmong)
            route.Become(Unavailable(route["match"]!));
    }

    /// <summary>Changes the tokens of one route, given the same in the last routes if these have it.</summary>
    private static void Narrow(JsonObject route, JsonObject? earlier, MissingFilters missing)
    {
        JsonObject? before = RulesIn(earlier), rules = RulesIn(route);
        if (JsonNode.DeepEquals(before, rules))
            return;
        JsonObject? testable = rules is null ? null : NarrowedRules.AssumingUnknown(rules, missing.IsUnknown, admits: false);
        // The route may ask for fewer tokens only because the extension now judges its calls.
        if (before is not null && missing.IsGuardAmong)
            SetRules(route, testable is null ? before : NarrowedRules.Both(before, testable));
        else if (testable is not null)
            SetRules(route, testable);
    }

    /// <summary>Puts a refusal in the place of each deleted route that refused calls. These would go on to a wider one.</summary>
    private static void CloseDeletedRoutes(JsonObject host, JsonObject[] earlier)
    {
        JsonArray routes = host.ListAt("routes");
        ILookup<string, JsonObject> present = routes.OfType<JsonObject>().ToLookup(MatchOf);
        int place = routes.Count;
        for (int at = earlier.Length - 1; at >= 0; at--)
        {
            if (present[MatchOf(earlier[at])].FirstOrDefault() is { } kept)
                place = routes.IndexOf(kept);
            else if (Refuses(earlier[at]))
                routes.Insert(place, Unavailable(earlier[at]["match"]!));
        }
    }

    /// <summary>The same for deleted hosts, whose calls would go on to a wildcard. Envoy refuses a domain that is there twice.</summary>
    private static void CloseDeletedHosts(JsonObject made, JsonObject? last)
    {
        static IEnumerable<string> DomainsOf(JsonObject host) => host["domains"]!.AsArray().Select(static domain => $"{domain}");

        HashSet<string> taken = new(made.Items("virtualHosts").SelectMany(DomainsOf), StringComparer.OrdinalIgnoreCase);
        foreach (JsonObject host in last.Items("virtualHosts").Where(static each => each.Items("routes").Any(Refuses)))
        {
            string[] free = [.. DomainsOf(host).Where(taken.Add)];
            if (free.Length > 0)
                made.ListAt("virtualHosts").Add((JsonNode)ClosedHost(free[0], free));
        }
    }
}
