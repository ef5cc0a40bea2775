using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Chains;

/// <summary>
/// The part of a compilation that ends at targets: redirects, default subsets, failover (mesh 5). Null results mean that the context has a refusal.
/// </summary>
internal sealed class TargetResolver(ChainContext context)
{
    private readonly SortedList<string, ChainTarget> _targets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ChainNode> _nodes = new(StringComparer.Ordinal);

    /// <summary>All targets so far, by id.</summary>
    public IReadOnlyDictionary<string, ChainTarget> Targets => _targets;

    /// <summary>The overrides that changed something.</summary>
    public ChainOverrides Effective { get; private set; } = ChainOverrides.None;

    /// <summary>Returns the resolver for the calls to a service or subset.</summary>
    public ChainNode? Resolve(TargetName asked)
    {
        if (Follow(asked) is not { } name)
            return null;
        if (_nodes.TryGetValue(name.Id, out ChainNode? known))
            return known;
        ServiceResolver? entry = EntryOf(name);
        ChainTarget target = Add(name, entry);
        var resolver = new ChainResolver(target.Id, entry?.IsDefault ?? true, target.ConnectTimeoutNs, entry?.RequestTimeoutNs ?? 0);
        if (name.Peer.Length == 0 && entry?.FailoverOf(name.Subset) is { } failover)
        {
            if (FailoverOf(name, failover) is not { } others)
                return null;
            if (others.Count > 0)
                resolver = resolver with { Failover = others, FailoverPolicy = failover.Policy ?? context.ProxyDefaults?.FailoverPolicy };
        }

        var node = new ChainNode(target.Id) { Resolver = resolver, LoadBalancer = entry?.LoadBalancer };
        _nodes.Add(name.Id, node);
        return node;
    }

    private ServiceResolver? EntryOf(TargetName name) => context.Find(ServiceResolver.Description, name.Service);

    /// <summary>Follows redirects and default subsets to the group of instances that answers. The service of a peer is always the last one.</summary>
    private TargetName? Follow(TargetName name)
    {
        List<string> way = [], services = [];
        while (name.Peer.Length == 0)
        {
            if (!context.IsShort(name) || !context.Count() || !context.IsWithin(way.Count) || !context.Visit(name.Service))
                return null;
            string id = name.Id;
            bool isCircle = way.Contains(id);
            way.Add(id);
            services.Add(name.Service);
            if (isCircle)
                return Refuse($"detected circular resolver redirect: [{string.Join(" -> ", way)}]", [.. services]);
            if (EntryOf(name) is not { } entry)
                return name.Subset.Length == 0 || context.IsHidden(name.Service) ? name : RefuseSubset(name);
            if (!IsAllowed(name.Service, entry))
                return null;
            TargetName next = entry.Redirect is { } to ? name.With(to.Service, to.ServiceSubset, to.Datacenter, to.Peer) : name;
            if (next == name && name.Subset.Length == 0)
                next = name with { Subset = entry.DefaultSubset };
            if (next == name)
                return name.Subset.Length == 0 || entry.Subsets?.ContainsKey(name.Subset) == true ? name : RefuseSubset(name);
            name = next;
        }

        return context.IsShort(name) ? name : null;
    }

    /// <summary>A service outside the mesh has one target and nothing else.</summary>
    private bool IsAllowed(string service, ServiceResolver entry)
    {
        if (ExternalSniOf(service).Length == 0)
            return true;
        string? wrong = entry.Redirect is not null ? "redirects" : entry.Subsets is not null ? "subsets" : entry.Failover is not null ? "failover" : null;
        return wrong is null || context.Refuse($"service {GoQuote.Quote(service)} has an external SNI set; cannot define {wrong} for external services");
    }

    private string ExternalSniOf(string service) => context.Find(ServiceDefaults.Description, service)?.ExternalSni ?? "";

    /// <summary>Returns the ids of all other targets. Their own failover has no effect.</summary>
    private List<string>? FailoverOf(TargetName name, ResolverFailover failover)
    {
        IEnumerable<TargetName> others =
            failover.Datacenters is { } datacenters ? datacenters.Select(datacenter => name.With(failover.Service, failover.ServiceSubset, datacenter, ""))
            : failover.Targets is { } targets ? targets.Select(target => name.With(target.Service, target.ServiceSubset, target.Datacenter, target.Peer))
            : [name.With(failover.Service, failover.ServiceSubset, "", "")];
        var ids = new List<string>();
        foreach (TargetName other in others.Where(other => other != name))
        {
            if (!context.Count() || Follow(other) is not { } final)
                return null;
            ids.Add(Add(final, EntryOf(final)).Id);
        }

        return ids;
    }

    private ChainTarget Add(TargetName name, ServiceResolver? entry)
    {
        if (_targets.TryGetValue(name.Id, out ChainTarget? known))
            return known;
        ServiceDefaults? defaults = context.Find(ServiceDefaults.Description, name.Service);
        string sni = name.SniIn(context.Request.TrustDomain);
        string externalSni = name.Peer.Length == 0 ? ExternalSniOf(name.Service) : "";
        var target = new ChainTarget(name)
        {
            ConnectTimeoutNs = ConnectTimeout(entry),
            Subset = name.Subset.Length > 0 ? entry?.Subsets?.GetValueOrDefault(name.Subset) : null,
            MeshGatewayMode = MeshGatewayMode(defaults),
            DialedDirectly = defaults?.TransparentProxy?.DialedDirectly == true || context.ProxyDefaults?.TransparentProxy?.DialedDirectly == true,
            IsExternal = externalSni.Length > 0,
            Sni = externalSni.Length > 0 ? externalSni : sni,
            ClusterName = sni,
        };
        _targets.Add(target.Id, target);
        return target;
    }

    private long ConnectTimeout(ServiceResolver? entry)
    {
        long timeout = entry is { ConnectTimeoutNs: > 0 } ? entry.ConnectTimeoutNs : DiscoveryChain.DefaultConnectTimeoutNs;
        long wanted = context.Request.Overrides.ConnectTimeoutNs;
        if (wanted <= 0 || wanted == timeout)
            return timeout;
        Effective = Effective with { ConnectTimeoutNs = wanted };
        return wanted;
    }

    private string MeshGatewayMode(ServiceDefaults? defaults)
    {
        string mode = defaults?.MeshGateway is { Mode.Length: > 0 } own ? own.Mode : context.ProxyDefaults?.MeshGateway?.Mode ?? "";
        string wanted = context.Request.Overrides.MeshGatewayMode;
        if (wanted.Length == 0 || wanted == mode)
            return mode;
        Effective = Effective with { MeshGatewayMode = wanted };
        return wanted;
    }

    private TargetName? RefuseSubset(TargetName name) => Refuse(
        $"service {GoQuote.Quote(name.Service)} does not have a subset named {GoQuote.Quote(name.Subset)}", name.Service, name.Subset);

    private TargetName? Refuse(string text, params ReadOnlySpan<string> names)
    {
        context.Refuse(text, names);
        return null;
    }
}
