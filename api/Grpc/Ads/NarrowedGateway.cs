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
        if (holdsBack)
            AddDeletedHosts(made, last);
        foreach (JsonObject host in made.Items("virtualHosts").Where(static each => each.ContainsKey("routes")))
        {
            JsonObject[] earlier = [.. HostFor(NameOf(host), last).Items("routes")];
            host["routes"] = new JsonArray([.. Follow([.. host.Items("routes").Select(Patches.Shapes.Copy)], earlier, missing, holdsBack)]);
        }
    }

    private static List<JsonObject> Follow(JsonObject[] routes, JsonObject[] earlier, MissingFilters missing, bool holdsBack)
    {
        ILookup<string, JsonObject> byMatch = earlier.ToLookup(MatchOf);
        HashSet<string> present = [.. routes.Select(MatchOf)];
        HashSet<JsonObject> deleted = [.. earlier.Where(each => !present.Contains(MatchOf(each)))];
        HashSet<JsonObject> shadowed = [];
        List<JsonObject> made = [];
        void Add(JsonObject route)
        {
            made.Add(route);
            shadowed.UnionWith(byMatch[MatchOf(route)]);
        }

        foreach (JsonObject route in routes)
        {
            JsonObject? same = byMatch[MatchOf(route)].FirstOrDefault();
            Narrow(route, same, missing);
            // A route that the last ones lack may rely on a missing extension. It gets only the calls of those that it replaces.
            bool isHeldBack = IsOpen(route) && same is null && holdsBack && (RulesIn(route) is null || missing.IsRequiredAmong);
            // The calls that a deleted route has refused would go on to a wider one.
            bool Matters(JsonObject each) => deleted.Contains(each) && (isHeldBack ? IsOpen(each) : Refuses(each));

            if (deleted.Count > 0 && (isHeldBack || (IsOpen(route) && missing.IsRequiredAmong)))
            {
                List<JsonObject> rivals = [.. earlier.TakeWhile(each => each != same)
                    .Where(each => !shadowed.Contains(each) && RouteOverlap.IsPossible(MatchIn(route), MatchIn(each)))];
                foreach (JsonObject part in rivals.Take(rivals.FindLastIndex(Matters) + 1).SelectMany(each => Shared(route, each)))
                {
                    // These routes are the last ones of the next change, so those that no call reaches would multiply.
                    if (!made.Exists(each => RouteOverlap.Includes(MatchIn(each), MatchIn(part))))
                        Add(part);
                }
            }

            // Without it, its other calls go where they went before. One that asks for tokens must refuse those without.
            if (!isHeldBack)
                Add(route);
            else if (RulesIn(route) is not null)
                Add(Unavailable(route["match"]!));
        }

        return made;
    }

    /// <summary>Returns routes for the calls that a route has in common with an earlier one. They must satisfy both.</summary>
    private static JsonObject[] Shared(JsonObject route, JsonObject earlier)
    {
        bool rewrites = IsOpen(earlier) && route["route"]!["prefixRewrite"] is not null;
        JsonObject match = RouteOverlap.Of(MatchIn(route), MatchIn(earlier), rewrites, out bool isWhole);
        JsonObject made = IsOpen(earlier) ? route.Copy().With(("match", match)) : Unavailable(match);
        if (RulesIn(earlier) is { } before)
            SetRules(made, RulesIn(route) is { } rules ? NarrowedRules.Both(before, rules) : before);
        return isWhole || !Refuses(earlier) ? [made] : [made, Unavailable(RouteOverlap.Rest(MatchIn(route), MatchIn(earlier)))];
    }

    private static JsonObject Unavailable(JsonNode match) =>
        Messages.Message(("match", match.DeepClone()), ("directResponse", Messages.Message(("status", 503))));

    private static string NameOf(JsonObject host) => $"{host["domains"]![0]}";

    private static IEnumerable<string> DomainsOf(JsonObject host) => host["domains"]!.AsArray().Select(static domain => $"{domain}");

    private static JsonObject MatchIn(JsonObject route) => route["match"]!.AsObject();

    private static bool IsOpen(JsonObject route) => route.ContainsKey("route");

    private static bool Refuses(JsonObject route) => !IsOpen(route) || RulesIn(route) is not null;

    private static string MatchOf(JsonObject route) => $"{IsOpen(route)} {route["match"]!.ToJsonString()}";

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

    /// <summary>Returns the virtual host that takes the calls for a domain: its own, or that of the longest wildcard.</summary>
    private static JsonObject? HostFor(string domain, JsonObject? routes)
    {
        int Fit(string other)
        {
            if (other.Equals(domain, StringComparison.OrdinalIgnoreCase))
                return int.MaxValue;
            return other is ['*', .. var end] && domain.EndsWith(end, StringComparison.OrdinalIgnoreCase) ? other.Length : 0;
        }

        return routes.Items("virtualHosts").Where(host => DomainsOf(host).Max(Fit) > 0).MaxBy(host => DomainsOf(host).Max(Fit));
    }

    /// <summary>Gives each deleted host the routes of the wildcard that now has its calls, so that these meet its own last ones.</summary>
    private static void AddDeletedHosts(JsonObject made, JsonObject? last)
    {
        // Envoy refuses a domain that is there twice.
        HashSet<string> taken = new(made.Items("virtualHosts").SelectMany(DomainsOf), StringComparer.OrdinalIgnoreCase);
        foreach (JsonObject host in last.Items("virtualHosts").Where(each => !taken.Contains(NameOf(each))))
        {
            if (HostFor(NameOf(host), made) is not { } wider)
                continue;
            string[] free = [.. DomainsOf(host).Where(taken.Add)];
            made.ListAt("virtualHosts").Add((JsonNode)wider.Copy().With(("name", free[0]), ("domains", Messages.Strings(free))));
        }
    }
}
