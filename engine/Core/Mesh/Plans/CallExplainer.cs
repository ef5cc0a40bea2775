using System.Text.RegularExpressions;
using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Mesh.Plans;

/// <summary>A call of one service to another, as an example request without headers and parameters.</summary>
/// <param name="Source">The calling service.</param>
/// <param name="Destination">The called service.</param>
/// <param name="Path">Path of the request. Only protocols with requests use it.</param>
/// <param name="Method">Method of the request.</param>
/// <param name="Datacenter">Datacenter of the servers.</param>
/// <param name="Otherwise">The decision without a matching intention.</param>
public sealed record CallQuestion(string Source, string Destination, string Path, string Method, string Datacenter, IntentionDecision Otherwise)
{
    /// <summary>The peer of the calling service. Optional.</summary>
    public string SourcePeer { get; init; } = "";

    /// <summary>The peer of the called service. Optional.</summary>
    public string DestinationPeer { get; init; } = "";

    /// <summary>The calling service, with its peer.</summary>
    public string FullSource => NameOf(SourcePeer, Source);

    /// <summary>The called service, with its peer.</summary>
    public string FullDestination => NameOf(DestinationPeer, Destination);

    private static string NameOf(string peer, string service) => peer.Length > 0 ? $"peer:{peer}/{service}" : service;
}

/// <summary>Says whether one service reaches another now, by which entries, and if not, why not. Use once.</summary>
public sealed class CallExplainer
{
    private readonly StateRoot _root;
    private readonly CallQuestion _call;
    private readonly RegexUse _regexes;
    private readonly SortedSet<string> _entries = new(StringComparer.Ordinal);
    private readonly List<string> _obstacles = [];
    private ServiceRecord? _proxy;
    private RouteHttpMatch? _match;
    private bool _usesGateways;

    private CallExplainer(StateRoot root, CallQuestion call, RegexUse regexes) => (_root, _call, _regexes) = (root, call, regexes);

    /// <summary>Explains a call.</summary>
    public static CallExplanation Explain(StateRoot root, CallQuestion call, RegexUse? regexes = null) => new CallExplainer(root, call, regexes ?? RegexUse.Plain).Explain();

    private CallExplanation Explain() => Follow() with
    {
        Proxy = _proxy,
        Match = _match,
        MeshGateways = _usesGateways ? [.. PeerAddresses.GatewayNames(_root)] : [],
    };

    private CallExplanation Follow()
    {
        bool canCall = CanCall();
        if (_call.DestinationPeer.Length > 0)
        {
            PeerService imported = Imported(TargetName.InPeer(_call.Destination, _call.DestinationPeer));
            CallPart all = PartOf(imported, 100, isFailover: false);
            return new CallExplanation(_call, canCall && all.Arrives, imported.Protocol, "", [all], [], _obstacles);
        }

        var request = new ChainRequest(_call.Destination, _call.Datacenter, _root.CertificateAuthority.TrustDomain);
        CompiledChain compiled = _root.ConfigEntries.Compile(request).VisibleTo(MayRead, _root.ConfigEntries, request);
        foreach (ConfigEntry entry in compiled.Entries)
            Note(entry);
        if (compiled.Chain is not { } chain)
        {
            Hinder(compiled.Refusal);
            return new CallExplanation(_call, false, "", "", [], [.. _entries], _obstacles);
        }

        List<ProxyProblem> problems = [];
        if (UnsupportedExtensions.CloseCalls(chain.Service, chain.EnvoyExtensions, problems.Add))
        {
            problems.ForEach(problem => Hinder(problem.Text));
            canCall = false;
        }

        (string route, ChainNode next) = RouteOf(chain);
        if (chain.Start.Routes is { } routes && _match != routes[^1].Definition.Match?.Http && !GatewayTakesRequest())
        {
            Hinder($"no rule of {_call.Source} leads {_call.Method} {_call.Path} to {_call.Destination}");
            canCall = false;
        }

        List<CallPart> parts = next.Splits is { } splits
            ? [.. splits.Select(split => PartOf(chain, chain.Nodes[split.NextNode], split.Weight))]
            : [PartOf(chain, next, 100)];
        return new CallExplanation(_call, canCall && parts.Exists(static part => part is { Percent: > 0, Arrives: true }), chain.Protocol, route, parts, [.. _entries], _obstacles);
    }

    /// <summary>What is hidden from the caller seems to be missing.</summary>
    private string AsFarAsVisible => _root.Viewer is { HasHidden: true } ? " that the token may read" : "";

    private bool MayRead(string service) => _root.Viewer?.Rights.ServiceRead(service) != false;

    /// <summary>True if required extensions have closed all sidecars of a service, or all instances of a gateway.</summary>
    private bool IsClosed(string service)
    {
        List<ProxyProblem> problems = [];
        ServiceInstance[] proxies = [.. _root.Catalog.EndpointsOf(service).Instances,
            .. _root.Catalog.Service(service).Instances.Where(static instance => ServiceKinds.IsGateway(instance.Service.Kind))];
        bool isClosed = proxies.Length > 0 && Array.TrueForAll(proxies, proxy =>
            UnsupportedExtensions.CloseProxy(new CentralConfig(proxy.Service, _root.ConfigEntries), proxy.Service.Kind, problems.Add));
        foreach (ProxyProblem problem in isClosed ? problems : [])
            Hinder($"proxies of {service}: {problem.Text}");
        return isClosed;
    }

    private void Note(ConfigEntry entry) => _entries.Add($"{entry.Kind.Name}/{entry.Name}");

    /// <summary>Parts of the requests often meet the same obstacle.</summary>
    private void Hinder(string obstacle)
    {
        if (!_obstacles.Contains(obstacle))
            _obstacles.Add(obstacle);
    }

    /// <summary>The caller needs a proxy that leads to the called service, or is a gateway that does.</summary>
    private bool CanCall()
    {
        if (_root.CertificateAuthority.TrustDomain.Length == 0)
            Hinder("the certificate authority of the mesh is not set up");
        ServiceInstance[] proxies = _root.Catalog.EndpointsOf(_call.Source).Instances;
        ServiceRecord? gateway = Array.Find(_root.Catalog.Service(_call.Source).Instances,
            static instance => instance.Service.Kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway)?.Service;
        if (_call.SourcePeer.Length == 0)
            _proxy = gateway
                ?? Array.Find(proxies, proxy => proxy.Service.Kind == ServiceKinds.ConnectProxy && Leads(proxy.Service))?.Service;
        if (_call.SourcePeer.Length > 0)
            CheckExport();
        else if (gateway is not null)
        {
            if (!GatewayServices.BehindEntrance(_root, _call.Source).Contains(_call.FullDestination, StringComparer.OrdinalIgnoreCase))
                Hinder($"no listener of {_call.Source} leads to {_call.FullDestination}");
        }
        else if (proxies.Length == 0)
            Hinder($"{_call.Source} has no proxy in the mesh{AsFarAsVisible}");
        else if (!Array.Exists(proxies, proxy => Leads(proxy.Service)))
            Hinder($"no proxy of {_call.Source} has an upstream {_call.FullDestination}, and none is in transparent mode");
        return (_call.SourcePeer.Length > 0 || !IsClosed(_call.Source)) && _obstacles.Count == 0;
    }

    /// <summary>The proxies of a peer are not known here, only what this cluster must do for them.</summary>
    private void CheckExport()
    {
        if (PeerTrust.Of(_root, _call.SourcePeer) is { Facts: null } trust)
            Hinder(trust.Problem);
        if (Importers.Of(_root.ConfigEntries, _call.Destination).Contains(_call.SourcePeer))
            _entries.Add($"{ExportedServices.Description.Name}/{ExportedServices.Default}");
        else
            Hinder($"{_call.Destination} is not exported to peer {_call.SourcePeer}");
        CheckGateways();
    }

    private bool CheckGateways()
    {
        _usesGateways = true;
        bool isHealthy = Array.Exists(PeerAddresses.Gateways(_root, PeerAddresses.GatewayNames(_root)), static gateway => gateway.NotCritical);
        if (!isHealthy)
            Hinder($"this datacenter has no healthy mesh gateway{AsFarAsVisible}");
        return isHealthy;
    }

    /// <summary>True if the caller's proxies reach a peer through the local mesh gateways.</summary>
    private bool UsesLocalGateways() => Array.Exists(_root.Catalog.EndpointsOf(_call.Source).Instances, proxy => new CentralConfig(proxy.Service, _root.ConfigEntries)
        .CallsTo(UpstreamOf(proxy.Service) ?? new ServiceUpstream { DestinationName = _call.Destination, DestinationPeer = _call.DestinationPeer }).Overrides.MeshGatewayMode == "local");

    private bool Leads(ServiceRecord proxy) => proxy.ConnectNative || new CentralConfig(proxy, _root.ConfigEntries).Proxy.Mode == CentralConfig.Transparent
        || UpstreamOf(proxy) is not null;

    private ServiceUpstream? UpstreamOf(ServiceRecord proxy) => proxy.Proxy?.Upstreams?.FirstOrDefault(upstream =>
        upstream.DestinationPeer == _call.DestinationPeer && string.Equals(upstream.DestinationName, _call.Destination, StringComparison.OrdinalIgnoreCase));

    /// <summary>At an API gateway, a router sees only what the rules for its service take. Any headers and parameters count.</summary>
    private bool GatewayTakesRequest()
    {
        BoundApiGateway? bound = _proxy?.Kind == ServiceKinds.ApiGateway
            ? _root.ConfigEntries.Find(BoundApiGateway.Description, _call.Source)
            : null;
        RouteHttpMatch?[] matches = [.. (bound?.Listeners ?? []).SelectMany(static listener => listener.Routes ?? [])
            .SelectMany(route => _root.ConfigEntries.Find(HttpRoute.Description, route.Name)?.Rules ?? [])
            .Where(rule => rule.Services?.Any(each => each.Name.Equals(_call.Destination, StringComparison.OrdinalIgnoreCase)) == true)
            .SelectMany(ApiGatewayPlanner.MatchesOf)];
        return matches.Length == 0 || Array.Exists(matches, match =>
            match is null || Matches(match.PathExact, match.PathPrefix, match.PathRegex, match.Methods, ignoresCase: false));
    }

    /// <summary>Finds the route of the example request.</summary>
    private (string Route, ChainNode Next) RouteOf(DiscoveryChain chain)
    {
        if (chain.Start.Routes is not { } routes)
            return ("", chain.Start);
        // The last route takes all requests.
        int number = routes.TakeWhile(route => !Matches(route.Definition.Match?.Http)).Count();
        ChainRoute found = routes[Math.Min(number, routes.Count - 1)];
        _match = found.Definition.Match?.Http;
        return ($"{number + 1} of {routes.Count}", chain.Nodes[found.NextNode]);
    }

    private CallPart PartOf(DiscoveryChain chain, ChainNode node, double percent)
    {
        ChainTarget primary = chain.Targets[node.Resolver!.Target];
        ChainTarget target = (node.Resolver.Failover ?? []).Select(id => chain.Targets[id]).Prepend(primary).FirstOrDefault(each => InstancesOf(each).Any(static instance => instance.IsHealthy)) ?? primary;
        if (IsInPeer(target))
            return PartOf(Imported(target.Name), percent, target != primary);
        if (!MayRead(target.Name.Service))
        {
            Hinder($"the way ends at {target.Name.Service}, which the token may not read");
            return new CallPart(target.Id, percent, target != primary, false, "", []);
        }

        _usesGateways |= target.Name.Datacenter != _call.Datacenter && (target.MeshGatewayMode == "local" || UsesLocalGateways());
        bool isClosed = target.Name.Datacenter == _call.Datacenter && IsClosed(target.Name.Service);
        CallInstance[] instances = [.. InstancesOf(target)];
        bool isHealthy = Array.Exists(instances, static instance => instance.IsHealthy);
        if (!isHealthy)
            Hinder(target.Name.Datacenter != _call.Datacenter ? $"{target.Id} is not in this datacenter, so its instances are not known here"
                : instances.Length == 0 ? $"{target.Id} has no instance in the mesh{AsFarAsVisible}" : $"{target.Id} has no healthy instance{AsFarAsVisible}");
        (bool isAllowed, string reason) = Access(target.Name.Service, chain.Protocol);
        if (!isAllowed)
            Hinder(reason.Length > 0 ? $"{target.Name.Service} does not allow {_call.FullSource}: {reason}" : $"whether {target.Name.Service} allows {_call.FullSource} is not known, because the token may not read its intentions");
        return new CallPart(target.Id, percent, target != primary, isHealthy && isAllowed && !isClosed, reason, instances)
        {
            Service = instances.Length > 0 ? target.Name.Service : "",
            Cluster = target.ClusterName,
            IsAllowed = reason.Length > 0 ? isAllowed : null,
        };
    }

    private CallPart PartOf(PeerService service, double percent, bool isFailover)
    {
        bool isHealthy = Array.Exists(service.Endpoints, static endpoint => endpoint.IsHealthy);
        if (!isHealthy)
            Hinder(_root.Viewer?.SeesImports() == false ? "the token may not read the services of peers" : Texts.FirstOf(service.Problem, $"peer {service.Name.Peer} has no healthy mesh gateway"));
        bool arrives = isHealthy && (!UsesLocalGateways() || CheckGateways());
        string reason = $"Behind its mesh gateways, the intentions of peer {service.Name.Peer} decide";
        return new CallPart(service.Name.Id, percent, isFailover, arrives, reason, [.. Shown(service.Instances, null)])
        {
            Cluster = _root.Viewer?.SeesImports() == false ? "" : service.Cluster,
        };
    }

    private PeerService Imported(TargetName name)
    {
        ServiceView view = _root.OfPeer(name.Peer).Catalog.EndpointsOf(name.Service);
        return new(name, PeerTrust.Of(_root, name.Peer), PeerService.MetaOf(view), view);
    }

    /// <summary>A call from a peer is never passed on to a peer (dataplane 7.1).</summary>
    private bool IsInPeer(ChainTarget target) => target.Name.Peer.Length > 0 && _call.SourcePeer.Length == 0;

    private IEnumerable<CallInstance> InstancesOf(ChainTarget target) => IsInPeer(target) ? Shown(Imported(target.Name).Instances, null)
        : target.Name.Datacenter != _call.Datacenter || !MayRead(target.Name.Service) ? []
        : Shown(EndpointPlans.Select(MeshView.Endpoints(_root, target.Name.Service).View, target.Subset, _regexes), target.Subset);

    private static IEnumerable<CallInstance> Shown(IEnumerable<ServiceInstance> instances, ResolverSubset? subset) => instances.Select(instance =>
    {
        PlanEndpoint endpoint = EndpointPlans.Of(instance, subset);
        string gateway = instance.Service.Kind == ServiceKinds.TerminatingGateway ? instance.Service.Name : "";
        return new CallInstance(instance.Node.Name, instance.Service.Id, endpoint.Address, endpoint.Port, endpoint.IsHealthy, gateway);
    });

    /// <summary>Decides about the example request (dataplane 11.3).</summary>
    private (bool IsAllowed, string Reason) Access(string service, string protocol)
    {
        if (_root.Viewer?.Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, service)) == false)
            return (false, "");
        // Proxies compare the source with the spelling in the caller's certificate, which is that of its registration.
        string source = _proxy is null ? _call.Source : ProxyRights.ServiceOf(_proxy);
        IntentionDecision decision = IntentionMatches.Decide(_root.ConfigEntries, source, service, _call.Otherwise, _call.SourcePeer);
        if (decision.Intention is { } intention)
            _entries.Add($"{ServiceIntentions.Description.Name}/{intention.DestinationName}");
        // The JWT of the entry is a condition only for what it allows.
        bool asksForJwt = _call.Otherwise.IsAllowed ? decision.IsAllowed && DiscoveryChain.HasRequests(protocol)
            : decision.IsAllowed || decision.Intention?.Permissions is not null;
        if (asksForJwt && decision.Intention?.Jwt?.Providers is { Count: > 0 })
            return (_call.Otherwise.IsAllowed, $"{decision.Reason}, which needs a JWT; without one: {_call.Otherwise.Reason}");
        if (decision.Intention?.Permissions is not { } permissions || !DiscoveryChain.HasRequests(protocol))
            return (decision.IsAllowed, decision.Reason);
        for (int i = 0; i < permissions.Count; i++)
        {
            if (permissions[i].Http is { Header: null } http && Matches(http.PathExact, http.PathPrefix, http.PathRegex, http.Methods, ignoresCase: false))
                return (permissions[i].Action == "allow" && permissions[i].Jwt is null, $"{decision.Reason}, permission {i + 1}{(permissions[i].Jwt is null ? "" : ", which needs a token")}");
        }

        return (_call.Otherwise.IsAllowed, $"{decision.Reason}, no permission matches: {_call.Otherwise.Reason}");
    }

    private bool Matches(RouteHttpMatch? match) => match is null
        || (match is { Header: null, QueryParam: null } && Matches(match.PathExact, match.PathPrefix, match.PathRegex, match.Methods, match.CaseInsensitive));

    private bool Matches(string exact, string prefix, string regex, IReadOnlyList<string>? methods, bool ignoresCase)
    {
        StringComparison comparison = ignoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return methods?.Contains(_call.Method) != false
            && (exact.Length == 0 || string.Equals(exact, _call.Path, comparison))
            && (prefix.Length == 0 || _call.Path.StartsWith(prefix, comparison))
            && (regex.Length == 0 || Matches($"{(ignoresCase ? "(?i)" : "")}^(?:{GoRegex.Portable(regex)})$"));
    }

    private bool Matches(string expression) =>
        GoRegex.TryCompile(expression, out Regex? compiled, out _, _regexes.MaxMatchTime) && _regexes.Bind(compiled)(_call.Path);
}
