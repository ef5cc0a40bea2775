using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Plans a sidecar (dataplane 6): calls to its service, exposed paths, and the calls that the service makes.</summary>
internal sealed class SidecarPlanner(PlanBuilder builder, ServiceRecord registration, CentralConfig central, string service)
{
    private const string LocalApp = MeshPorts.LocalApp;
    private const long NanosecondsPerMillisecond = 1_000_000;

    private readonly ServiceProxy _proxy = central.Proxy;
    private readonly ProxyConfig _config = ProxyConfig.Of(central.Config);

    private string Protocol => Texts.FirstOf(_config.Protocol, "tcp");

    private string LocalAddress => Texts.FirstOf(_proxy.LocalServiceAddress, Hosts.Loopback4);

    public void AddParts()
    {
        string address = Texts.FirstOf(_config.BindAddress, builder.OwnAddress);
        AddInbound(address);
        AddExposedPaths(address);
        var explicitly = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (ServiceUpstream upstream in _proxy.Upstreams ?? [])
        {
            if (upstream is { DestinationPort.Length: > 0 } and ({ DestinationType: "prepared_query" } or { DestinationPeer.Length: > 0 }))
                builder.AddProblem($"{ProxyPatch.PlaceOf(upstream.DestinationName)}a prepared query or a peer has no named ports");
            else if (upstream.DestinationType == "prepared_query")
                AddQuery(upstream);
            else if (upstream.LocalBindPort > 0 || upstream.LocalBindSocketPath.Length > 0)
                AddUpstream(upstream);
            if (upstream is { LocalBindPort: > 0, DestinationPort: "" })
                explicitly.Add(upstream.DestinationPeer.Length > 0 ? PeeringTable.Qualified(upstream.DestinationPeer, upstream.DestinationName) : upstream.DestinationName);
        }

        if (_proxy.Mode == CentralConfig.Transparent)
            new TransparentPlanner(builder, central, service).AddListener(explicitly);
    }

    private void AddInbound(string address)
    {
        builder.Add(LocalCluster(LocalApp, _proxy.LocalServicePort, _proxy.LocalServiceSocketPath));
        int port = _config.BindPort > 0 ? (int)_config.BindPort : registration.Port;
        var listener = new PlanListener("public_listener", address, port)
        {
            IsInbound = true,
            MaxConnections = _config.MaxInboundConnections,
            Entrances = [],
        };
        if (builder.Envoy is null && PodTags.Has(registration, PodTags.Routed))
        {
            builder.Add(builder.Placed(new RoutedListener(builder, central, service, FromMesh(LocalApp)).Complete(listener)));
            return;
        }

        // Connections that were redirected from the service's own port may come without TLS.
        bool isPermissive = _proxy.Mode == CentralConfig.Transparent && central.MutualTlsMode == "permissive" && _proxy.LocalServicePort > 0;
        PlanEntrance[] entrances = isPermissive
            ? [new PlanEntrance { DestinationPort = _proxy.LocalServicePort, Cluster = LocalApp }, .. ToPorts(port), FromMesh(LocalApp)]
            : [.. ToPorts(0), FromMesh(LocalApp)];
        listener = listener with { IsTransparent = isPermissive, Entrances = [.. DialedDirectly(entrances), .. entrances] };
        builder.Add(builder.Placed(listener));
    }

    /// <summary>Sidecars that dial this instance arrive at the ports for plain connections. Their server name tells them apart.</summary>
    private IEnumerable<PlanEntrance> DialedDirectly(PlanEntrance[] others)
    {
        if (_proxy.TransparentProxy?.DialedDirectly != true)
            return [];
        string sni = new TargetName(service, "", builder.Request.Datacenter, "").SniIn(builder.TrustDomain);
        return others.Where(static entrance => entrance.Tls is null).DistinctBy(static plain => $"{plain.DestinationPort}")
            .Select(plain => FromMesh(LocalApp) with { ServerNames = [sni, $"*.{sni}"], DestinationPort = plain.DestinationPort });
    }

    private PlanEntrance FromMesh(string cluster) =>
        PlanEntrance.To(cluster, Protocol, ProxyConfig.TimeoutNs(_config.LocalRequestTimeoutMs),
            idleTimeoutNs: ProxyConfig.TimeoutNs(_config.LocalIdleTimeoutMs)) with
        {
            Tls = builder.TlsFromMesh(service),
            Access = builder.AccessTo(service),
            RateLimit = builder.Find(ServiceDefaults.Description, service)?.RateLimits?.InstanceLevel,
        };

    /// <summary>Returns the entrances for calls that name a port (mesh 6.3), and adds their clusters.</summary>
    /// <param name="tlsPort">The listener's own port if the service may be called without TLS, too; otherwise 0.</param>
    private List<PlanEntrance> ToPorts(int tlsPort)
    {
        List<PlanEntrance> entrances = [];
        if (_proxy.LocalServicePorts is not { } ports)
            return entrances;
        var own = new TargetName(service, "", builder.Request.Datacenter, "");
        foreach (ServicePort port in Array.FindAll(ports, static port => ServiceRules.IsDnsName(port.Name)))
        {
            string name = port.Name.ToLowerInvariant(), sni = MeshPorts.SniOf(own, name, builder.TrustDomain);
            string cluster = MeshPorts.LocalPrefix + name;
            builder.Add(LocalCluster(cluster, port.Port));
            if (tlsPort > 0)
                entrances.Add(new PlanEntrance { DestinationPort = port.Port, Cluster = cluster });
            entrances.Add(FromMesh(cluster) with { ServerNames = [sni, $"*.{sni}"], DestinationPort = tlsPort });
        }

        // A caller whose plan is older may ask for a port that is gone. It must not reach the default one.
        builder.Add(LocalCluster(MeshPorts.LocalPrefix, 0) with { Endpoints = [] });
        string[] others = [MeshPorts.SniOf(own, "*", builder.TrustDomain)];
        entrances.Add(FromMesh(MeshPorts.LocalPrefix) with { ServerNames = others, DestinationPort = tlsPort });
        // Envoy matches the port first, and then tries no entrance without one.
        if (tlsPort > 0)
            entrances.Add(FromMesh(LocalApp) with { DestinationPort = tlsPort });
        return entrances;
    }

    private PlanCluster LocalCluster(string name, int port, string socket = "") => new(name)
    {
        Protocol = Protocol,
        ConnectTimeoutNs = _config.LocalConnectTimeoutMs > 0 ? _config.LocalConnectTimeoutMs * NanosecondsPerMillisecond : DiscoveryChain.DefaultConnectTimeoutNs,
        Endpoints = [socket.Length > 0 ? new PlanEndpoint(socket, 0, true, 1) : new PlanEndpoint(LocalAddress, port, true, 1)],
        SecondAddress = _proxy.LocalServiceAddress.Length + socket.Length > 0 ? "" : SecondLocalAddress(),
        SourceAddress = builder.Request.IsForPod && !PodTags.Has(registration, PodTags.Localhost)
            ? Texts.FirstOf(registration.Address, PlanCluster.OtherLoopback)
            : "",
    };

    /// <summary>Where a service is tried that refuses at the default address.</summary>
    private string SecondLocalAddress()
    {
        if (builder.Request.IsForPod)
            return registration.Address;
        return builder.IsDualStack ? Hosts.Loopback6 : "";
    }

    /// <summary>Paths that everyone may call without TLS, each on a port of its own.</summary>
    private void AddExposedPaths(string address)
    {
        foreach (ExposePath path in _proxy.ExposePaths ?? [])
        {
            string cluster = path.LocalPathPort == _proxy.LocalServicePort || path.LocalPathPort == 0 ? LocalApp
                : $"{MeshPorts.ExposedPrefix}{path.LocalPathPort}";
            if (cluster != LocalApp)
                builder.Add(LocalCluster(cluster, path.LocalPathPort) with { Protocol = path.Protocol });
            builder.Add(builder.Placed(PlanListener.Exposing(path, address, cluster)));
        }
    }

    private void AddUpstream(ServiceUpstream upstream)
    {
        CallSettings settings = central.CallsTo(upstream);
        string name = upstream.DestinationName;
        if (upstream.DestinationPeer.Length > 0)
        {
            PlanEntrance entrance = builder.Peers.EntranceTo(upstream, service, settings);
            Add(ListenerOf(upstream, $"{name}?peer={upstream.DestinationPeer}", entrance), settings);
        }
        else if (builder.Compile(name, upstream.Datacenter, settings.Overrides) is { } chain)
        {
            string port = upstream.DestinationPort.ToLowerInvariant();
            string id = name + (port.Length > 0 ? $"?port={port}" : "")
                + (upstream.Datacenter.Length > 0 ? $"?dc={upstream.Datacenter}" : "");
            var plans = new ChainPlans(builder, chain, service, settings.Known.Limits, settings.Known.PassiveHealthCheck) { Port = port };
            Add(ListenerOf(upstream, id, plans.Entrance()), settings, chain);
        }
    }

    private void Add(PlanListener listener, CallSettings settings, DiscoveryChain? chain = null)
    {
        builder.Add(listener);
        builder.Envoy?.AddUpstream(listener, settings, chain);
    }

    /// <summary>The instances are found by executing the query, which depends on more than this state.</summary>
    private void AddQuery(ServiceUpstream upstream)
    {
        CallSettings settings = central.CallsTo(upstream);
        string datacenter = Texts.FirstOf(upstream.Datacenter, builder.Request.Datacenter);
        string cluster = $"{upstream.DestinationName}.default.{datacenter}.query.{builder.TrustDomain}";
        string protocol = Texts.FirstOf(settings.Overrides.Protocol, "tcp");
        builder.Add(new PlanCluster(cluster)
        {
            Protocol = protocol,
            ConnectTimeoutNs = settings.ConnectTimeoutNs,
            Query = upstream.DestinationName,
            Remote = datacenter == builder.Request.Datacenter ? null : new PlanRemote(datacenter, "", null, ""),
            Limits = settings.Known.Limits,
            PassiveHealthCheck = settings.Known.PassiveHealthCheck,
            Tls = builder.TlsIntoMesh(cluster, service),
        });
        Add(ListenerOf(upstream, $"prepared_query:{upstream.DestinationName}", PlanEntrance.To(cluster, protocol)), settings);
    }

    private PlanListener ListenerOf(ServiceUpstream upstream, string id, PlanEntrance entrance)
    {
        if (upstream.LocalBindSocketPath.Length > 0)
            return new PlanListener(id, "", 0) { SocketPath = upstream.LocalBindSocketPath, SocketMode = upstream.LocalBindSocketMode, Entrances = [entrance] };
        PlanListener listener = builder.Placed(new(id, upstream.LocalBindAddress, upstream.LocalBindPort) { Entrances = [entrance] });
        return listener.SecondAddress.Length > 0 && HasUpstreamAtIPv6(listener.Port) ? listener with { SecondAddress = "" } : listener;
    }

    /// <summary>An address that the registration names goes before a default.</summary>
    private bool HasUpstreamAtIPv6(int port) =>
        Array.Exists(_proxy.Upstreams!, each => each.LocalBindPort == port && each.LocalBindAddress is Hosts.Loopback6 or Hosts.Any6);
}
