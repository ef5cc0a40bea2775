using Praetor.Core.Acl;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.Peering;
using Praetor.Core.State.Replication;

namespace Praetor.Core.Mesh.Plans;

/// <summary>What the planners of all kinds of proxies share: questions to the state, which are noted, and the parts of the plan so far. Use once.</summary>
internal sealed class PlanBuilder : PlanReads, IConfigEntries
{
    private const string Localhost = "localhost";

    private readonly StateRoot _root;
    private readonly Authorizer _rights;
    private readonly Dictionary<(EntryKind Kind, string Name), ConfigEntry?> _entries = [];
    private readonly SortedDictionary<string, PlanCluster> _clusters = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, PlanListener> _listeners = new(StringComparer.Ordinal);
    private readonly SortedList<string, JwtProvider> _providers = new(StringComparer.Ordinal);
    private readonly List<ProxyProblem> _problems = [];
    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);

    public PlanBuilder(StateRoot root, PlanRequest request)
        : base(root)
    {
        (_root, Request, _rights) = (root, request, root.Viewer?.Rights ?? Authorizer.Everything);
        Registration = request.Unregistered ?? (ServiceRecord?)Ask(new RegistrationRead(request.Node, request.Id, _rights));
        IsDualStack = Registration is not null
            && (Hosts.IsIPv6(Registration.Address) || Ask(new NodeFamilyRead(request.Node, request.Id)) is true);
        Ask(TableRead.Authority);
        TrustDomain = root.CertificateAuthority.TrustDomain;
        Mesh = this.Find(MeshSettings.Description, MeshSettings.Mesh);
        Envoy = request.IsForEnvoy ? new EnvoyPlanner(this, _rights) : null;
    }

    public PlanRequest Request { get; }

    /// <summary>The proxy; null if it is not registered.</summary>
    public ServiceRecord? Registration { get; }

    /// <summary>True if the proxy or its node has an IPv6 address. Default addresses then cover both families (mesh 6.1).</summary>
    public bool IsDualStack { get; }

    /// <summary>Where the proxy listens by default. Empty, so everywhere, for a host name: only callers look that up.</summary>
    public string OwnAddress => Registration!.Address is var name && name != Localhost && HostNames.IsDomain(name)
        && name.Any(char.IsAsciiLetter) ? "" : name;

    public string TrustDomain { get; }

    public MeshSettings? Mesh { get; }

    /// <summary>Null unless the proxy is an Envoy.</summary>
    public EnvoyPlanner? Envoy { get; }

    public PeerPlans Peers => field ??= new PeerPlans(this);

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
        Add(ProxyProblem.OfCalls(right.Name, $"the proxy's token lacks permission {right}") with { IsOfToken = true });
        return false;
    }

    /// <summary>True if the proxy must not call a service, because it cannot apply an extension that the service requires.</summary>
    public bool LacksExtension(string service, IReadOnlyList<EnvoyExtensionSettings>? extensions) =>
        Envoy is null && UnsupportedExtensions.CloseCalls(service, extensions, Add);

    /// <summary>Returns a fact about the mesh endpoints of a service; null without any. Only its change makes a new plan.</summary>
    public object? AboutEndpoints(string service, Func<ServiceView, object?> fact, string peer = "") =>
        Ask(new InstancesRead(service, inMesh: true, peer, fact));

    /// <summary>Returns what <c>*</c> stands for in a terminating gateway.</summary>
    /// <param name="names">Null for the services that the caller sees.</param>
    public IEnumerable<string> OutsideMesh(ServiceNamesRead? names = null) =>
        ((Sequence<string>)Ask(names ?? ServiceNamesRead.OutsideMesh)!).Items
        .Union(GatewayServices.Destinations(this).Where(MayRead), StringComparer.OrdinalIgnoreCase);

    /// <summary>Visits the other datacenters with their mesh gateways.</summary>
    public void ForEachDatacenter(Action<string, ServiceInstance[]> visit)
    {
        Ask(TableRead.FederationStates);
        foreach (FederationState other in _root.FederationStates.ByDatacenter.Values.Where(state => state.Datacenter != Request.Datacenter))
            visit(other.Datacenter, other.VisibleIn(_root));
    }

    /// <summary>Returns the addresses of all services in the mesh, sorted by name.</summary>
    public IEnumerable<VirtualIp> VirtualAddresses()
    {
        Ask(TableRead.VirtualAddresses);
        return _root.Viewer is { } viewer ? _root.Catalog.VirtualIps.All().Where(address => viewer.Rights.ServiceRead(address.Service)) : _root.Catalog.VirtualIps.All();
    }

    /// <summary>Visits the services in the meshes of all peers, with their addresses.</summary>
    public void ForEachImport(Action<TargetName, VirtualIp> visit)
    {
        var imported = (Sequence<VirtualIp>)Ask(new ImportedAddressesRead())!;
        if (_root.Peerings.Count == 0 || _root.Viewer?.SeesImports() == false)
            return;
        foreach (VirtualIp address in imported.Items)
        {
            if (PeeringTable.Unqualified(address.Service) is (string peer, string service))
                visit(TargetName.InPeer(service, peer), address);
        }
    }

    /// <summary>Returns all peerings.</summary>
    public IEnumerable<PeeringRecord> Peerings()
    {
        Ask(TableRead.Peerings);
        return _root.Peerings.All();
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
        AddProviders(intentions.SelectMany(static intention => intention.AllJwts));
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

    /// <summary>Returns the services that another one may call, sorted by name. The caller may not see all of them.</summary>
    public IEnumerable<string> CallableBy(string service)
    {
        var calls = (Calls)Ask(new CallsRead(service, Request.AllowsByDefault))!;
        if (!calls.PassesOthers)
            return calls.Exceptions.Items;
        var denied = calls.Exceptions.Items.ToHashSet(StringComparer.OrdinalIgnoreCase);
        Ask(TableRead.VirtualAddresses);
        return _root.Catalog.VirtualIps.All().Select(static address => address.Service).Where(name => !denied.Contains(name));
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

    /// <summary>Gives a listener without an address the default: all addresses for calls to the proxy, otherwise loopback.</summary>
    public PlanListener Placed(PlanListener listener) =>
        listener.Address == Localhost && Envoy is not null ? listener with { Address = Hosts.Loopback4 }
        : listener.Address.Length > 0 ? listener
        : !IsDualStack ? listener with { Address = listener.IsInbound ? Hosts.Any4 : Hosts.Loopback4 }
        : listener.IsInbound ? listener with { Address = Hosts.Any6, SecondAddress = Hosts.Any4 }
        : listener with { Address = Hosts.Loopback4, SecondAddress = Hosts.Loopback6 };

    public void Add(PlanCluster cluster) => _clusters.TryAdd(cluster.Name, cluster);

    public void Add(PlanListener listener) => _listeners.TryAdd(listener.Name, listener);

    public void AddProblem(string text) => Add(new ProxyProblem(text));

    public void Add(ProxyProblem problem)
    {
        if (_reported.Add(problem.Text))
            _problems.Add(problem);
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
}
