using System.Collections.Immutable;
using System.Text;

namespace Praetor.Core.Acl;

/// <summary>
/// Decides what a set of policies allows (acl 3.2). Immutable. A decision allocates nothing. Creating one is costly, so tokens with the same
/// policies share it. Those that share only large policies share the tables of these.
/// </summary>
public sealed partial class Authorizer
{
    /// <summary>Estimates for <see cref="BytesBeside"/>: a parsed rule without its label, and its place in a table.</summary>
    private const int RuleBytes = 64, EntryBytes = 72;

    private static readonly AclResource[] s_resources = Enum.GetValues<AclResource>();
    private static readonly SharedObjects<RuleTable> s_largeTables = new();

    private readonly RuleTable[] _tables;
    private readonly ImmutableArray<AclPolicy> _policies;

    /// <summary>Compiles policies.</summary>
    /// <param name="policies">The policies that apply in this datacenter.</param>
    /// <param name="allowsByDefault">True if rights without a rule are granted. Access control always needs a rule.</param>
    public Authorizer(IEnumerable<AclPolicy> policies, bool allowsByDefault) : this([.. policies], allowsByDefault ? AclLevel.Write : AclLevel.None, AclLevel.None)
    {
    }

    private Authorizer(ImmutableArray<AclPolicy> policies, AclLevel defaultLevel, AclLevel defaultOnAcl)
    {
        _policies = policies;
        AclRules[] all = [.. policies.Select(static policy => policy.Rules)];
        _tables = new RuleTable[s_resources.Length];
        foreach (AclResource resource in s_resources)
            _tables[(int)resource] = TableOf(all, resource, resource == AclResource.Acl ? defaultOnAcl : defaultLevel);
        foreach (AclResource resource in new[] { AclResource.Mesh, AclResource.Peering })
        {
            if (!Array.Exists(all, rules => rules.CountOf(resource) > 0))
                _tables[(int)resource] = _tables[(int)AclResource.Operator];
        }
    }

    private Authorizer(Authorizer one, Authorizer other) =>
        (_policies, _tables) = (one._policies, [.. one._tables.Zip(other._tables, static (own, also) => own.And(also))]);

    /// <summary>Allows everything. Used while access control is off.</summary>
    public static Authorizer Everything { get; } = new([], AclLevel.Write, AclLevel.Write);

    private IEnumerable<string> RuleTexts => _policies.Select(static policy => policy.Rules.Text);

    /// <summary>Returns the rights that both have: for an answer that one token computes and another reads. Only for decisions, not for <see cref="Explain"/>.</summary>
    public Authorizer And(Authorizer other) => ReferenceEquals(other, Everything) ? this : ReferenceEquals(this, Everything) ? other : new Authorizer(this, other);

    /// <summary>True if both were compiled from equal rules. Caches forget, so equal rights may be two objects.</summary>
    public bool HasSameRules(Authorizer other) => ReferenceEquals(this, other)
        || (Array.TrueForAll(s_resources, resource => Of(resource).AllowsByDefault == other.Of(resource).AllowsByDefault)
            && RuleTexts.ToHashSet(StringComparer.Ordinal).SetEquals(other.RuleTexts));

    /// <summary>Returns the right if the caller lacks it, otherwise null.</summary>
    public AclRight? Missing(AclRight right) => Allows(right) ? null : right;

    /// <summary>True if the policies grant a right.</summary>
    public bool Allows(AclRight right)
    {
        RuleTable table = Of(right.Resource);
        return Scope(right) switch
        {
            AclScope.Tree => table.AllowsTree(right.Access, Encoding.UTF8.GetBytes(right.Name)),
            AclScope.All => table.AllowsAll(right.Access),
            AclScope.Any => table.AllowsAny(right.Access),
            _ => table.Allows(right.Access, right.Name),
        };
    }

    /// <summary>Returns why a right is granted or denied.</summary>
    public AclExplanation Explain(AclRight right)
    {
        RuleTable table = Of(right.Resource);
        AclRule? merged = table.Decisive(Scope(right), right.Name);
        AclResource resource = right.Resource == AclResource.Intention ? AclResource.Service : table == Of(AclResource.Operator) ? AclResource.Operator : right.Resource;
        bool Decides(AclRule rule) => merged is not null && rule.Name == merged.Name && rule.IsPrefix == merged.IsPrefix;
        bool Covers(AclRule rule) => rule.IsPrefix ? right.Name.StartsWith(rule.Name, StringComparison.Ordinal) : right.Name == rule.Name;
        bool Concerns(AclRule rule) => rule.Resource == resource && (Decides(rule) || Covers(rule));
        AclSource[] sources = [.. from policy in _policies
                                  from rule in policy.Rules.Items.Where(Concerns)
                                  orderby rule.Name.Length descending, rule.IsPrefix
                                  select new AclSource(policy, rule)];
        bool isStated = right.Resource == AclResource.Intention && merged?.Intentions != AclLevel.None;
        AclSource? decisive = sources.Where(source => Decides(source.Rule)).MaxBy(source => isStated ? source.Rule.Intentions : source.Rule.Level);
        return new AclExplanation(right, Allows(right), decisive, [.. sources.Where(source => source != decisive)], table.AllowsByDefault);
    }

    /// <summary>Estimates the memory of the rules and tables that are not in a set, and adds them to it.</summary>
    public long BytesBeside(HashSet<object> counted)
    {
        long bytes = 0;
        foreach (AclPolicy policy in _policies)
        {
            if (counted.Add(policy.Rules))
                bytes += (2L * sizeof(char) * policy.Rules.Text.Length) + (RuleBytes * policy.Rules.Items.Count);
        }

        foreach (RuleTable table in _tables)
            bytes += counted.Add(table) ? table.LabelBytes + ((long)EntryBytes * table.Count) : 0;
        return bytes;
    }

    /// <summary>Reading the intention <c>*</c> needs the right to any service; writing it needs the right to all (acl 3.2).</summary>
    private static AclScope Scope(AclRight right) => right is not { Resource: AclResource.Intention, Name: "*", Scope: AclScope.One } ? right.Scope
        : right.Access == AclLevel.Read ? AclScope.Any
        : AclScope.All;

    private RuleTable Of(AclResource resource) => _tables[(int)resource];

    private static RuleTable TableOf(AclRules[] all, AclResource resource, AclLevel defaultLevel)
    {
        AclResource stated = resource == AclResource.Intention ? AclResource.Service : resource;
        AclRules[] sources = Array.FindAll(all, rules => rules.CountOf(stated) > 0);
        (int count, int hash) = (0, HashCode.Combine((int)resource, (int)defaultLevel));
        foreach (AclRules rules in sources)
            (count, hash) = (count + rules.CountOf(stated), unchecked(hash + rules.GetHashCode()));
        return count < RuleTable.LargeCount ? Make() : s_largeTables.Get(hash, IsWanted, Make);

        bool IsWanted(RuleTable table) => table.Origin is { } origin
            && (origin.Resource, origin.Default) == (resource, defaultLevel) && origin.Sources.ToHashSet().SetEquals(sources);

        RuleTable Make()
        {
            IEnumerable<AclRule> merged = count == 0 ? [] : Merge(sources, stated, count);
            if (resource == AclResource.Intention)
                merged = merged.Select(static service => service with { Level = OnIntentions(service) });
            return new RuleTable(merged, defaultLevel, ignoresCase: resource is not (AclResource.Key or AclResource.Event))
            {
                Origin = count < RuleTable.LargeCount ? null : new TableOrigin(resource, defaultLevel, sources),
            };
        }
    }

    /// <summary>Combines rules for the same label: the strongest level counts. Levels for intentions are combined separately.</summary>
    private static Dictionary<(string, bool), AclRule>.ValueCollection Merge(AclRules[] sources, AclResource resource, int count)
    {
        static AclLevel Max(AclLevel one, AclLevel other) => one > other ? one : other;

        var merged = new Dictionary<(string, bool), AclRule>(count);
        foreach (AclRule rule in sources.SelectMany(static rules => rules.Items).Where(rule => rule.Resource == resource))
        {
            merged[(rule.Name, rule.IsPrefix)] = merged.TryGetValue((rule.Name, rule.IsPrefix), out AclRule? same)
                ? same with { Level = Max(same.Level, rule.Level), Intentions = Max(same.Intentions, rule.Intentions) }
                : rule;
        }

        return merged.Values;
    }

    /// <summary>The right to read a service includes reading its intentions, unless the rule sets another level.</summary>
    private static AclLevel OnIntentions(AclRule service) =>
        service.Intentions != AclLevel.None ? service.Intentions : service.Level == AclLevel.Deny ? AclLevel.Deny : AclLevel.Read;
}
