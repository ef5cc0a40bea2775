using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Config;

/// <summary>Ports (config 5.2). -1 means off.</summary>
public sealed class PortSettings(ConfigReader keys)
{
    [Setting("Port of DNS, for TCP and UDP; -1 turns it off.", Shown = "DNSPort")]
    public int Dns { get; } = keys.Port("ports.dns", 8600);
    [Setting("Port of the HTTP API; -1 turns it off.", Shown = "HTTPPort")]
    public int Http { get; } = keys.Port("ports.http", 8500);
    [Setting("Port of the HTTP API with TLS; -1 turns it off.", Shown = "HTTPSPort")]
    public int Https { get; } = keys.Port("ports.https", -1);
    [Setting("Port of gRPC without TLS; -1 turns it off.", Shown = "GRPCPort")]
    public int Grpc { get; } = keys.Port("ports.grpc", -1);
    [Setting("Port of gRPC with TLS; -1 turns it off.", Shown = "GRPCTLSPort")]
    public int GrpcTls { get; } = keys.Port("ports.grpc_tls", keys.Flag("server") ? 8503 : -1);
    [Setting("Port of a server for RPC and Raft.", Shown = "ServerPort")]
    public int Server { get; } = keys.Port("ports.server", 8300);
    [Setting("Port of gossip in the datacenter.", Shown = "SerfPortLAN")]
    public int SerfLan { get; } = keys.Port("ports.serf_lan", 8301);
    [Setting("Port of gossip between datacenters; -1 turns it off.", Shown = "SerfPortWAN")]
    public int SerfWan { get; } = keys.Port("ports.serf_wan", 8302);
    [Setting("ports.sidecar_min_port", "First port for sidecars that name none.", Part = "Min", Shown = "ConnectSidecarMinPort")]
    [Setting("ports.sidecar_max_port", "Last port for sidecars; 0 for both gives out none.", Part = "Max", Shown = "ConnectSidecarMaxPort")]
    public PortRange Sidecar { get; } = Range(keys, "sidecar", 21000, 21255);
    [Setting("ports.expose_min_port", "First port for checks that a proxy exposes.", Part = "Min", Shown = "ExposeMinPort")]
    [Setting("ports.expose_max_port", "Last port for exposed checks; 0 for both gives out none.", Part = "Max", Shown = "ExposeMaxPort")]
    public PortRange Expose { get; } = Range(keys, "expose", 21500, 21755);

    internal string? Check(ConfigReader keys)
    {
        if (keys.Long("ports.server", 8300) <= 0)
            return "server-port must be greater than zero";
        if (keys.Long("ports.serf_lan", 8301) <= 0)
            return "serf-lan-port must be greater than zero";
        // Both are needed to read the addresses, so their errors cannot wait.
        if (Server < 0 || SerfLan < 0)
            return MultiError.Of(keys.Errors);
        return CheckRange("proxy", Range(keys, "proxy", 20000, 20255)) ?? CheckRange("sidecar", Sidecar) ?? CheckRange("expose", Expose);
    }

    private static PortRange Range(ConfigReader keys, string name, int min, int max) => new(keys.Integer($"ports.{name}_min_port", min), keys.Integer($"ports.{name}_max_port", max));

    private static string? CheckRange(string name, PortRange range) =>
        range.Max < range.Min ? $"{name}_min_port must be less than {name}_max_port. To disable, set both to zero." : null;
}

/// <summary>First and last port. Both are zero if the range is off.</summary>
public readonly record struct PortRange(int Min, int Max);

/// <summary>Addresses to bind, to advertise and to listen at (config 3.2, 5.2).</summary>
public sealed class AddressSettings(ConfigReader keys, PortSettings ports, IPAddress bind, IPAddress advertise, IPAddress advertiseWan, IReadOnlyList<IPAddress> client)
{
    [Setting("bind_addr", "Address for gossip and RPC.")]
    public IPAddress Bind { get; } = bind;
    /// <summary>advertise_addr. If it is unset, it is derived from bind_addr; never 0.0.0.0.</summary>
    [Setting("advertise_addr", "Address at which other members reach this node.", Default = "`bind_addr`, or the only private address")]
    public IPAddress Advertise { get; } = advertise;
    [Setting("advertise_addr_wan", "Address at which other datacenters reach this node.", Default = "`advertise_addr`")]
    public IPAddress AdvertiseWan { get; } = advertiseWan;
    [Setting("client_addr", "Addresses for HTTP, DNS and gRPC, separated by spaces.", Type = ConfigType.String)]
    public IReadOnlyList<IPAddress> Client { get; } = client;
    [Setting("Address for gossip in the datacenter.", Default = "`bind_addr`")]
    public IPEndPoint SerfLan { get; } = new(keys.Address("serf_lan") ?? bind, ports.SerfLan);
    /// <summary>Null if WAN gossip is off.</summary>
    [Setting("Address for gossip between datacenters.", Default = "`bind_addr`")]
    public IPEndPoint? SerfWan { get; } = ports.SerfWan > 0 ? new IPEndPoint(keys.Address("serf_wan") ?? bind, ports.SerfWan) : null;
    [Setting("addresses.dns", "Addresses for DNS.", Type = ConfigType.String, Default = "`client_addr`")]
    public IReadOnlyList<ListenAddress> Dns { get; } = Listeners(keys, "dns", client, ports.Dns);
    [Setting("addresses.http", "Addresses for HTTP, or `unix:///path`.", Type = ConfigType.String, Default = "`client_addr`")]
    public IReadOnlyList<ListenAddress> Http { get; } = Listeners(keys, "http", client, ports.Http);
    [Setting("addresses.https", "Addresses for HTTPS, or `unix:///path`.", Type = ConfigType.String, Default = "`client_addr`")]
    public IReadOnlyList<ListenAddress> Https { get; } = Listeners(keys, "https", client, ports.Https);
    [Setting("addresses.grpc", "Addresses for gRPC, or `unix:///path`.", Type = ConfigType.String, Default = "`client_addr`")]
    public IReadOnlyList<ListenAddress> Grpc { get; } = Listeners(keys, "grpc", client, ports.Grpc);
    [Setting("addresses.grpc_tls", "Addresses for gRPC with TLS, or `unix:///path`.", Type = ConfigType.String, Default = "`client_addr`")]
    public IReadOnlyList<ListenAddress> GrpcTls { get; } = Listeners(keys, "grpc_tls", client, ports.GrpcTls);
    /// <summary>tagged_addresses with lan, wan, lan_ipv4 and so on, sorted by name.</summary>
    [Setting("tagged_addresses", "Further addresses of this node in the catalog, by name.", Type = ConfigType.StringMap)]
    [Setting("advertise_addr_{ipv4,ipv6}", "The node's address of that family in the catalog.", Default = "`advertise_addr`")]
    [Setting("advertise_addr_wan_{ipv4,ipv6}", "The node's WAN address of that family in the catalog.", Default = "`advertise_addr_wan`")]
    public IReadOnlyDictionary<string, string> Tagged { get; } = TaggedAddresses(keys, advertise, advertiseWan);
    /// <summary>Where other servers reach this one.</summary>
    public IPEndPoint RpcAdvertise { get; } = new(advertise, ports.Server);
    [Setting("DNS servers for all other domains, as `host` or `host:port`.", Reloads = true, Shown = "DNSRecursors")]
    public IReadOnlyList<string> Recursors { get; private set; } =
        [.. keys.List("recursors").SelectMany(recursor => keys.Expand("recursors", recursor)).Distinct()];
    [Setting("Name or id of the owner of the agent's Unix sockets.", Shown = "UnixSocketUser")]
    public string SocketUser { get; } = keys.Text("unix_sockets.user");
    [Setting("Id of the group of the agent's Unix sockets.", Shown = "UnixSocketGroup")]
    public string SocketGroup { get; } = keys.Text("unix_sockets.group");
    [Setting("Permissions of the agent's Unix sockets, in octal.", Shown = "UnixSocketMode")]
    public string SocketMode { get; } = keys.Text("unix_sockets.mode");
    public UnixSocketFile SocketFile => new(SocketUser, SocketGroup, SocketMode);

    /// <summary>Reads the addresses. Some errors are returned at once, others are reported with all bad values.</summary>
    internal static string? Read(ConfigReader keys, PortSettings ports, out AddressSettings? addresses)
    {
        addresses = null;
        var parts = keys.Expand("bind_addr", keys.Text("bind_addr", "0.0.0.0"));
        if (parts.Length == 0)
            return "bind_addr cannot be empty";
        if (parts.Length > 1)
            return "bind_addr cannot contain multiple addresses. Use 'addresses.{dns,http,https}' instead.";
        if (IsSocket(parts[0]))
            return "bind_addr cannot be a unix socket";
        if (ConfigReader.ParseAddress(parts[0]) is not { } bind)
            return "bind_addr must be an ip address" + (GoAddress.Ambiguity(parts[0]) is { } reason ? $": {reason}" : "");
        if (IsAnyText(keys.Text("advertise_addr")))
            return "Advertise address cannot be 0.0.0.0, :: or [::]";
        if (IsAnyText(keys.Text("advertise_addr_wan")))
            return "Advertise WAN address cannot be 0.0.0.0, :: or [::]";
        var advertise = keys.Address("advertise_addr") ?? bind;
        // An empty configuration lacks both. The operator must give the data directory, while an address can mostly be found.
        if (AddressKinds.IsAny(advertise) && Detect(keys.Host, ref advertise) is { } notFound)
            return ConfigRules.CheckDataDirectoryGiven(keys) ?? notFound;
        addresses = new AddressSettings(keys, ports, bind, advertise, keys.Address("advertise_addr_wan") ?? advertise, ReadClient(keys));
        addresses.DropOwnRecursors(keys);
        return addresses.Recursors.FirstOrDefault(IsSocket) is { } socket ? $"DNS Recursors cannot be unix sockets: {socket}" : null;
    }

    /// <summary>True for the texts that name no specific address.</summary>
    internal static bool IsAnyText(string text) => text is "0.0.0.0" or "::" or "[::]";

    /// <summary>
    /// Drops the recursors at which the agent listens by its own settings. Docker redirects the address of its DNS away from the agent. So
    /// there, as for host names, only a question that comes back shows a loop (dns 9).
    /// </summary>
    private void DropOwnRecursors(ConfigReader reader)
    {
        const int DefaultPort = 53;
        var ofDocker = new IPAddress([127, 0, 0, 11]);
        foreach (var own in Recursors.Where(IsOwnListener))
            reader.Warnings.Ignore(
                $"DNS recursor {own} is ignored: it is this agent itself. Name the DNS server that knows all other names");
        Recursors = [.. Recursors.Where(recursor => !IsOwnListener(recursor))];

        bool IsOwnListener(string recursor) => GoAddress.TryParseEndPoint(recursor, out var target) && Dns.Any(listener =>
            listener.EndPoint is { } own && own.Port == (target.Port == 0 ? DefaultPort : target.Port)
            && Reaches(target.Address, own.Address));

        bool Reaches(IPAddress target, IPAddress bound) => AddressKinds.IsAny(bound)
            ? (IPAddress.IsLoopback(target) && !target.Equals(ofDocker)) || reader.Host.Addresses().Any(own => own.Address.Equals(target))
            : bound.Equals(target);
    }

    private static string Invalid(string key, string text) => $"{key}: invalid ip address: {GoAddress.Explained(text)}";

    private static bool IsSocket(string text) => text.StartsWith(ConfigReader.UnixPrefix, StringComparison.Ordinal);

    /// <summary>Replaces 0.0.0.0 by the machine's only private IPv4 address, and :: by its only public IPv6 address.</summary>
    private static string? Detect(HostFacts host, ref IPAddress address)
    {
        var isIPv4 = AddressKinds.IsIPv4(address);
        var kind = isIPv4 ? "private IPv4" : "public IPv6";
        IPAddress[] found = [.. host.Addresses().Where(static own => own.Flags.HasFlag(InterfaceFlags.Up)).Select(static own => own.Address)
            .Where(own => AddressKinds.IsIPv4(own) == isIPv4 && (isIPv4 ? AddressKinds.IsPrivate(own) : AddressKinds.IsPublic(own))).Distinct()];
        if (found.Length == 0)
            return $"No {kind} address found";
        if (found.Length > 1)
            return $"Multiple {kind} addresses found. Please configure one with 'bind' and/or 'advertise'.";
        address = found[0];
        return null;
    }

    private static List<IPAddress> ReadClient(ConfigReader keys)
    {
        var addresses = new List<IPAddress>();
        foreach (var part in keys.Expand("client_addr", keys.Text("client_addr", "127.0.0.1")))
        {
            if (ConfigReader.ParseAddress(part) is { } address)
                addresses.Add(address);
            else
                keys.Report(IsSocket(part) ? "client_addr cannot be a unix socket" : Invalid("client_addr", part));
        }

        if (addresses.Count == 0 && keys.Errors.Count == 0)
            keys.Advise("client_addr is empty, client services (DNS, HTTP, HTTPS, GRPC) will not be listening for connections");
        return addresses;
    }

    private static List<ListenAddress> Listeners(ConfigReader keys, string name, IReadOnlyList<IPAddress> client, int port)
    {
        if (port <= 0)
            return [];
        if (!keys.IsSet($"addresses.{name}"))
            return ListenAddress.ToBind([.. client.Select(address => new ListenAddress(new IPEndPoint(address, port), null))]);
        var listeners = new List<ListenAddress>();
        foreach (var part in keys.Expand($"addresses.{name}", keys.Text($"addresses.{name}")))
        {
            if (IsSocket(part))
                listeners.Add(new ListenAddress(null, part[ConfigReader.UnixPrefix.Length..]));
            else if (ConfigReader.ParseAddress(part) is { } address)
                listeners.Add(new ListenAddress(new IPEndPoint(address, port), null));
            else
                keys.Report(Invalid($"addresses.{name}", part));
        }

        return ListenAddress.ToBind(listeners);
    }

    private static SortedList<string, string> TaggedAddresses(ConfigReader keys, IPAddress lan, IPAddress wan)
    {
        var tagged = keys.Map("tagged_addresses");
        foreach (var (name, path, derived) in new[] { ("lan", "advertise_addr", lan), ("wan", "advertise_addr_wan", wan) })
        {
            tagged[name] = derived.ToString();
            foreach (var (suffix, family) in new[] { ("ipv4", AddressFamily.InterNetwork), ("ipv6", AddressFamily.InterNetworkV6) })
            {
                var given = keys.Address($"{path}_{suffix}");
                if (given is not null && given.AddressFamily != family)
                    keys.Report($"{path}_{suffix} must be an {suffix} address");
                if ((given ?? (derived.AddressFamily == family ? derived : null)) is { } address)
                    tagged[$"{name}_{suffix}"] = address.ToString();
            }
        }

        return tagged;
    }
}
