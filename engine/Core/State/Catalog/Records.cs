using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>Region and zone of a node or service. In all records, null means "not given".</summary>
/// <param name="Region">The region, such as <c>us-east-1</c>. It is required if <c>Zone</c> is set.</param>
/// <param name="Zone">The zone within the region, such as <c>us-east-1a</c>.</param>
[Field(FieldStyle.Shown)]
public sealed record Locality([Field(1)] string Region, [Field(2)] string Zone);

/// <summary>An address with a port, used in tagged addresses of services.</summary>
/// <param name="Address">The IP address or host name.</param>
/// <param name="Port">The port at that address.</param>
[Field(FieldStyle.Shown)]
public sealed record ServiceAddress([Field(1)] string Address, [Field(2)] int Port);

/// <summary>One of the named ports of a service. A list of them is never empty, and has one default.</summary>
/// <param name="Name">
/// The name by which DNS queries and upstreams select the port, such as <c>metrics</c>. It is required, and must be unique in the list. To
/// be usable in the mesh, it must have 1 to 63 letters, digits and dashes.
/// </param>
/// <param name="Port">The port number, from 1 to 65535. It is required. Two names may have the same number.</param>
/// <param name="IsDefault">Marks the port that callers get if they name none. Exactly one port of the list must be marked.</param>
[Record(GoList = "ServicePorts"), Field(FieldStyle.Shown)]
public sealed record ServicePort(string Name, int Port, [Field("Default")] bool IsDefault)
{
    /// <summary>Returns the number of the default port; 0 without one.</summary>
    public static int DefaultOf(ServicePort[]? ports) => ports is null ? 0 : Array.Find(ports, static port => port.IsDefault)?.Port ?? 0;

    /// <summary>Finds a port by its name. Case counts only between names that differ in nothing else.</summary>
    public static ServicePort? Find(ServicePort[]? ports, ReadOnlySpan<char> name)
    {
        ServicePort? similar = null;
        foreach (ServicePort port in ports ?? [])
        {
            if (name.SequenceEqual(port.Name))
                return port;
            if (name.Equals(port.Name, StringComparison.OrdinalIgnoreCase))
                similar ??= port;
        }

        return similar;
    }
}

/// <summary>DNS weights of a service; 1/1 by default.</summary>
/// <param name="Passing">
/// The weight while all checks of the instance pass, from 1 to 65535. A request to the HTTP API that has <c>Weights</c> must set it.
/// Default: <c>1</c>.
/// </param>
/// <param name="Warning">
/// The weight while a check of the instance has the status <c>warning</c>, from 0 to 65535. It is 0 if a request to the HTTP API has
/// <c>Weights</c> without it. Default: <c>1</c>.
/// </param>
[Record(GoType = "Weights"), Field(FieldStyle.Shown)]
public sealed record ServiceWeights([Field(1)] int Passing, [Field(2)] int Warning)
{
    /// <summary>1/1.</summary>
    public static readonly ServiceWeights Default = new(1, 1);
}

/// <summary>
/// A catalog node. Immutable. Maps are sorted by key (ordinal); null means "not given" and is shown as null.
/// </summary>
[Record(Version = 1, GoType = "Node"), Field(FieldStyle.OneWord)]
public sealed record NodeRecord
{
    /// <summary>
    /// The UUID of the node, which stays the same when the node is renamed. A node that is registered through the catalog API may have
    /// none.
    /// </summary>
    [Field(1, "ID", FieldStyle.Shown)] public string Id { get; init; } = "";

    /// <summary>The name of the node, which is required and unique in its datacenter. Lookups ignore its case.</summary>
    [Field(2, "Node", FieldStyle.Shown)] public required string Name { get; init; }

    /// <summary>The IP address or host name of the node. Services without an address of their own are reached at it.</summary>
    [Field(3, FieldStyle.Shown)] public string Address { get; init; } = "";

    /// <summary>The datacenter that the node belongs to.</summary>
    [Field(4, FieldStyle.Shown)] public string Datacenter { get; init; } = "";

    /// <summary>
    /// The cluster peer that the node is imported from. The servers set it, and it is empty for the nodes of this cluster.
    /// </summary>
    [Field(FieldStyle.Unstored)] public string PeerName { get; init; } = "";

    /// <summary>
    /// Further addresses of the node by name, such as <c>lan</c>, <c>wan</c>, <c>lan_ipv4</c> or <c>wan_ipv6</c>. With
    /// <c>translate_wan_addrs</c>, callers in other datacenters get the WAN address.
    /// </summary>
    [Field(5, FieldStyle.Shown)] public IReadOnlyDictionary<string, string>? TaggedAddresses { get; init; }

    /// <summary>
    /// Your own keys and values that describe the node, such as its rack. Queries select nodes by them with <c>node-meta</c> or a filter.
    /// </summary>
    [Field(6, FieldStyle.Shown)] public IReadOnlyDictionary<string, string>? Meta { get; init; }

    /// <summary>The region and zone in which the node runs. They are stored and shown, and do not affect routing.</summary>
    [Field(7)] public Locality? Locality { get; init; }

    /// <summary>
    /// How long the node stays in the catalog if its registration is not repeated, from <c>1s</c> to <c>168h</c>. A node without a lease
    /// does not have this field.
    /// </summary>
    /// <remarks>In milliseconds: 0 without a lease, or <see cref="Leases.Lease.WithServices"/>.</remarks>
    [Field(FieldStyle.ByHand)] public int LeaseMs { get; init; }

    /// <summary>The index of the write that created the node. The servers set it.</summary>
    [Field(8, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }

    /// <summary>The index of the write that last changed the node. The servers set it.</summary>
    [Field(9, FieldStyle.Index)] public long ModifyIndex { get; init; }
}

/// <summary>A service instance on a node. Immutable.</summary>
[Record(Version = 1, GoType = "NodeService"), Field(FieldStyle.OneWord)]
public sealed record ServiceRecord
{
    /// <summary>Name and id of the service that the servers themselves are. It is never a part of the mesh.</summary>
    public const string OfServers = "consul";

    /// <summary>Null, a locality alone, or <see cref="RareFields"/>.</summary>
    private readonly object? _rare;

    /// <summary>The name of the node that the instance runs on.</summary>
    /// <remarks>Spelled as it was registered with the node.</remarks>
    [Field(1)] public string Node { get; init; } = "";

    /// <summary>
    /// Leave it empty for an ordinary service. A sidecar proxy has the kind <c>connect-proxy</c>, and a gateway <c>mesh-gateway</c>,
    /// <c>terminating-gateway</c>, <c>ingress-gateway</c> or <c>api-gateway</c>.
    /// </summary>
    [Field(2)] public string Kind { get; init; } = "";

    /// <summary>
    /// Identifies this instance on its node, so each instance of a service on the same node needs its own. Registering an ID again replaces
    /// that instance. A <c>SidecarService</c> cannot set it: it gets the ID of its service with <c>-sidecar-proxy</c> appended.
    /// </summary>
    /// <value>the service's name</value>
    /// <remarks>The catalog ignores its case; an agent does not.</remarks>
    [Field(3, "ID", FieldStyle.Shown)] public string Id { get; init; } = "";

    /// <summary>
    /// The name of the service, which all its instances share and by which callers look it up. It is required. Use at most 63 letters,
    /// digits and dashes, so that it is valid in DNS.
    /// </summary>
    [Field(4, "Service", FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary>
    /// Labels of your choice, such as <c>primary</c> or <c>v2</c>. Callers can select instances by tag, in DNS as
    /// <c>TAG.NAME.service.consul</c>.
    /// </summary>
    /// <remarks>In the given order; null if not given.</remarks>
    [Field(5, FieldStyle.Shown)] public string[]? Tags { get; init; }

    /// <summary>
    /// The IP address or host name at which callers reach the instance. <c>0.0.0.0</c> and <c>::</c> are refused, because callers cannot
    /// connect to them.
    /// </summary>
    /// <value>the node's address</value>
    [Field(6, FieldStyle.Shown)] public string Address { get; init; } = "";

    /// <summary>
    /// Further addresses of the instance by name, such as <c>wan</c> for callers in other datacenters. If <c>Address</c> is an IP address,
    /// the agent fills in <c>lan_ipv4</c> and <c>wan_ipv4</c>, or <c>lan_ipv6</c> and <c>wan_ipv6</c>. The servers add
    /// <c>consul-virtual</c>, the virtual address of a service in the mesh.
    /// </summary>
    [Field(7)] public IReadOnlyDictionary<string, ServiceAddress>? TaggedAddresses { get; init; }

    /// <summary>
    /// Your own keys and values that describe the instance, such as its version; filters can select by them. There may be 64 pairs, with
    /// values of up to 512 characters. A key has up to 128 letters, digits, <c>-</c> and <c>_</c>, and must not begin with <c>consul-</c>.
    /// </summary>
    [Field(8, FieldStyle.Shown)] public IReadOnlyDictionary<string, string>? Meta { get; init; }

    /// <summary>
    /// The port at which callers reach the instance. It cannot be combined with <c>Ports</c>. A proxy or a mesh or terminating gateway
    /// needs one, but a <c>SidecarService</c> without it gets a free port, by default from 21000 to 21255.
    /// </summary>
    /// <remarks>Reads as the default one of <see cref="Ports"/> if there are any; 0 if it has no port.</remarks>
    [Field(9)] public int Port { get => GivenPort != 0 ? GivenPort : ServicePort.DefaultOf(Ports); init => GivenPort = value; }

    /// <summary>The port as it was set: 0 for a valid service with <see cref="Ports"/>.</summary>
    [Field(FieldStyle.ByHand)] public int GivenPort { get; private init; }

    /// <summary>
    /// Named ports, for an instance that listens on several; exactly one must be the default. They replace <c>Port</c>, and proxies and
    /// gateways cannot have them. DNS finds one as <c>NAME.service.PORT.port.consul</c>, and an upstream with <c>DestinationPort</c>.
    /// </summary>
    /// <remarks>In the given order; null if it has none.</remarks>
    [Field(FieldStyle.Unstored)]
    public ServicePort[]? Ports { get => (_rare as RareFields)?.Ports; init => _rare = RareFields.Of(SocketPath, Locality, value); }

    /// <summary>
    /// The path of the Unix socket on which the instance listens, instead of an address and a port. Its sidecar passes calls on to this
    /// socket. A configuration file cannot combine it with <c>Address</c> or <c>Port</c>.
    /// </summary>
    [Field(10)]
    public string SocketPath
    {
        get => (_rare as RareFields)?.SocketPath ?? "";
        init => _rare = RareFields.Of(value, Locality, Ports);
    }

    /// <summary>
    /// The share of traffic that the instance should get, relative to the other instances of the service. DNS puts the weight into SRV
    /// records, and lists an instance with a higher weight first more often. The proxies of the mesh use it too.
    /// </summary>
    [Field(11, FieldStyle.Shown)] public ServiceWeights Weights { get; init; } = ServiceWeights.Default;

    /// <summary>
    /// Lets another program change the tags of the instance through the catalog API: the agent then adopts them. Otherwise the agent
    /// restores its own tags at its next synchronization with the catalog.
    /// </summary>
    [Field(12, FieldStyle.Shown)] public bool EnableTagOverride { get; init; }

    /// <summary>The region and zone in which the instance runs. They are stored and shown, and do not affect routing.</summary>
    [Field(13)]
    public Locality? Locality
    {
        get => _rare as Locality ?? (_rare as RareFields)?.Locality;
        init => _rare = RareFields.Of(SocketPath, value, Ports);
    }

    /// <summary>
    /// The settings of a sidecar proxy or gateway, such as the service that it stands for and its upstreams. What is left out here is taken
    /// from the config entries <c>service-defaults</c> and <c>proxy-defaults</c>.
    /// </summary>
    /// <remarks>Null if none were given.</remarks>
    [Field(14, FieldStyle.Shown)] public ServiceProxy? Proxy { get; init; }

    /// <summary>
    /// Declares that the application itself speaks the mutual TLS of the mesh, so that it needs no sidecar. It requires <c>Port</c> or
    /// <c>SocketPath</c>, and a proxy cannot set it.
    /// </summary>
    [Field(15, "Connect.Native")] public bool ConnectNative { get; init; }

    /// <summary>
    /// How long the instance stays in the catalog if its registration is not repeated, from <c>1s</c> to <c>168h</c>. Only a registration
    /// through the catalog API can have a lease.
    /// </summary>
    /// <remarks>In milliseconds; 0 without a lease.</remarks>
    [Field(FieldStyle.ByHand)] public int LeaseMs { get; init; }

    /// <summary>The cluster peer that the instance is imported from. The servers set it, and refuse a registration that has one.</summary>
    [Field(FieldStyle.Unstored | FieldStyle.Shown)] public string PeerName { get; init; } = "";

    /// <summary>The index of the write that created the instance. The servers set it.</summary>
    [Field(16, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }

    /// <summary>The index of the write that last changed the instance. The servers set it.</summary>
    [Field(17, FieldStyle.Index)] public long ModifyIndex { get; init; }

    /// <summary>The service that this instance is a mesh endpoint of, or null.</summary>
    public string? MeshDestination =>
        Kind == ServiceKinds.ConnectProxy ? Proxy is { DestinationServiceName.Length: > 0 } proxy ? proxy.DestinationServiceName : null
        : ConnectNative ? Name
        : null;

    /// <summary>True if it has named ports or calls one.</summary>
    public bool UsesNamedPorts => Ports is not null || Proxy is { LocalServicePorts: not null } or { NamesUpstreamPorts: true };

    /// <summary>Adds the ports to a stored service, whose <see cref="Port"/> holds the default port.</summary>
    public ServiceRecord WithPorts(ServicePort[]? ports) =>
        ports is null ? this : this with { Ports = ports, Port = Port == ServicePort.DefaultOf(ports) ? 0 : Port };

    /// <summary>Fields that most services lack share one reference.</summary>
    private sealed record RareFields(string SocketPath, Locality? Locality, ServicePort[]? Ports)
    {
        public static object? Of(string socketPath, Locality? locality, ServicePort[]? ports) =>
            socketPath.Length == 0 && ports is null ? locality : new RareFields(socketPath, locality, ports);
    }
}
