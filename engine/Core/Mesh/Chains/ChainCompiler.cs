using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Chains;

/// <summary>
/// Compiles the discovery chain of a service from config entries (mesh 5). Equal entries give an equal chain. Time and memory are bounded, whatever the entries say.
/// </summary>
public sealed class ChainCompiler
{
    private const int PercentSteps = 100;

    private readonly ChainContext _context;
    private readonly TargetResolver _resolver;
    private readonly SortedList<string, ChainNode> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ChainNode> _splitters = new(StringComparer.Ordinal);

    private ChainCompiler(IConfigEntries entries, ChainRequest request, Func<string, bool>? mayRead, List<string>? blamed)
    {
        _context = new ChainContext(entries, request, mayRead, blamed);
        _resolver = new TargetResolver(_context);
    }

    /// <summary>Compiles a chain. A service without entries has a chain, too.</summary>
    /// <param name="entries">All entries. Only single ones are looked up.</param>
    /// <param name="request">The service, the caller's place and its overrides.</param>
    /// <param name="refusal">The text for clients if the entries contradict each other; empty otherwise.</param>
    /// <param name="mayRead">Selects the services whose entries are followed. Optional.</param>
    /// <param name="blamed">Gets the values that a refusal is about, the most exact one last. Optional.</param>
    /// <returns>The chain, or null with a refusal.</returns>
    public static DiscoveryChain? Compile(
        IConfigEntries entries, ChainRequest request, out string refusal, Func<string, bool>? mayRead = null, List<string>? blamed = null)
    {
        var compiler = new ChainCompiler(entries, request, mayRead, blamed);
        DiscoveryChain? chain = compiler.Compile();
        refusal = compiler._context.Refusal ?? "";
        return refusal.Length == 0 ? chain : null;
    }

    /// <summary>The protocol of a service (mesh 5): that of its service-defaults, else that of all services, else tcp.</summary>
    public static string ProtocolOf(IConfigEntries entries, string service)
    {
        string? protocol = entries.Find(ServiceDefaults.Description, service) is { } defaults
            ? defaults.Protocol
            : entries.Find(ProxyDefaults.Description, ProxyDefaults.Global)?.Protocol;
        return string.IsNullOrEmpty(protocol) ? "tcp" : protocol;
    }

    private DiscoveryChain? Compile()
    {
        ChainRequest request = _context.Request;
        string wanted = request.Overrides.Protocol;
        bool hasRequests = wanted.Length == 0 || DiscoveryChain.HasRequests(wanted);
        ServiceRouter? router = hasRequests ? _context.Find(ServiceRouter.Description, request.Service) : null;
        ChainNode? start = router is not null ? Router(router) : hasRequests ? SplitterOrResolver(request.Service) : Keep(_resolver.Resolve(Named(request.Service, "")));
        if (start is null)
            return null;
        string protocol = _context.Protocol;
        if (!DiscoveryChain.HasRequests(protocol) && _nodes.Values.Any(static node => node.Resolver is null))
        {
            _context.Refuse($"discovery chain {GoQuote.Quote(request.Service)} uses a protocol {GoQuote.Quote(protocol)} "
                + "that does not permit advanced routing or splitting behavior", protocol);
            return null;
        }

        ChainOverrides effective = _resolver.Effective;
        if (wanted.Length > 0 && wanted != protocol)
        {
            protocol = wanted;
            effective = effective with { Protocol = wanted };
        }

        ServiceDefaults? defaults = _context.Find(ServiceDefaults.Description, request.Service);
        return new DiscoveryChain
        {
            Service = request.Service,
            Datacenter = request.Datacenter,
            CustomizationHash = effective.Hash,
            IsDefault = start.Resolver is { IsDefault: true } resolver && _resolver.Targets[resolver.Target].Name.Service == request.Service,
            Protocol = protocol,
            ServiceMeta = defaults?.Meta,
            EnvoyExtensions = [.. _context.ProxyDefaults?.EnvoyExtensions ?? [], .. defaults?.EnvoyExtensions ?? []],
            StartNode = start.Key,
            Nodes = _nodes,
            Targets = _resolver.Targets,
        };
    }

    private TargetName Named(string service, string subset) => new(service, subset, _context.Request.Datacenter, "");

    private static string SplitterKey(string service) => $"splitter:{NodeName(service)}";

    private static string NodeName(string service) => $"{service}.{DiscoveryChain.Default}.{DiscoveryChain.Default}";

    private ChainNode? Keep(ChainNode? node)
    {
        if (node is not null)
            _nodes[node.Key] = node;
        return node;
    }

    private ChainNode? Router(ServiceRouter entry)
    {
        string service = _context.Request.Service;
        if (!_context.Visit(service))
            return null;
        var routes = new List<ChainRoute>();
        foreach (ServiceRoute route in entry.Routes ?? [])
        {
            string to = route.Destination is { Service.Length: > 0 } other ? other.Service : service;
            string subset = route.Destination?.ServiceSubset ?? "";
            if (!_context.Count() || (subset.Length > 0 ? Keep(_resolver.Resolve(Named(to, subset))) : SplitterOrResolver(to)) is not { } next)
                return null;
            routes.Add(new ChainRoute(route, next.Key));
        }

        if (SplitterOrResolver(service) is not { } rest)
            return null;
        routes.Add(new ChainRoute(RestOf(service), rest.Key));
        return Keep(new ChainNode(NodeName(service)) { Routes = routes });
    }

    /// <summary>The last route, which takes all other requests.</summary>
    private static ServiceRoute RestOf(string service) => new()
    {
        Match = new RouteMatch { Http = new RouteHttpMatch { PathPrefix = "/" } },
        Destination = new RouteDestination { Service = service, Namespace = DiscoveryChain.Default, Partition = DiscoveryChain.Default },
    };

    private ChainNode? SplitterOrResolver(string service) =>
        Keep(_context.Find(ServiceSplitter.Description, service) is { } entry
            ? Splitter(service, entry, [])
            : _resolver.Resolve(Named(service, "")));

    /// <summary>Builds a splitter whose splits all lead to resolvers: the splits of a splitter below take the place of the one that leads to it.</summary>
    /// <param name="service">The service.</param>
    /// <param name="entry">Its entry.</param>
    /// <param name="above">The splitters above, from the first one on.</param>
    private ChainNode? Splitter(string service, ServiceSplitter entry, List<string> above)
    {
        if (_splitters.TryGetValue(service, out ChainNode? known))
            return known;
        string key = SplitterKey(service);
        bool isCircle = above.Contains(service);
        above.Add(service);
        if (isCircle)
            _context.Refuse($"detected circular reference: [{string.Join(" -> ", above.ConvertAll(SplitterKey))}]", [.. above]);
        if (isCircle || !_context.IsWithin(above.Count) || !_context.Visit(service))
            return null;
        var splits = new List<ChainSplit>();
        LoadBalancer? balancer = null;
        foreach (ServiceSplit split in entry.Splits ?? [])
        {
            string to = split.Service.Length > 0 ? split.Service : service;
            bool leadsToOther = split.ServiceSubset.Length == 0 && !to.Equals(service, StringComparison.OrdinalIgnoreCase);
            ServiceSplitter? below = leadsToOther ? _context.Find(ServiceSplitter.Description, to) : null;
            ChainNode? next = below is not null ? Splitter(to, below, above) : Keep(_resolver.Resolve(Named(to, split.ServiceSubset)));
            if (next is null || !Add(splits, split, next))
                return null;
            // One splitter can have one way to hash requests only: that of the first resolver with any.
            if (balancer is null && next.LoadBalancer is { IsHashBased: true })
                balancer = next.LoadBalancer;
        }

        above.RemoveAt(above.Count - 1);
        var node = new ChainNode(NodeName(service)) { Splits = splits, LoadBalancer = balancer };
        _splitters.Add(service, node);
        return node;
    }

    private bool Add(List<ChainSplit> splits, ServiceSplit split, ChainNode next)
    {
        if (next.Splits is not { } inner)
        {
            splits.Add(new ChainSplit(split, split.Weight, next.Key));
            return _context.Count();
        }

        foreach (ChainSplit each in inner)
        {
            if (!_context.Count() || !_context.CountHeaders(split.HeaderCount + each.Definition.HeaderCount))
                return false;
            double weight = Math.Round(split.Weight * each.Weight, MidpointRounding.AwayFromZero) / PercentSteps;
            splits.Add(new ChainSplit(each.Definition.Below(split), weight, each.NextNode));
        }

        return true;
    }
}
