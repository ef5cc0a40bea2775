using Praetor.Core.Acl;
using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Binding;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;

namespace Praetor.Core.Mesh.Plans;

/// <summary>A call of one service to another, with an example request.</summary>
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

    /// <summary>If the caller has a sidecar on this node, its way is described. Optional.</summary>
    public string Node { get; init; } = "";

    /// <summary>Takes the request through a caller's proxy, given the routes of the chain. Without it, it meets no condition.</summary>
    public Func<ServiceRecord?, IReadOnlyList<PlanRoute>, RoutedRequest>? Send { get; init; }

    /// <summary>True for a service with an Envoy among its proxies. Unlike the built-in proxy, that applies extensions.</summary>
    public Func<string, bool> HasEnvoy { get; init; } = static _ => false;

    /// <summary>Says why a failover passes over a member in another datacenter or in a peer. Empty if it does not.</summary>
    public Func<ChainTarget, string> LossOf { get; init; } = static _ => "";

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
    private List<ServiceRecord> _proxies = [];
    private bool _canCall;
    private bool _usesGateways;

    private CallExplainer(StateRoot root, CallQuestion call, RegexUse regexes) => (_root, _call, _regexes) = (root, call, regexes);

    /// <summary>Explains a call.</summary>
    public static CallExplanation Explain(StateRoot root, CallQuestion call, RegexUse? regexes = null) => new CallExplainer(root, call, regexes ?? RegexUse.Plain).Explain();

    private CallExplanation Result(string protocol, List<CallPart> parts) => new(
        _call, _canCall && parts.Exists(static part => part is { Percent: > 0, Arrives: true }),
        protocol, "", parts, [.. _entries], [.. _obstacles.Concat(Conflicts()).Distinct()])
    {
        Proxies = _proxies,
        CanCall = _canCall,
        MeshGateways = _usesGateways ? [.. PeerAddresses.GatewayNames(_root)] : [],
    };

    /// <summary>What the routes from a gateway to the called service have lost to others.</summary>
    private IEnumerable<string> Conflicts() =>
        from lost in PortClaims.LostAt(_proxies.Count == 0 ? null : _root.ConfigEntries.Find(ApiGateway.Description, _call.Source))
        where RouteService.Of(_root.ConfigEntries.Find(lost.Resource!.Kind, lost.Resource.Name)?.Entry)
            .Any(service => service.Name.Equals(_call.FullDestination, StringComparison.OrdinalIgnoreCase))
        select lost.Message;

    private CallExplanation Explain()
    {
        _canCall = CanCall();
        if (_call.DestinationPeer.Length > 0)
        {
            PeerService imported = Imported(TargetName.InPeer(_call.Destination, _call.DestinationPeer));
            return Result(imported.Protocol, [PartOf(imported, 100, isFailover: false)]);
        }

        ChainRequest request = ChainOfCaller();
        CompiledChain compiled = _root.ConfigEntries.Compile(request).VisibleTo(MayRead, _root.ConfigEntries, request);
        foreach (ConfigEntry entry in compiled.Entries)
            _entries.Add($"{entry.Kind.Name}/{entry.Name}");
        if (compiled.Chain is not { } chain)
        {
            Hinder(compiled.Refusal);
            return Result("", []);
        }

        List<ProxyProblem> problems = [];
        if (!_call.HasEnvoy(_call.Source) && UnsupportedExtensions.CloseCalls(chain.Service, chain.EnvoyExtensions, problems.Add))
        {
            problems.ForEach(problem => Hinder(problem.Text));
            _canCall = false;
        }

        RoutedRequest routed = Send(chain);
        if (_canCall && routed.Refusal.Length > 0)
        {
            Hinder(routed.Refusal);
            _canCall = false;
            return Result(chain.Protocol, []);
        }

        ChainRoute? taken = chain.Start.Routes?[routed.Route];
        ChainNode next = taken is null ? chain.Start : chain.Nodes[taken.NextNode];
        // A split without weight has no share.
        int share = 0;
        CallPart Part(ChainNode node, double percent) =>
            PartOf(chain, node, percent, routed.Shares.ElementAtOrDefault(percent > 0 ? Math.Min(share++, routed.Shares.Count - 1) : 0));
        List<CallPart> parts = next.Splits is { } splits ? [.. splits.Select(split => Part(chain.Nodes[split.NextNode], split.Weight))]
            : [Part(next, 100)];
        string route = taken is null ? "" : $"{routed.Route + 1} of {chain.Start.Routes!.Count}";
        return Result(chain.Protocol, parts) with { Route = route, Match = taken?.Definition.Match?.Http };
    }

    private ServiceRecord? Proxy => _proxies.FirstOrDefault();

    /// <summary>An upstream may name another datacenter, or a protocol for which routers and splitters do not count.</summary>
    private ChainRequest ChainOfCaller()
    {
        var request = new ChainRequest(_call.Destination, _call.Datacenter, _root.CertificateAuthority.TrustDomain);
        if (Proxy is not { } proxy || UpstreamOf(proxy) is not { } upstream)
            return request;
        string protocol = new CentralConfig(proxy, _root.ConfigEntries).CallsTo(upstream).Overrides.Protocol;
        return request with
        {
            Datacenter = Texts.FirstOf(upstream.Datacenter, _call.Datacenter),
            Overrides = new(Protocol: protocol == ChainCompiler.ProtocolOf(_root.ConfigEntries, _call.Destination) ? "" : protocol),
        };
    }

    /// <summary>The called proxy reads requests even if the caller's passes them on as TCP.</summary>
    private bool HasRequests(string service) => DiscoveryChain.HasRequests(ChainCompiler.ProtocolOf(_root.ConfigEntries, service));

    private RoutedRequest Send(DiscoveryChain chain)
    {
        if (_call.Send is not { } send || !(DiscoveryChain.HasRequests(chain.Protocol) || HasRequests(_call.Destination)))
            return new((chain.Start.Routes?.Count ?? 1) - 1, []);
        var builder = new PlanBuilder(_root, new PlanRequest("", "", _call.Datacenter, _call.Otherwise.IsAllowed));
        return send(Proxy, new ChainPlans(builder, chain, _call.Source).Routes());
    }

    /// <summary>What is hidden from the caller seems to be missing.</summary>
    private string AsFarAsVisible => _root.Viewer is { HasHidden: true } ? " that the token may read" : "";

    private bool MayRead(string service) => _root.Viewer?.Rights.ServiceRead(service) != false;

    /// <summary>True if required extensions have closed all sidecars of a service, or all instances of a gateway.</summary>
    private bool IsClosed(string service)
    {
        List<ProxyProblem> problems = [];
        IEnumerable<ServiceInstance> proxies = _root.Catalog.EndpointsOf(service).Instances
            .Concat(_root.Catalog.Service(service).Instances.Where(static instance => ServiceKinds.IsGateway(instance.Service.Kind)));
        bool isClosed = proxies.Any() && !_call.HasEnvoy(service) && proxies.All(proxy =>
            UnsupportedExtensions.CloseProxy(new CentralConfig(proxy.Service, _root.ConfigEntries), proxy.Service.Kind, problems.Add));
        foreach (ProxyProblem problem in isClosed ? problems : [])
            Hinder($"proxies of {service}: {problem.Text}");
        return isClosed;
    }

    private void Hinder(string obstacle) => _obstacles.Add(obstacle);

    /// <summary>The caller needs a proxy that leads to the called service, or is a gateway that does.</summary>
    private bool CanCall()
    {
        if (_root.CertificateAuthority.TrustDomain.Length == 0)
            Hinder("the certificate authority of the mesh is not set up");
        IEnumerable<ServiceInstance> proxies = _root.Catalog.EndpointsOf(_call.Source).Instances;
        List<ServiceRecord> gateways = [.. _root.Catalog.Service(_call.Source).Instances.Select(static instance => instance.Service)
            .Where(static each => each.Kind is ServiceKinds.IngressGateway or ServiceKinds.ApiGateway)];
        _proxies = _call.SourcePeer.Length > 0 ? [] : gateways.Count > 0 ? gateways
            : [.. proxies.Select(static instance => instance.Service).Where(each => each.Kind == ServiceKinds.ConnectProxy && Leads(each))
                .OrderBy(each => each.Node == _call.Node ? 0 : 1)];
        if (_call.SourcePeer.Length > 0)
            CheckExport();
        else if (gateways.Count > 0)
        {
            if (!GatewayServices.BehindEntrance(_root, _call.Source).Contains(_call.FullDestination, StringComparer.OrdinalIgnoreCase))
                Hinder($"no listener of {_call.Source} leads to {_call.FullDestination}");
        }
        else if (!proxies.Any())
            Hinder($"{_call.Source} has no proxy in the mesh{AsFarAsVisible}");
        else if (!proxies.Any(proxy => Leads(proxy.Service)))
            Hinder($"no proxy of {_call.Source} has an upstream {_call.FullDestination}, and none is in transparent mode");
        else if (IsToItself && !_proxies.Exists(LeadsToItself))
            Hinder($"a transparent proxy does not lead to its own service, unless Kubernetes routes: {_call.Source} needs an upstream");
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
    private bool UsesLocalGateways() => _root.Catalog.EndpointsOf(_call.Source).Instances
        .Any(proxy => new CentralConfig(proxy.Service, _root.ConfigEntries)
        .CallsTo(UpstreamOf(proxy.Service) ?? new ServiceUpstream { DestinationName = _call.Destination, DestinationPeer = _call.DestinationPeer }).Overrides.MeshGatewayMode == "local");

    private bool Leads(ServiceRecord proxy) => proxy.ConnectNative || new CentralConfig(proxy, _root.ConfigEntries).Proxy.Mode == CentralConfig.Transparent
        || UpstreamOf(proxy) is not null;

    private bool IsToItself => _call.FullDestination.Equals(_call.Source, StringComparison.OrdinalIgnoreCase) && _proxies.Count > 0;

    private bool LeadsToItself(ServiceRecord proxy) => UpstreamOf(proxy) is not null || PodTags.Has(proxy, PodTags.Routed);

    /// <summary>Of several, one to this datacenter counts.</summary>
    private ServiceUpstream? UpstreamOf(ServiceRecord proxy)
    {
        ServiceUpstream[] all = Array.FindAll(proxy.Proxy?.Upstreams ?? [], upstream => upstream.DestinationPeer == _call.DestinationPeer
            && string.Equals(upstream.DestinationName, _call.Destination, StringComparison.OrdinalIgnoreCase));
        return Array.Find(all, each => each.Datacenter.Length == 0 || each.Datacenter == _call.Datacenter) ?? all.FirstOrDefault();
    }

    private bool IsRemote(ChainTarget target) =>
        target.Name.Peer.Length == 0 && _call.SourcePeer.Length == 0 && target.Name.Datacenter != _call.Datacenter;

    private CallPart PartOf(DiscoveryChain chain, ChainNode node, double percent, ArrivedRequest? request)
    {
        ChainTarget[] members = [.. (node.Resolver!.Failover ?? []).Prepend(node.Resolver.Target).Select(id => chain.Targets[id])];
        string LossOf(ChainTarget member) => IsRemote(member) || IsInPeer(member) ? _call.LossOf(member) : "";
        ChainTarget[] usable = Array.FindAll(members, each => IsRemote(each) || InstancesOf(each).Any(static one => one.IsHealthy));
        ChainTarget target = Array.Find(usable, each => LossOf(each).Length == 0) ?? usable.FirstOrDefault() ?? members[0];
        string[] passedOver = [.. members.TakeWhile(each => each != target)
            .Select(each => $"{each.Id} is passed over: {Texts.FirstOf(LossOf(each), $"it has no healthy instance{AsFarAsVisible}")}")];
        return PartOf(target, percent, isFailover: passedOver.Length > 0, request) with { PassedOver = passedOver };
    }

    private CallPart PartOf(ChainTarget target, double percent, bool isFailover, ArrivedRequest? request)
    {
        if (IsInPeer(target))
            return PartOf(Imported(target.Name), percent, isFailover);
        if (!MayRead(target.Name.Service))
        {
            Hinder($"the way ends at {target.Name.Service}, which the token may not read");
            return new CallPart(target.Id, percent, isFailover, false, "", []) { HasWay = true, IsUndecided = true };
        }

        _usesGateways |= target.Name.Datacenter != _call.Datacenter && (target.MeshGatewayMode == "local" || UsesLocalGateways());
        bool isClosed = target.Name.Datacenter == _call.Datacenter && IsClosed(target.Name.Service);
        CallInstance[] instances = [.. InstancesOf(target)];
        bool isHealthy = Array.Exists(instances, static instance => instance.IsHealthy);
        if (!isHealthy)
            Hinder(target.Name.Datacenter != _call.Datacenter ? $"{target.Id} is not in this datacenter, so its instances are not known here"
                : instances.Length == 0 ? $"{target.Id} has no instance in the mesh{AsFarAsVisible}" : $"{target.Id} has no healthy instance{AsFarAsVisible}");
        string called = target.Name.Service;
        if (request is { Status: > 0 })
            Hinder($"the proxy of {called} answers {request.Line} with status {request.Status}, when it normalizes the request");
        (bool isAllowed, string reason, string doubt) = Access(called, request);
        string changed = request is null || request.Line == $"{_call.Method} {_call.Path}" ? "" : $" (it gets {request.Line})";
        if (!isAllowed && reason.Length > 0)
            Hinder($"{called} does not allow {_call.FullSource}: {reason}{changed}");
        if (!isAllowed && PodTags.OpenPortsOf(_root.Catalog.EndpointsOf(called)) is { } open)
            Hinder($"but pods of {called} take plain calls from anybody, past their sidecars, at these ports: {open}");
        if (doubt.Length > 0)
            Hinder($"whether {called} allows {_call.FullSource} {doubt}");
        bool hasWay = (isHealthy || IsRemote(target)) && !isClosed && request is not { Status: > 0 };
        return new CallPart(target.Id, percent, isFailover, hasWay && isAllowed, reason, instances)
        {
            HasWay = hasWay,
            IsUndecided = doubt.Length > 0,
            IsRemote = IsRemote(target),
            Request = request,
            Service = instances.Length > 0 ? target.Name.Service : "",
            Cluster = target.ClusterName,
            IsAllowed = doubt.Length == 0 ? isAllowed : null,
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

    /// <summary>Decides about the example request, as one without a JWT (dataplane 11.3). The doubt says what could change that.</summary>
    private (bool IsAllowed, string Reason, string Doubt) Access(string service, ArrivedRequest? request)
    {
        const string OnJwt = "depends on the JWT of a request";
        if (_root.Viewer?.Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, service)) == false)
            return (false, "", "is not known, because the token may not read its intentions");
        // Proxies compare the source with the spelling in the caller's certificate, which is that of its registration.
        string source = Proxy is null ? _call.Source : ProxyRights.ServiceOf(Proxy);
        IntentionDecision decision = IntentionMatches.Decide(_root.ConfigEntries, source, service, _call.Otherwise, _call.SourcePeer);
        if (decision.Intention is { } intention)
            _entries.Add($"{ServiceIntentions.Description.Name}/{intention.DestinationName}");
        (bool byDefault, bool hasRequests) = (_call.Otherwise.IsAllowed, HasRequests(service));
        // The JWT of the entry is a condition only for what it allows.
        bool asksForJwt = byDefault ? decision.IsAllowed && hasRequests : decision.IsAllowed || decision.Intention?.Permissions is not null;
        if (asksForJwt && decision.Intention?.Jwt?.Providers is { Count: > 0 })
        {
            return (byDefault, $"{decision.Reason}, which needs a JWT; without one: {_call.Otherwise.Reason}",
                hasRequests && !byDefault ? OnJwt : "");
        }

        if (decision.Intention?.Permissions is not { } permissions || !hasRequests)
            return (decision.IsAllowed, decision.Reason, "");
        (string mayAllow, string mayDeny) = ("", "");
        for (int i = 0; i < permissions.Count; i++)
        {
            bool? matches = request is null ? false : request.Matches(permissions[i]);
            (bool allows, bool hasJwt) = (permissions[i].Action == "allow", permissions[i].Jwt?.Providers is { Count: > 0 });
            // A deny by the claims of a token also holds without one.
            if (matches == true && !(allows && hasJwt))
                return (allows, $"{decision.Reason}, permission {i + 1}", hasJwt ? OnJwt : allows ? mayDeny : mayAllow);
            if (matches == false)
                continue;
            string doubt = matches == true ? OnJwt
                : $"depends on the header {string.Join(" and ", permissions[i].Http!.Header!.Select(static each => each.Name).Distinct())}";
            (mayAllow, mayDeny) = allows ? (doubt, mayDeny) : (mayAllow, doubt);
        }

        return (byDefault, $"{decision.Reason}, no permission matches: {_call.Otherwise.Reason}", byDefault ? mayDeny : mayAllow);
    }
}
