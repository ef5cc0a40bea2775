using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Autopilot;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Leases;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Migration;

/// <summary>What a run has to change in its target, and what speaks against it (cli 12.1). Pure.</summary>
internal sealed class MigrationPlan
{
    private readonly string? _token;
    private readonly bool _isBack;
    private readonly MigrationMark? _opposite;
    private readonly MigrationMark? _last;

    /// <param name="source">The cluster that is read.</param>
    /// <param name="target">The cluster that is written.</param>
    /// <param name="isBack">True if the target gets plain requests only.</param>
    /// <param name="token">The caller's secret at the target. Optional.</param>
    public MigrationPlan(ClusterCopy source, ClusterCopy target, bool isBack, string? token)
    {
        (Source, Target, _isBack, _token) = (source, target, isBack, token);
        _opposite = MigrationMark.Find(from: target, to: source);
        _last = MigrationMark.Find(source, target);
        if (isBack && _opposite is { } forward)
            _last = forward with { SourceIndex = Math.Max(forward.TargetIndex, _last?.SourceIndex ?? 0), TargetIndex = Math.Max(forward.SourceIndex, _last?.TargetIndex ?? 0) };
        (AclTables ours, AclTables theirs) = ((isBack ? source : target).State.Root.Acl, (isBack ? target : source).State.Root.Acl);
        // An initial token that an earlier run has carried belongs to the old cluster, and is deleted with its original.
        Kept = KeptTokens.OnlyIn(ours, theirs).FindAll(each => _last?.Digests.Contains(MigrationMark.DigestOf(each)) ?? !isBack);
        HashSet<string> omitted =
        [
            .. Kept.Select(static each => each.AccessorId), .. KeptTokens.PoliciesOf(Kept, ours, theirs).Select(static each => each.Id),
        ];
        ulong quorum = target.State.Root.Autopilot?.MinQuorum ?? 0;
        Autopilot = source.State.Root.Autopilot;
        if ((isBack || quorum > 0) && Autopilot is not null)
            Autopilot = Autopilot with { MinQuorum = quorum };
        List<Difference> all = StateComparison.Between(target.State, source.State, omitted, Autopilot);
        var writes = new TargetWrites(target.State, _last, all);
        foreach (Difference each in all)
        {
            // A restore also replaces these two, which the way back leaves alone.
            if (IsIrrelevant(each) && !(!isBack && each.Kind is ObjectKind.Check or ObjectKind.VirtualIp && writes.IsWritten(each)))
                continue;
            if (BelongsToAgent(each.Subject.Node))
            {
                // Such a service stays, but shows that the target is in use.
                if (IsFirst && !isBack && each.Before is { Kind: ObjectKind.Service, Id: not ServiceRecord.OfServers })
                    Conflicts.Add(each);
            }
            else if (IsOperatorsToken(each))
            {
                OperatorTokens.Add(each);
            }
            else if (isBack && (!IsWritable(each) || EndsWithLease(each)))
            {
                NotCarried.Add(each);
            }
            else
            {
                Changes.Add(each);
                // The leader removes the node of an agent that never joins.
                if (writes.IsWritten(each) || (writes.IsDeleted(each) && !EndsWithLease(each) && GossipCheck(source, each.Subject.Node) is null))
                    Conflicts.Add(each);
            }
        }
    }

    public ClusterCopy Source { get; }

    public ClusterCopy Target { get; }

    /// <summary>The new cluster's tokens of <c>acl.initial_tokens</c>. They stay there with their policies, and never go back.</summary>
    public List<AclToken> Kept { get; }

    /// <summary>The settings that the target gets; null if the source has none. A target's <c>MinQuorum</c> stays.</summary>
    public AutopilotConfig? Autopilot { get; }

    /// <summary>True if the caller's token is not among those that a restore gives the target.</summary>
    public bool ReplacesToken => Source.State.HasAccessControl && Source.State.Root.Acl.FindSecret(_token ?? "") is null
        && !Kept.Exists(each => each.SecretId == _token);

    /// <summary>True if no earlier run connects the clusters.</summary>
    public bool IsFirst => _last is null;

    public List<Difference> Changes { get; } = [];

    /// <summary>Changes that would destroy what clients have written to the target.</summary>
    public List<Difference> Conflicts { get; } = [];

    /// <summary>Differences that the way back cannot write.</summary>
    public List<Difference> NotCarried { get; } = [];

    /// <summary>Management tokens that only one cluster has, and that the way back leaves alone.</summary>
    public List<Difference> OperatorTokens { get; } = [];

    /// <summary>The same run for a later copy of the target.</summary>
    public MigrationPlan For(ClusterCopy target) => new(Source, target, _isBack, _token);

    /// <summary>Why the run cannot be right; null if it can.</summary>
    public string? Refusal()
    {
        if (Source.Servers.Any(Target.Servers.Contains))
            return "source and target are the same cluster";
        if (Source.Datacenter != Target.Datacenter)
            return $"the source is datacenter {GoQuote.Name(Source.Datacenter)}, but the target is {GoQuote.Name(Target.Datacenter)}";
        if (!_isBack && (Target.State.Import is not null || _opposite is { IsBack: false }))
            return "the target is the old cluster. Are the addresses swapped? To go back, add -back";
        return _isBack && Source.State.Import is not null ? "-back reads from Praetor, but the source is Consul. Are the addresses swapped?" : null;
    }

    /// <summary>Why the run needs -force; null if it does not.</summary>
    public string? Risk()
    {
        if (Conflicts.Count > 0)
            return "the target has data of its own, which would be lost";
        if (IsFirst && _isBack)
            return "the source was not filled from this target";
        return IsFirst && Source.State.HasAccessControl != Target.State.HasAccessControl ? "only one of the clusters has access control" : null;
    }

    /// <summary>
    /// The mark of a run back, from a plan that is made after its writes. An index advances only if no difference remains that it would hide from the next run.
    /// </summary>
    public MigrationMark MarkBack() => new(
        Changes.Count == 0 && NotCarried.TrueForAll(static each => each.Before is not null || each.Kind is ObjectKind.Session or ObjectKind.Authority) ? Source.State.Index : _last?.SourceIndex ?? 0,
        Conflicts.Count == 0 && !NotCarried.Exists(each => each.Kind == ObjectKind.Key && each.Before?.ModifyIndex > _last?.TargetIndex) ? Target.State.Index : _last?.TargetIndex ?? 0,
        IsBack: true, Digests: []);

    /// <summary>A secondary datacenter would pass writes of replicated tables on to its primary.</summary>
    private bool IsWritable(Difference change) => ApiWrites.CanWrite(change)
        && !((ObjectKind.IsAcl(change.Kind) || change.Kind == ObjectKind.ConfigEntry) && Source.State.Root.ReplicaSources.Count + Target.State.Root.ReplicaSources.Count > 0);

    /// <summary>True for a new object of the catalog that goes when the lease of another one ends. At the target it would stay forever.</summary>
    private bool EndsWithLease(Difference change)
    {
        CatalogTables catalog = Source.State.Root.Catalog;
        if (change.Before is not null || catalog.FindNode(change.Subject.Node) is not { } node)
            return false;
        return node.LeaseMs > 0
            || (node.LeaseMs == Lease.WithServices && catalog.ServicesOfNode(node.Name).All(static service => service.LeaseMs > 0))
            || (change.Kind == ObjectKind.Check && catalog.FindService(node.Name, catalog.FindCheck(node.Name, change.Subject.Id)!.ServiceId) is { LeaseMs: > 0 });
    }

    private bool IsIrrelevant(Difference change) => change.Kind switch
    {
        // An import keeps the access control of the target if the archive has none.
        var kind when ObjectKind.IsAcl(kind) && !Source.State.HasAccessControl && (_isBack || Source.State.Import is not null) => true,
        ObjectKind.Key => change.Subject.Name == MigrationMark.Key || (_isBack && change.IsOnlyIn("Session", "LockIndex")),
        ObjectKind.Check => change.IsOnlyIn("Output"),
        ObjectKind.Token => change.Before is null && Source.State.Root.Acl.FindToken(change.Subject.Id)!.IsExpired(Source.Time),
        ObjectKind.Policy when AclBuiltIn.FindPolicy(change.Subject.Id) is not null => true,
        ObjectKind.Policy or ObjectKind.Role or ObjectKind.BindingRule or ObjectKind.Query => _isBack && change.IsOnlyIn("ID"),
        ObjectKind.VirtualIp => change.After is null || IsBeforeVirtualIps(Source.State.Import) || (_isBack && !change.After.Fields().ContainsKey("ManualIPs")),
        ObjectKind.Authority or ObjectKind.Autopilot => change.After is null || change.IsOnlyIn("Roots"),
        _ => false,
    };

    /// <summary>Servers and other agents register their nodes themselves. Only the nodes of agents that the target awaits are carried.</summary>
    private bool BelongsToAgent(string node)
    {
        return node.Length > 0 && (HasAgent(Source) || HasAgent(Target));

        bool HasAgent(ClusterCopy cluster) => cluster.State.Root.Catalog.FindNode(node) is { } known
            && (Target.Servers.Contains(known.Id) || (GossipCheck(cluster, node) is { } check && (_isBack || AwaitedAgents.DueBy(check) is null)));
    }

    /// <summary>Each import of such a Consul numbers the services anew.</summary>
    private static bool IsBeforeVirtualIps(ImportReport? import) => import?.ConsulVersion.Split('.') is ["1", { Length: 1 } or "10", ..];

    private static CheckRecord? GossipCheck(ClusterCopy cluster, string node) => cluster.State.Root.Catalog.FindCheck(node, MemberReconciliation.SerfCheckId);

    /// <summary>The run needs the caller's token, and servers create the one in their configuration again.</summary>
    private bool IsOperatorsToken(Difference change) => change.Kind == ObjectKind.Token && (change.After is null || (_isBack && change.Before is null))
        && (change.After is null ? Target : Source).State.Root.Acl.FindToken(change.Subject.Id) is { } token
        && (token.SecretId == _token || token.Description == "Initial Management Token");
}
