using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using static Praetor.Api.Grpc.Ads.GuardedRoutes;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Makes the routes for names that have left the configuration (dataplane 5.4). The listener that asks for one may only drain, or may
/// take all new connections while Envoy refuses or warms its successor. So it follows every change that admits less. Immutable.
/// A name such as <c>public_listener/with-rbac-A-B</c> has a family, and then lists the chain's filters as the items rbac, A and B.
/// </summary>
/// <param name="kind">Of the proxy.</param>
/// <param name="shared">Encodes.</param>
/// <param name="resources">The present configuration.</param>
/// <param name="present">Its routes with rules.</param>
/// <param name="intentions">The rules of its entrances, as JSON by family.</param>
internal sealed class RouteStandIns(
    string kind, AdsResources shared, XdsResource[] resources, List<PresentRoutes> present, Dictionary<string, string> intentions)
{
    /// <summary>Each deny adds to the rules of an older name. Beyond these bounds the last rules are forgotten.</summary>
    private const int MaxGrowthFactor = 8, MaxGrowthBytes = 256 << 10;

    private bool IsApiGateway => kind == ServiceKinds.ApiGateway;

    /// <summary>Returns the routes for an older name; null if it is to keep what it has.</summary>
    public XdsResource? For(OlderRoutes older)
    {
        string family = FamilyOf(older.Name);
        if (present.Find(each => each.Family == family) is { } successor && Find(XdsType.Route, successor.Name) is { } routes)
            return Following(older, ItemsOf(older.Name), successor, routes);
        bool isPublic = ArePublic(older.Name);
        string? rules = intentions.GetValueOrDefault(isPublic ? EntranceName.Public : family);
        if (IsGone(family) || (isPublic && rules is null))
            return shared.ClosedRoutes(older.Name);
        return rules is null ? null : Denying(older, rules);
    }

    /// <summary>True if an older name belongs to an entrance that has gone, such as a named port.</summary>
    public bool IsOrphan(string name) => FamilyOf(name) is var family && !present.Exists(each => each.Family == family) && IsGone(family);

    /// <summary>Returns the same for listeners that have required guards beside those of the present configuration.</summary>
    public RouteStandIns Behind(string[] guards)
    {
        PresentRoutes Guarded(PresentRoutes each) =>
            each with { Guards = [.. each.Guards, .. guards], RequiredGuards = [.. each.RequiredGuards, .. guards] };
        return new(kind, shared, resources, present.ConvertAll(Guarded), intentions);
    }

    private static JsonObject Parse(byte[] json) => JsonNode.Parse(json, documentOptions: new() { MaxDepth = 256 })!.AsObject();

    private static bool IsOvergrown(byte[] last, int presentBytes) => last.Length > ((long)MaxGrowthFactor * presentBytes) + MaxGrowthBytes;

    /// <summary>Gives a sidecar or a terminating gateway its last rules, and each new deny that the chain can test.</summary>
    private static void NarrowHosts(JsonObject made, JsonObject? last, MissingFilters missing)
    {
        JsonObject? before = RulesIn(last.Items("virtualHosts").FirstOrDefault());
        foreach (JsonObject host in made.Items("virtualHosts"))
        {
            JsonObject rules = RulesIn(host)!;
            JsonObject Testable(bool admits) => NarrowedRules.AssumingUnknown(rules, missing.IsUnknown, admits);

            if (before is null)
                SetRules(host, missing.IsRequiredAmong ? NarrowedRules.Closed() : Testable(admits: false));
            else if (!JsonNode.DeepEquals(before, rules))
                SetRules(host, NarrowedRules.Both(before, Testable(admits: true)));
        }
    }

    private XdsResource? Find(XdsType type, string name) => Array.Find(resources, each => each.Type == type && each.Name == name);

    /// <summary>Returns the successor's routes, as far as a chain with these items can follow them.</summary>
    private XdsResource? Following(OlderRoutes older, string[] listed, PresentRoutes successor, XdsResource routes)
    {
        // A chain of 0.3.0 does not tell its filters, and may lack the one for rules.
        if (kind != ServiceKinds.TerminatingGateway && !listed.Contains(Enforcer) && (routes.Rules != 0 || successor.Guards.Length > 0))
            return null;
        // The filters that only the older chain has may call clusters which have left the configuration.
        bool keepsClusters = listed.Any(item => item != Enforcer && !successor.Name.Contains(item, StringComparison.Ordinal));
        MissingFilters missing = MissingIn(listed, successor);
        if (missing is { Keys.Count: 0, IsGuardAmong: false })
            return shared.Renamed(routes, older.Name, keepsClusters);
        if (older.Last is null && IsBetterKept(older, listed, routes))
            return null;
        JsonObject made = Parse(routes.Json!);
        made["name"] = older.Name;
        JsonObject? last = older.Last?.Json is { } json && !IsOvergrown(json, routes.Json!.Length) ? Parse(json) : null;
        if (IsApiGateway)
            NarrowedGateway.Apply(made, last, missing);
        else
            NarrowHosts(made, last, missing);
        // Behind a guard, the successor may have the same name. With its version, too, it could never replace these.
        return older.Name == routes.Name ? shared.Share(XdsType.Route, made) : shared.StandIn(made, routes, keepsClusters);
    }

    /// <summary>True if the routes from an earlier stream are better than any that can be made without knowing them.</summary>
    private bool IsBetterKept(OlderRoutes older, string[] listed, XdsResource routes)
    {
        // A terminating gateway's name without a list may be from Consul, whose chain can judge all that the rules ask.
        if (listed.Length == 0 && !XdsResource.TellsRules(older.KeptVersion))
            return true;
        // Nothing has changed since: they are a stand-in for the present routes, or the same under the older name.
        return IsApiGateway
            ? routes.HasBytesOf(older.KeptVersion) || shared.Renamed(routes, older.Name, keepsClusters: false).HasBytesOf(older.KeptVersion)
            : routes.HasRulesOf(older.KeptVersion);
    }

    private MissingFilters MissingIn(string[] listed, PresentRoutes successor)
    {
        HashSet<string> keys = [.. successor.Needs.Except(listed).Select(static need => need[..KeyLength])];
        // The rules of an API gateway only ask for tokens, so a chain that lacks a provider altogether refuses by itself.
        if (IsApiGateway)
            keys.RemoveWhere(key => !listed.Any(item => item.StartsWith(key, StringComparison.Ordinal)));
        return new(keys, !successor.Guards.All(listed.Contains), !successor.RequiredGuards.All(listed.Contains));
    }

    /// <summary>Returns the last routes of an entrance that is now for TCP or the user's own, with each plain deny.</summary>
    private XdsResource? Denying(OlderRoutes older, string intended)
    {
        if (older.Last?.Json is not { } last)
            return null;
        bool keepsRules = !IsOvergrown(last, intended.Length);
        JsonObject rules = NarrowedRules.AssumingUnknown(Parse(Encoding.UTF8.GetBytes(intended)), static _ => true, admits: keepsRules);
        JsonObject made = Parse(last);
        made["name"] = older.Name;
        foreach (JsonObject host in made.Items("virtualHosts"))
        {
            if (RulesIn(host) is { } before)
                SetRules(host, keepsRules ? NarrowedRules.Both(before, rules) : rules);
        }

        return shared.Share(XdsType.Route, made);
    }

    /// <summary>No later deny would reach the connections of an entrance that is gone, and its clusters would stay.</summary>
    private bool IsGone(string family) => kind switch
    {
        ServiceKinds.MeshGateway => true,
        ServiceKinds.TerminatingGateway => Find(XdsType.Cluster, family) is null,
        ServiceKinds.ConnectProxy => family.Split(OfPort) is ["", string port] && Find(XdsType.Cluster, port) is null,
        _ => !resources.Any(each => each.Type == XdsType.Listener && each.Name.Split(':')[^1] == family.Split('_')[0]),
    };
}

/// <summary>What an older chain lacks.</summary>
/// <param name="Keys">The digests of the keys in the metadata that it does not make as the new rules expect.</param>
/// <param name="IsGuardAmong">True if it lacks the filter of an extension.</param>
/// <param name="IsRequiredAmong">True if it lacks that of a required one.</param>
internal sealed record MissingFilters(HashSet<string> Keys, bool IsGuardAmong, bool IsRequiredAmong)
{
    public bool IsUnknown(string key) => Keys.Contains(key);
}
