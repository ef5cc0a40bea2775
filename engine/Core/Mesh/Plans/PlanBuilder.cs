using Praetor.Core.Acl;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Replication;

namespace Praetor.Core.Mesh.Plans;

/// <summary>What the planners of all kinds of proxies share: questions to the state, which are noted, and the parts of the plan so far. Use once.</summary>
internal sealed class PlanBuilder : IConfigEntries
{
    private readonly StateRoot _root;
    private readonly Authorizer _rights;
    private readonly List<PlanAnswer> _answers = [];
    private readonly Dictionary<(EntryKind Kind, string Name), ConfigEntry?> _entries = [];
    private readonly SortedList<string, PlanCluster> _clusters = new(StringComparer.Ordinal);
    private readonly SortedList<string, PlanListener> _listeners = new(StringComparer.Ordinal);
    private readonly SortedList<string, JwtProvider> _providers = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];

    public PlanBuilder(StateRoot root, PlanRequest request)
    {
        (_root, Request, _rights) = (root, request, root.Viewer?.Rights ?? Authorizer.Everything);
        Registration = request.Unregistered ?? (ServiceRecord?)Ask(new RegistrationRead(request.Node, request.Id, _rights));
        Ask(new AuthorityRead());
        TrustDomain = root.CertificateAuthority.TrustDomain;
        Mesh = this.Find(MeshSettings.Description, MeshSettings.Mesh);
        Ask(new EntryKindRead(TerminatingGateway.Description));
    }

    public PlanRequest Request { get; }

    /// <summary>The proxy; null if it is not registered.</summary>
    public ServiceRecord? Registration { get; }

    /// <summary>Address of the listeners for calls to the proxy, unless its settings have another one.</summary>
    public string BindAddress => Texts.FirstOf(Registration?.Address, "0.0.0.0");

    public string TrustDomain { get; }

    public MeshSettings? Mesh { get; }

    public PeerPlans Peers => field ??= new PeerPlans(this);

    public IReadOnlyList<PlanAnswer> Answers => _answers;

    /// <inheritdoc/>
    public ConfigEntry? FindAny(EntryKind kind, string name)
    {
        // The planners ask for some entries again and again.
        if (!_entries.TryGetValue((kind, name), out ConfigEntry? entry))
            _entries.Add((kind, name), entry = (ConfigEntry?)Ask(new SingleEntryRead(kind, name)));
        return entry;
    }

    /// <inheritdoc/>
    public IEnumerable<ConfigEntry> AllOf(EntryKind kind)
    {
        Ask(new EntryKindRead(kind));
        return _root.ConfigEntries.AllOf(kind);
    }

    /// <summary>True if the caller may read a service. Of others, a plan has at most the name and the protocol.</summary>
    public bool MayRead(string service) => _rights.ServiceRead(service);

    /// <summary>The same for a service that the registration or a visible entry names. A missing right becomes a problem.</summary>
    public bool MayLeadTo(string service) => Has(new AclRight(AclResource.Service, AclLevel.Read, service));

    /// <summary>True if the caller may see who can call a service. A missing right becomes a problem.</summary>
    public bool MayGuard(string service) =>
        _rights.Allows(ProxyRights.Needed(service)) || Has(new AclRight(AclResource.Intention, AclLevel.Read, service));

    private bool Has(AclRight right)
    {
        if (_rights.Allows(right))
            return true;
        AddProblem($"{ProxyRights.FailureOf(right.Name)}: the proxy's token lacks permission {right}");
        return false;
    }

    /// <summary>Returns the instances of a service, or its endpoints in the mesh. Null if there are none.</summary>
    public ServiceView? Instances(string service, bool inMesh) => (ServiceView?)Ask(new InstancesRead(service, inMesh));

    /// <summary>Returns the endpoints of a service or subset, with those of the terminating gateways that lead to it.</summary>
    public IReadOnlyList<PlanEndpoint> Endpoints(string service, ResolverSubset? subset)
    {
        IReadOnlyList<PlanEndpoint> own = EndpointPlans.Of(Instances(service, inMesh: true), subset);
        return _root.ConfigEntries.TerminatingGateways.IsEmpty ? own : [.. own, .. GatewaysTo(service)];
    }

    /// <summary>Returns the endpoints of the terminating gateways that lead to a service.</summary>
    public IEnumerable<PlanEndpoint> GatewaysTo(string service)
    {
        GatewayLinks links = _root.ConfigEntries.TerminatingGateways;
        IEnumerable<GatewayLink> found = links.To(service);
        if (links.ToAll.Count > 0 && (Instances(service, inMesh: false) is { } instances ? GatewayServices.IsOutsideMesh(instances) : this.Find(ServiceDefaults.Description, service)?.Destination is not null))
            found = found.Concat(links.ToAll);
        return found.Select(static link => link.Gateway).Distinct(StringComparer.OrdinalIgnoreCase).SelectMany(gateway => EndpointPlans.OfGateways(Instances(gateway, inMesh: false)));
    }

    /// <summary>Returns what <c>*</c> stands for in a terminating gateway.</summary>
    public IEnumerable<string> OutsideMesh() => ServicesWith("outside the mesh", GatewayServices.IsOutsideMesh)
        .Union(GatewayServices.Destinations(this).Where(MayRead), StringComparer.OrdinalIgnoreCase);

    /// <summary>Visits the other datacenters with their mesh gateways.</summary>
    public void ForEachDatacenter(Action<string, ServiceInstance[]> visit)
    {
        Ask(new FederationStatesRead());
        foreach (FederationState other in _root.FederationStates.ByDatacenter.Values.Where(state => state.Datacenter != Request.Datacenter))
            visit(other.Datacenter, other.VisibleIn(_root));
    }

    /// <summary>Returns the addresses of all services in the mesh, sorted by name.</summary>
    public IEnumerable<VirtualIp> VirtualAddresses()
    {
        Ask(new VirtualAddressesRead());
        return _root.Viewer is { } viewer ? _root.Catalog.VirtualIps.All().Where(address => viewer.Rights.ServiceRead(address.Service)) : _root.Catalog.VirtualIps.All();
    }

    /// <summary>Visits the services in the meshes of all peers, with their addresses.</summary>
    public void ForEachImport(Action<TargetName, VirtualIp> visit)
    {
        Ask(new VirtualAddressesRead());
        if (_root.Peerings.Count == 0 || _root.Viewer?.SeesImports() == false)
            return;
        foreach ((_, VirtualIp address) in _root.Catalog.VirtualIps.ByService.Scan([]))
        {
            if (PeeringTable.Unqualified(address.Service) is (string peer, string service))
                visit(TargetName.InPeer(service, peer), address);
        }
    }

    /// <summary>Returns all peerings.</summary>
    public IEnumerable<PeeringRecord> Peerings()
    {
        Ask(new PeeringsRead());
        return _root.Peerings.All();
    }

    /// <summary>Returns the endpoints of the local mesh gateways.</summary>
    public PlanEndpoint[] MeshGateways() =>
        [.. ServicesWith("mesh gateways", static instance => instance.Kind == ServiceKinds.MeshGateway).SelectMany(gateway => EndpointPlans.Of(Instances(gateway, inMesh: false), null))];

    /// <summary>Returns the names of all services with such an instance. They are collected once for each change of the catalog.</summary>
    /// <param name="instances">Names the kind of instances, for the collected list.</param>
    /// <param name="isWanted">Selects the instances.</param>
    public IReadOnlyList<string> ServicesWith(string instances, Func<ServiceRecord, bool> isWanted)
    {
        Ask(new ServiceNamesRead());
        string key = $"names of {instances}";
        return _root.Catalog.ServicesDerived.Find<string[]>(key)
            ?? _root.Catalog.ServicesDerived.Keep<string[]>(key, [.. _root.Catalog.Services().Where(isWanted).Select(static service => service.Name)
                .Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal)]);
    }

    /// <summary>Compiles a discovery chain, as far as the caller may read it. A refusal becomes a problem of the plan.</summary>
    public DiscoveryChain? Compile(string service, string datacenter = "", ChainOverrides? overrides = null)
    {
        // Callers that want what the entries say anyway share one chain.
        if (overrides is not null && overrides.Protocol == ChainCompiler.ProtocolOf(this, service))
            overrides = overrides with { Protocol = "" };
        var request = new ChainRequest(service, datacenter.Length > 0 ? datacenter : Request.Datacenter, TrustDomain) { Overrides = overrides ?? ChainOverrides.None };
        var compiled = (CompiledChain)Ask(new ChainRead(request))!;
        if (!_rights.ServiceReadAll)
            compiled = compiled.VisibleTo(MayRead, this, request);
        if (compiled.Chain is null)
            AddProblem(compiled.Refusal);
        return compiled.Chain;
    }

    /// <summary>Returns who may call a service. Intentions for peers that cannot call it are left out (dataplane 5.4).</summary>
    public PlanAccess AccessTo(string service)
    {
        Intention[] intentions = [.. IntentionMatches.OfDestination(this, service).Where(intention => intention.SourcePeer.Length == 0 || Peers.CallersOf(service).Contains(intention.SourcePeer))];
        AddProviders(intentions.SelectMany(static intention => (intention.Permissions ?? []).Select(static permission => permission.Jwt).Prepend(intention.Jwt)));
        return new PlanAccess(Request.AllowsByDefault, intentions);
    }

    /// <summary>Adds the providers of required tokens.</summary>
    public void AddProviders(IEnumerable<IntentionJwt?> required)
    {
        foreach (string name in required.SelectMany(static jwt => jwt?.Providers ?? []).Select(static provider => provider.Name).Distinct(StringComparer.Ordinal))
        {
            if (this.Find(JwtProvider.Description, name) is { } provider)
                _providers[name] = provider;
            else
                AddProblem($"unknown JWT provider {Codec.GoQuote.Quote(name)}");
        }
    }

    /// <summary>Returns a test for the services that another one may call. An intention with rules for single requests counts as well.</summary>
    public Func<string, bool> CallsOf(string service)
    {
        var first = new Dictionary<string, Intention>(StringComparer.OrdinalIgnoreCase);
        foreach (Intention intention in IntentionMatches.OfSource(this, service))
            first.TryAdd(intention.DestinationName, intention);
        Intention? forAll = first.GetValueOrDefault(ServiceIntentions.Wildcard);
        return destination => (first.GetValueOrDefault(destination) ?? forAll) is { } intention ? intention.Permissions is not null || intention.Allows : Request.AllowsByDefault;
    }

    /// <summary>Returns all subsets of a service, and first the one for calls without a subset: the default one, or null for all instances.</summary>
    public static IEnumerable<(string Name, ResolverSubset? Definition)> SubsetsOf(ServiceResolver? resolver) =>
        (resolver?.Subsets ?? new Dictionary<string, ResolverSubset>()).Select(static subset => (subset.Key, (ResolverSubset?)subset.Value)).Prepend(("", resolver?.Subsets?.GetValueOrDefault(resolver.DefaultSubset)));

    /// <summary>The identity of a service in a datacenter.</summary>
    public string IdentityOf(string service, string datacenter) => SpiffeId.OfService(TrustDomain, datacenter, service).ToString();

    /// <summary>Name of the certificate of a service.</summary>
    public static string LeafOf(string service) => $"leaf/{service}";

    /// <summary>Returns the TLS of callers from the mesh.</summary>
    public PlanServerTls TlsFromMesh(string service) => new(LeafOf(service), RequiresClient: true, Mesh?.Tls?.Incoming) { Peers = Peers.CallersOf(service) };

    /// <summary>Returns the TLS of calls within the mesh.</summary>
    /// <param name="serverName">Server name to send.</param>
    /// <param name="caller">The service whose certificate is used.</param>
    /// <param name="identities">SPIFFE ids of which the server must have one.</param>
    public PlanClientTls TlsIntoMesh(string serverName, string caller, params IReadOnlyList<string> identities) => new(serverName, LeafOf(caller), identities) { Versions = Mesh?.Tls?.Outgoing };

    public void Add(PlanCluster cluster) => _clusters.TryAdd(cluster.Name, cluster);

    public void Add(PlanListener listener) => _listeners.TryAdd(listener.Name, listener);

    public void AddProblem(string text)
    {
        if (!_problems.Contains(text))
            _problems.Add(text);
    }

    /// <summary>Returns the plan with all parts.</summary>
    /// <param name="proxy">The registration, completed by config entries.</param>
    /// <param name="service">The service that a sidecar stands for, or the name of a gateway.</param>
    /// <param name="identity">The SPIFFE id.</param>
    public ProxyPlan Build(ServiceRecord proxy, string service, string identity) => new()
    {
        Node = proxy.Node,
        Id = proxy.Id,
        Kind = proxy.Kind,
        Service = service,
        Datacenter = Request.Datacenter,
        TrustDomain = TrustDomain,
        Identity = identity,
        Roots = [.. _root.CertificateAuthority.Roots.Select(static root => root.Id)],
        Peers = Peers.Trusted,
        Listeners = [.. _listeners.Values],
        Clusters = [.. _clusters.Values],
        TokenProviders = [.. _providers.Values],
        ExposesChecks = proxy.Proxy?.ExposeChecks == true,
        AccessLogs = proxy.Proxy?.AccessLogs is { Enabled: true } logs && MayWrite(logs) ? logs : null,
        Http = Mesh?.Http,
        Problems = _problems,
    };

    /// <summary>Only an operator chooses a file and what is written to it. Otherwise, the right to register a service would be one to write the agent's files.</summary>
    private bool MayWrite(AccessLogs logs)
    {
        if (logs.Type != "file" || (this.Find(ProxyDefaults.Description, ProxyDefaults.Global)?.AccessLogs is { } all && (all.Path, all.JsonFormat, all.TextFormat) == (logs.Path, logs.JsonFormat, logs.TextFormat)))
            return true;
        AddProblem("access logs to a file can only be set in proxy-defaults");
        return false;
    }

    /// <summary>Asks the state, and notes the answer.</summary>
    public object? Ask(PlanRead read)
    {
        object? answer = read.Ask(_root);
        _answers.Add(new PlanAnswer(read, answer));
        return answer;
    }
}

/// <summary>A question with the answer that a plan was made from.</summary>
internal readonly record struct PlanAnswer(PlanRead Read, object? Answer);
