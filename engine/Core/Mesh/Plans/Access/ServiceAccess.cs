using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Intentions;

namespace Praetor.Core.Mesh.Plans.Access;

/// <summary>Who may call one service, in a form that can be compared (dataplane 11.5). Immutable.</summary>
/// <param name="service">The service.</param>
/// <param name="plan">Its intentions and the default policy.</param>
public sealed class ServiceAccess(string service, PlanAccess plan)
{
    private const string Any = ServiceIntentions.Wildcard;

    /// <summary>In lower case.</summary>
    public string Service { get; } = service.ToLowerInvariant();

    public PlanAccess Plan => plan;

    /// <summary>
    /// Changes with what is admitted, but not with descriptions, indexes, or an intention without an effect. Proxies keep digests of it
    /// over upgrades, so it must stay the same in every release.
    /// </summary>
    public string Hash => field ??= PlanJson.HashOf(WriteRules);

    /// <summary>The rules that differ from what would apply without them, by peer and name of the caller.</summary>
    private SortedList<string, CallerRule> Rules => field ??= EffectiveRules();

    private CallerRule Default => CallerRule.OfDefault(plan.AllowsByDefault);

    /// <summary>Returns the same at an agent whose proxies deny by default, whatever the servers do.</summary>
    public ServiceAccess Denying() => plan.AllowsByDefault ? new(service, plan with { AllowsByDefault = false }) : this;

    /// <summary>False only if each call that an earlier access admits is certain to be admitted by this one.</summary>
    public bool MayDeny(ServiceAccess earlier) => !Default.Covers(earlier.Default)
        || Rules.Keys.Concat(earlier.Rules.Keys).Any(caller => !RuleOf(caller).Covers(earlier.RuleOf(caller)));

    private static string KeyOf(string peer, string name) => $"{peer}\0{name}";

    private static string WildcardOf(string caller) => KeyOf(caller.Split('\0')[0], Any);

    private CallerRule RuleOf(string caller) => Rules.GetValueOrDefault(caller) ?? Rules.GetValueOrDefault(WildcardOf(caller)) ?? Default;

    private SortedList<string, CallerRule> EffectiveRules()
    {
        var first = new SortedDictionary<string, CallerRule>(StringComparer.Ordinal);
        foreach (Intention intention in plan.Intentions)
        {
            // The first match decides, so nothing after a wildcard counts.
            if (!first.ContainsKey(KeyOf(intention.SourcePeer, Any)))
                first.TryAdd(KeyOf(intention.SourcePeer, intention.SourceName), CallerRule.Of(intention, plan.AllowsByDefault));
        }

        var effective = new SortedList<string, CallerRule>(StringComparer.Ordinal);
        foreach ((string caller, CallerRule rule) in first)
        {
            string wildcard = WildcardOf(caller);
            CallerRule otherwise = caller == wildcard ? Default : first.GetValueOrDefault(wildcard) ?? Default;
            if (!rule.IsSameAs(otherwise))
                effective.Add(caller, rule);
        }

        return effective;
    }

    private void WriteRules(GoJsonWriter json)
    {
        json.BeginArray();
        json.String(Service);
        json.StringList(Default.Parts);
        foreach ((string caller, CallerRule rule) in Rules)
            json.StringList([caller, .. rule.Parts]);
        json.EndArray();
    }

    /// <summary>What one caller may do.</summary>
    /// <param name="Jwt">A hash of the tokens that it needs; empty for none.</param>
    /// <param name="Permissions">In the order in which they are tried.</param>
    /// <param name="AllowsRest">The decision about calls that no permission matches.</param>
    private sealed record CallerRule(string Jwt, Permission[] Permissions, bool AllowsRest)
    {
        public string[] Parts => [AllowsRest ? "allow" : "deny", Jwt, .. Permissions.Select(static each => each.Hash)];

        private bool AdmitsNothing => !AllowsRest && !Array.Exists(Permissions, static each => each.Allows);

        private bool AdmitsAll => AllowsRest && Jwt.Length == 0 && Permissions.Length == 0;

        public static CallerRule OfDefault(bool allows) => new("", [], allows);

        public static CallerRule Of(Intention intention, bool allowsByDefault)
        {
            Permission[] permissions = [.. (intention.Permissions ?? []).Select(Permission.Of)];
            string jwt = intention.Jwt is { Providers.Count: > 0 } needed
                ? PlanJson.HashOf(json => IntentionJwt.Fields.Write(json, needed, FieldStyle.Shown))
                : "";
            var rule = new CallerRule(jwt, permissions, permissions.Length == 0 ? intention.Allows : allowsByDefault);
            if (rule.AdmitsNothing)
                return OfDefault(allows: false);
            // The tokens of an entry are a condition only under the default policy deny.
            return jwt.Length > 0 && allowsByDefault ? rule with { Jwt = $"{jwt} unless denied" } : rule;
        }

        public bool IsSameAs(CallerRule other) => Parts.AsSpan().SequenceEqual(other.Parts);

        /// <summary>True if it is certain to admit all that an earlier rule does.</summary>
        public bool Covers(CallerRule earlier)
        {
            if (earlier.AdmitsNothing || AdmitsAll)
                return true;
            // The providers of the entry also decide whether a deny by claims applies to a request without its token.
            bool needsNoMore = Jwt == earlier.Jwt
                || (Jwt.Length == 0 && Array.TrueForAll(Permissions, static it => it.Allows || it.IsPlainDeny));
            return (AllowsRest || !earlier.AllowsRest) && needsNoMore && OnlyWidens(earlier);
        }

        /// <summary>
        /// True if it only gains permissions that allow, and loses such that deny or has them later. A deny after all that allows is idle.
        /// </summary>
        private bool OnlyWidens(CallerRule earlier)
        {
            int lastAllow = earlier.AllowsRest ? int.MaxValue : Array.FindLastIndex(earlier.Permissions, static each => each.Allows);
            int next = 0;
            foreach (Permission permission in Permissions)
            {
                int found = earlier.IndexOf(permission, next);
                bool cameEarlier = permission.IsPlainDeny && Array.IndexOf(earlier.Permissions, permission, 0, next) >= 0;
                if (found >= 0)
                    next = found + 1;
                else if (!permission.Allows && next <= lastAllow && !cameEarlier)
                    return false;
            }

            return earlier.Permissions.Skip(next).All(static each => each.IsPlainDeny);
        }

        /// <summary>Returns the place of a permission, if only plain denies stand between it and a start; otherwise -1.</summary>
        private int IndexOf(Permission wanted, int start)
        {
            for (int at = start; at < Permissions.Length; at++)
            {
                if (Permissions[at] == wanted)
                    return at;
                if (!Permissions[at].IsPlainDeny)
                    break;
            }

            return -1;
        }
    }

    /// <summary>One rule for requests. A deny that names a token is not plain: its provider also decides about other denies.</summary>
    private sealed record Permission(string Hash, bool Allows, bool IsPlainDeny)
    {
        public static Permission Of(IntentionPermission permission)
        {
            string hash = PlanJson.HashOf(json => IntentionPermission.Fields.Write(json, permission, FieldStyle.Shown));
            bool allows = permission.Action == "allow";
            return new(hash, allows, IsPlainDeny: !allows && permission.Jwt is null);
        }
    }
}
