using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Leases;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Migration;

/// <summary>What a run has to change in its target, and what speaks against it (cli 12.1). Pure.</summary>
internal sealed class MigrationPlan
{
    /// <summary>A run renews the time for an awaited agent to join if that gains at least this much.</summary>
    private static readonly TimeSpan s_renewal = TimeSpan.FromHours(1);

    private readonly ClusterCopy _source;
    private readonly ClusterCopy _target;
    private readonly bool _isBack;
    private readonly MigrationMark? _opposite;

    /// <param name="source">The cluster that is read.</param>
    /// <param name="target">The cluster that is written.</param>
    /// <param name="isBack">True if the target gets plain requests only.</param>
    /// <param name="token">The caller's secret at the target. Optional.</param>
    public MigrationPlan(ClusterCopy source, ClusterCopy target, bool isBack, string? token)
    {
        (_source, _target, _isBack) = (source, target, isBack);
        _opposite = MigrationMark.Find(from: target, to: source);
        long carriedThrough = Math.Max(MigrationMark.Find(source, target)?.TargetIndex ?? 0, isBack ? _opposite?.SourceIndex ?? 0 : 0);
        IsFirst = carriedThrough == 0;
        foreach (Difference each in StateComparison.Between(target.State, source.State))
        {
            if (IsIrrelevant(each))
                continue;
            if (BelongsToAgent(each.Subject.Node))
            {
                if (IsFirst && !isBack && each.Before is { Kind: ObjectKind.Service, Id: not ServiceRecord.OfServers })
                    Conflicts.Add(each);
            }
            else if (IsOperatorsToken(each, token))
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
                if (each.Before?.ModifyIndex > carriedThrough && !IsByServers(each))
                    Conflicts.Add(each);
            }
        }
    }

    /// <summary>True if no earlier run connects the clusters.</summary>
    public bool IsFirst { get; }

    public List<Difference> Changes { get; } = [];

    /// <summary>Changes that would destroy what clients have written to the target.</summary>
    public List<Difference> Conflicts { get; } = [];

    /// <summary>Differences that the way back cannot write.</summary>
    public List<Difference> NotCarried { get; } = [];

    /// <summary>Management tokens that only one cluster has, and that requests leave alone.</summary>
    public List<Difference> OperatorTokens { get; } = [];

    /// <summary>Why the run cannot be right; null if it can.</summary>
    public string? Refusal()
    {
        if (_source.Servers.Any(_target.Servers.Contains))
            return "source and target are the same cluster";
        if (_source.Datacenter != _target.Datacenter)
            return $"the source is datacenter {GoQuote.Name(_source.Datacenter)}, but the target is {GoQuote.Name(_target.Datacenter)}";
        if (!_isBack && (_target.State.Import is not null || _opposite is { IsBack: false }))
            return "the target is the old cluster. Are the addresses swapped? To go back, add -back";
        return _isBack && _source.State.Import is not null ? "-back reads from Praetor, but the source is Consul. Are the addresses swapped?" : null;
    }

    /// <summary>Why the run needs -force; null if it does not.</summary>
    public string? Risk()
    {
        if (Conflicts.Count > 0)
            return "the target has data of its own, which would be lost";
        if (IsFirst && _isBack)
            return "the source was not filled from this target";
        return IsFirst && _source.State.HasAccessControl != _target.State.HasAccessControl ? "only one of the clusters has access control" : null;
    }

    /// <summary>Why requests are not enough; null if they are.</summary>
    public string? ReasonToRestore() => _isBack ? null : IsFirst ? "this is the first run" : Changes.Find(each => !IsWritable(each)) is { } change ? $"no request can write {change}" : null;

    /// <summary>A secondary datacenter would pass writes of replicated tables on to its primary.</summary>
    private bool IsWritable(Difference change) => ApiWrites.CanWrite(change, keepsIds: !_isBack)
        && !((ObjectKind.IsAcl(change.Kind) || change.Kind == ObjectKind.ConfigEntry) && _source.State.Root.ReplicaSources.Count + _target.State.Root.ReplicaSources.Count > 0);

    /// <summary>True for a new object of the catalog that goes when the lease of another one ends. At the target it would stay forever.</summary>
    private bool EndsWithLease(Difference change)
    {
        CatalogTables catalog = _source.State.Root.Catalog;
        if (change.Before is not null || catalog.FindNode(change.Subject.Node) is not { } node)
            return false;
        return node.LeaseMs > 0
            || (node.LeaseMs == Lease.WithServices && catalog.ServicesOfNode(node.Name).All(static service => service.LeaseMs > 0))
            || (change.Kind == ObjectKind.Check && catalog.FindService(node.Name, catalog.FindCheck(node.Name, change.Subject.Id)!.ServiceId) is { LeaseMs: > 0 });
    }

    private bool IsIrrelevant(Difference change) => change.Kind switch
    {
        // An import keeps the access control of the target if the archive has none.
        var kind when ObjectKind.IsAcl(kind) && !_source.State.HasAccessControl && (_isBack || _source.State.Import is not null) => true,
        ObjectKind.Key => change.Subject.Name == MigrationMark.Key || (_isBack && change.IsOnlyIn("Session", "LockIndex")),
        ObjectKind.Check => change.IsOnlyIn("Output") && !(change.Subject.Id == MemberReconciliation.SerfCheckId && IsDueSoon(change.Subject.Node)),
        ObjectKind.Token => change.Before is null && _source.State.Root.Acl.FindToken(change.Subject.Id)!.IsExpired(_source.Time),
        ObjectKind.Policy when AclBuiltIn.FindPolicy(change.Subject.Id) is not null => true,
        ObjectKind.Policy or ObjectKind.Role or ObjectKind.BindingRule or ObjectKind.Query => _isBack && change.IsOnlyIn("ID"),
        ObjectKind.VirtualIp => change.After is null || IsBeforeVirtualIps(_source.State.Import) || (_isBack && !change.After.Fields().ContainsKey("ManualIPs")),
        ObjectKind.Authority or ObjectKind.Autopilot => change.After is null || change.IsOnlyIn("Roots"),
        _ => false,
    };

    /// <summary>Servers and other agents register their nodes themselves. Only the nodes of agents that the target awaits are carried.</summary>
    private bool BelongsToAgent(string node)
    {
        return node.Length > 0 && (HasAgent(_source) || HasAgent(_target));

        bool HasAgent(ClusterCopy cluster) => cluster.State.Root.Catalog.FindNode(node) is { } known
            && (_target.Servers.Contains(known.Id) || (GossipCheck(cluster, node) is { } check && (_isBack || AwaitedAgents.DueBy(check) is null)));
    }

    /// <summary>Each import of such a Consul numbers the services anew.</summary>
    private static bool IsBeforeVirtualIps(ImportReport? import) => import?.ConsulVersion.Split('.') is ["1", { Length: 1 } or "10", ..];

    private bool IsDueSoon(string node) => AwaitedAgents.DueBy(GossipCheck(_source, node)!) - AwaitedAgents.DueBy(GossipCheck(_target, node)!) > s_renewal;

    private static CheckRecord? GossipCheck(ClusterCopy cluster, string node) => cluster.State.Root.Catalog.FindCheck(node, MemberReconciliation.SerfCheckId);

    /// <summary>The run needs the caller's token, and servers create the one in their configuration again.</summary>
    private bool IsOperatorsToken(Difference change, string? secret) => change.Kind == ObjectKind.Token && (change.After is null || (_isBack && change.Before is null))
        && (change.After is null ? _target : _source).State.Root.Acl.FindToken(change.Subject.Id) is { } token
        && (token.SecretId == secret || token.Description == "Initial Management Token");

    /// <summary>Servers create their defaults, and release the locks of sessions that are not renewed.</summary>
    private bool IsByServers(Difference change) => change.Kind switch
    {
        ObjectKind.Authority or ObjectKind.Autopilot => IsFirst,
        ObjectKind.Token => IsFirst && change.Subject.Id == AclBuiltIn.AnonymousAccessor,
        ObjectKind.Key => !IsFirst && change.IsOnlyIn("Session", "LockIndex") && !change.Before!.Fields().ContainsKey("Session"),
        _ => false,
    };
}
