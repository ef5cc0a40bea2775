using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Proxy.Routing;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Security;

/// <summary>Decides by intentions whether a caller may pass (dataplane 11.3). Immutable.</summary>
internal sealed class AccessRules
{
    private readonly Dictionary<string, Dictionary<string, Rule>> _byPeer = [];
    private readonly MeshTrust _trust;
    private readonly bool _allowsByDefault;

    public AccessRules(PlanAccess plan, MeshTrust trust, PlanParts parts)
    {
        (_trust, _allowsByDefault) = (trust, plan.AllowsByDefault);
        foreach (Intention intention in plan.Intentions)
        {
            if (!_byPeer.TryGetValue(intention.SourcePeer, out Dictionary<string, Rule>? rules))
                _byPeer.Add(intention.SourcePeer, rules = []);
            // The first match decides, so nothing after a wildcard counts.
            if (!rules.ContainsKey(ServiceIntentions.Wildcard))
                rules.TryAdd(intention.SourceName, new Rule(
                    intention, [.. (intention.Permissions ?? []).Select(permission => RequestMatch.Of(permission, parts.Pattern))]));
        }

        Verifiers = VerifiersOf(plan.Intentions.SelectMany(static intention => intention.AllJwts), parts);
    }

    public static TokenVerifier[] VerifiersOf(IEnumerable<IntentionJwt?> required, PlanParts parts) =>
        [.. required.SelectMany(static jwt => jwt?.Providers ?? []).Select(provider => parts.Verifier(provider.Name)).OfType<TokenVerifier>().Distinct()];

    /// <summary>Those of the providers that the intentions name.</summary>
    public TokenVerifier[] Verifiers { get; }

    /// <summary>True for a mesh gateway of the local trust domain: the only caller that may speak for another one.</summary>
    public bool IsGateway(Caller? caller) => caller?.Id.Kind == IdentityKind.MeshGateway && _trust.BundleOf(caller.Id)?.Peer == "";

    /// <summary>Returns the name of a caller as intentions write it. Only a service has one; any other keeps its URI.</summary>
    public string NameOf(SpiffeId caller)
    {
        if (caller is not { Kind: IdentityKind.Service, Namespace: SpiffeId.Default } || _trust.BundleOf(caller) is not { } bundle)
            return caller.ToString();
        return bundle.Peer.Length > 0 ? $"peer:{bundle.Peer}/{caller.Name}" : caller.Name;
    }

    /// <summary>Decides a TCP connection, which has neither requests nor tokens.</summary>
    public bool Allows(Caller? caller) => caller is not null && _trust.BundleOf(caller.Id) is { } bundle
        && (Find(caller.Id, bundle) is { } rule ? rule.Matches.Length == 0 && rule.Intention.Allows && (_allowsByDefault || Satisfies(rule.Intention.Jwt, [])) : _allowsByDefault);

    /// <summary>Decides a request.</summary>
    /// <param name="caller">The other side of the connection.</param>
    /// <param name="forwarded">The <see cref="Caller.Header"/> of a caller for which <see cref="IsGateway"/> holds; otherwise null.</param>
    /// <param name="request">With its path normalized.</param>
    /// <param name="tokens">Its verified tokens.</param>
    public bool Allows(Caller? caller, string? forwarded, RequestHead request, IReadOnlyList<VerifiedToken> tokens)
    {
        SpiffeId? id = forwarded is null ? caller?.Id : Caller.IdentityOf(forwarded);
        // A gateway speaks for peers only. A local service could otherwise take that way around its intentions.
        if (id is null || _trust.BundleOf(id) is not { } bundle || (forwarded is not null && bundle.Peer.Length == 0))
            return false;
        if (Find(id, bundle) is not { } rule)
            return _allowsByDefault;
        // The JWT of the entry is a condition for what it allows, and never for what it denies.
        if (!_allowsByDefault && !Satisfies(rule.Intention.Jwt, tokens))
            return false;
        for (int at = 0; at < rule.Matches.Length; at++)
        {
            IntentionPermission permission = rule.Intention.Permissions![at];
            if (rule.Matches[at].IsBroken)
                return false;
            bool allows = permission.Action == "allow";
            if (rule.Matches[at].Matches(request) && (Satisfies(permission.Jwt, tokens) || (!allows && HasNone(rule.Intention, tokens))))
                return allows;
        }

        return rule.Matches.Length == 0 ? rule.Intention.Allows : _allowsByDefault;
    }

    private Rule? Find(SpiffeId id, TrustBundle bundle) => id is { Kind: IdentityKind.Service, Namespace: SpiffeId.Default } && _byPeer.TryGetValue(bundle.Peer, out Dictionary<string, Rule>? rules)
        ? rules.GetValueOrDefault(id.Name) ?? rules.GetValueOrDefault(ServiceIntentions.Wildcard)
        : null;

    public static bool Satisfies(IntentionJwt? wanted, IReadOnlyList<VerifiedToken> tokens) => wanted?.Providers is not { Count: > 0 } providers || HasAny(providers, tokens);

    /// <summary>Leaving a token out, or spoiling it, must not lift a deny by its claims.</summary>
    private static bool HasNone(Intention intention, IReadOnlyList<VerifiedToken> tokens) =>
        !intention.AllJwts.SelectMany(static jwt => jwt?.Providers ?? []).Any(named => tokens.Any(token => token.Provider == named.Name));

    private static bool HasAny(IReadOnlyList<IntentionJwtProvider> providers, IReadOnlyList<VerifiedToken> tokens) =>
        providers.Any(provider => tokens.Any(token => token.Provider == provider.Name && (provider.VerifyClaims ?? []).All(claim => Has(token.Claims, claim))));

    private static bool Has(JsonElement? claims, IntentionJwtClaim claim)
    {
        foreach (string name in claim.Path ?? [])
            claims = claims.Member(name);
        return claims?.ValueKind == JsonValueKind.String && claims.Text() == claim.Value;
    }

    /// <summary>An intention, with one match for each of its permissions.</summary>
    private sealed record Rule(Intention Intention, RequestMatch[] Matches);
}
