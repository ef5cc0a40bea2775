using System.Text.Json.Nodes;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>
/// Reduces intentions to Envoy's rules (dataplane 5.4). These have no order and one action, so they list all calls
/// for which the evaluation (dataplane 11.3) does not give the default.
/// </summary>
internal sealed class RbacRules(Translation work, PlanAccess access, PlanServerTls? tls, bool hasRequests)
{
    public const string CallerHeader = "x-forwarded-client-cert";

    private const string Prefix = "consul-intentions-";

    private readonly PlanPeer[] _peers = TlsSockets.PeersOf(work.Plan, tls);

    /// <summary>Has the filter that <see cref="Rules"/> needs in front of it.</summary>
    public RequestConditions Conditions { get; } = new();

    public JsonObject Rules()
    {
        var policies = new JsonObject();
        List<JsonObject> whole = [];
        List<Intention> earlier = [];
        int kept = 0;
        foreach (Intention intention in access.Intentions.Where(each => each.SourcePeer.Length == 0 || DomainOf(each) is not null))
        {
            List<Intention> ofPeer = earlier.FindAll(other => other.SourcePeer == intention.SourcePeer);
            if (ofPeer.Exists(other => other.SourceName == intention.SourceName || IsWildcard(other)))
                continue;
            earlier.Add(intention);
            JsonObject Principal() => Rule.Principals.All([
                Source(intention),
                .. IsWildcard(intention) ? ofPeer.Select(other => Rule.Principals.Not(Source(other))) : [],
                // Under a default that allows, the rules list what is denied, and a token must not narrow that.
                hasRequests && !access.AllowsByDefault ? work.Tokens.Condition(intention.Jwt, Rule.Principals) : null]);

            if (!hasRequests || intention.Permissions is not { Count: > 0 } permissions)
            {
                if (AllowsAll(intention) == access.AllowsByDefault)
                    continue;
                whole.Add(Principal());
                kept++;
            }
            else if (Exceptions(intention, permissions) is { } exceptions)
            {
                policies[$"{Prefix}layer7-{kept++}"] = Message(("permissions", exceptions), ("principals", Repeated(Principal())));
            }
        }

        policies.With((Prefix + "layer4", ForAllRequests(whole)), (Prefix + "gateway", ForAllRequests([Stranger()])));
        return Message(("action", access.AllowsByDefault ? "DENY" : null), ("policies", IfFilled(policies)));
    }

    /// <summary>Returns a policy; null without a principal.</summary>
    public static JsonObject? ForAllRequests(IEnumerable<JsonObject?> principals) =>
        Repeated(principals) is { } given ? Message(("permissions", Repeated(Rule.Always())), ("principals", given)) : null;

    private static bool IsWildcard(Intention intention) => intention.SourceName == ServiceIntentions.Wildcard;

    /// <summary>A TCP connection has neither requests nor tokens.</summary>
    private bool AllowsAll(Intention intention) => intention is { Allows: true, Permissions: not { Count: > 0 } }
        && (hasRequests || access.AllowsByDefault || intention.Jwt?.Providers is not { Count: > 0 });

    /// <summary>The permissions that change the default, each without the earlier ones that keep it.</summary>
    private JsonArray? Exceptions(Intention intention, IReadOnlyList<IntentionPermission> permissions)
    {
        List<JsonObject> found = [];
        List<IntentionPermission> keeping = [];
        foreach (IntentionPermission permission in permissions)
        {
            if ((Compiles(permission) && permission.Action == "allow") == access.AllowsByDefault)
                keeping.Add(permission);
            else
                found.Add(Rule.Permissions.All(
                    [Request(intention, permission), .. keeping.Select(each => Rule.Permissions.Not(Request(intention, each)))]));
        }

        return Repeated(found);
    }

    private bool Compiles(IntentionPermission permission) => work.Compiles(permission.Http?.PathRegex ?? "")
        && (permission.Http?.Header ?? []).All(header => work.Compiles(header.Regex) && work.IsHeader(header.Name));

    private JsonObject Request(Intention intention, IntentionPermission permission)
    {
        if (!Compiles(permission))
            return Rule.Always();
        bool denies = permission.Action != "allow";
        JsonObject? token = work.Tokens.Condition(permission.Jwt, Rule.Permissions);
        if (denies && token is not null)
            token = Rule.Permissions.Any([token, work.Tokens.NoneVerified(intention.AllJwts)]);
        return Rule.Permissions.All([.. permission.Http is { } http ? Conditions.Of(http, denies) : [], token]);
    }

    private string? DomainOf(Intention intention) => Array.Find(_peers, peer => peer.Name == intention.SourcePeer)?.TrustDomain;

    /// <summary>The requests of a peer come through a local gateway. Its own certificates are accepted too, so both ways count.</summary>
    private JsonObject Source(Intention intention)
    {
        bool isPeer = intention.SourcePeer.Length > 0;
        string domain = Spellings.Quote(DomainOf(intention) ?? work.Plan.TrustDomain);
        string spelled = SpiffeId.OfService("td", "dc", intention.SourceName).ToString().Split('/')[^1];
        string Identity(string part) => $"spiffe://{domain}{(isPeer ? $"(?:/ap/{part})?" : "")}/ns/default/dc/{part}/svc/"
            + (IsWildcard(intention) ? part : Spellings.Quote(spelled));

        JsonObject direct = Authenticated(Identity("[^/]+"));
        return isPeer && hasRequests ? Rule.Principals.Any([direct, Rule.Principals.All([Gateway(), Forwarded(Identity("[^/,;]+"))])])
            : direct;
    }

    /// <summary>A gateway speaks for peers only. With a default that allows, all else would pass the intentions that way.</summary>
    private JsonObject? Stranger()
    {
        if (!hasRequests || !access.AllowsByDefault)
            return null;
        string domains = string.Join('|', _peers.Select(static peer => Spellings.Quote(peer.TrustDomain)));
        return Rule.Principals.All(
            [Gateway(), _peers.Length > 0 ? Rule.Principals.Not(Forwarded($"spiffe://(?:{domains})/[^,;]+")) : null]);
    }

    private JsonObject Gateway() => Authenticated($"spiffe://{Spellings.Quote(work.Plan.TrustDomain)}/gateway/mesh/dc/[^/]+");

    private static JsonObject Authenticated(string identity) =>
        Message(("authenticated", Message(("principalName", Matchers.Pattern($"^{identity}$")))));

    /// <summary>
    /// The only URI of the first element (dataplane 12.2). A peer chooses the quoted parts, and must not fake one in them.
    /// </summary>
    private static JsonObject Forwarded(string identity) => Message(("header", Matchers.Value(CallerHeader, Matchers.Pattern(
        $"""^(?:(?:By|Hash)=[^,;"]*;|(?:Cert|Chain|Subject)="[^,;"\\]*";)*URI={identity}(?:;DNS=[^,;]*)*(?:,.*)?$"""))));
}
