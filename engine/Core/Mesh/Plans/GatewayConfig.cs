using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>The free-form settings of a gateway that have a meaning (dataplane 7).</summary>
internal sealed partial class GatewayConfig : IDocument
{
    private const long NanosecondsPerMillisecond = 1_000_000;

    /// <summary>As it was given, because an empty list differs from none.</summary>
    private object? _trustedProxies;

    [Field("EnvoyGatewayNoDefaultBind", Alias = "envoy_mesh_gateway_no_default_bind")] public bool HasNoDefault { get; private set; }

    [Field("EnvoyGatewayBindTaggedAddresses", Alias = "envoy_mesh_gateway_bind_tagged_addresses")]
    public bool BindsTagged { get; private set; }

    [Field("EnvoyGatewayBindAddresses", Alias = "envoy_mesh_gateway_bind_addresses")]
    public IReadOnlyDictionary<string, GatewayBind>? Binds { get; private set; }

    [Field("EnvoyServerHeaderName")] public string ServerName { get; private set; } = "";

    [Field("EnvoySuppressEnvoyHeaders")] public bool HidesServer { get; private set; }

    public long ConnectTimeoutMs { get; private set; }

    [Field("MaxRequestHeadersKB")] public long MaxHeadKb { get; private set; }

    /// <summary>Reads the settings. What is unknown or has a wrong type is ignored.</summary>
    public static GatewayConfig Of(SortedList<string, object?> config)
    {
        GatewayConfig read = Fields.Read(config, "", new DocumentReader(DocumentSource.State))!;
        read._trustedProxies = config.GetValueOrDefault("trusted_proxies") ?? config.GetValueOrDefault("TrustedProxies");
        return read;
    }

    /// <summary>Time to connect to the instances of a service, or to those without a resolver.</summary>
    public long ConnectTimeoutNs(ServiceResolver? resolver = null) => resolver is { ConnectTimeoutNs: > 0 } ? resolver.ConnectTimeoutNs
        : ConnectTimeoutMs is > 0 and <= int.MaxValue ? ConnectTimeoutMs * NanosecondsPerMillisecond
        : DiscoveryChain.DefaultConnectTimeoutNs;

    /// <summary>What an API gateway does to the header <c>server</c> of responses; null for nothing (dataplane 7.3).</summary>
    public HeaderChanges? ServerHeader(Action<string> report)
    {
        if (HidesServer)
            return new HeaderChanges { Remove = ["server"] };
        if (ServerName.AsSpan().ContainsAnyExceptInRange(' ', '~') || ServerName.Contains('%', StringComparison.Ordinal))
            report("envoy_server_header_name is ignored: it must be printable ASCII without a percent sign");
        else if (ServerName.Length > 0)
            return new HeaderChanges { Set = new SortedList<string, string>(StringComparer.Ordinal) { ["server"] = ServerName } };
        return null;
    }

    /// <summary>Adds a listener for each address of the gateway.</summary>
    /// <param name="builder">Receives them.</param>
    /// <param name="entrances">The same for all.</param>
    /// <param name="id">Replaces the names of the addresses. Optional.</param>
    /// <param name="port">Replaces their ports. Optional.</param>
    public void Listen(PlanBuilder builder, IReadOnlyList<PlanEntrance> entrances, string? id = null, int? port = null)
    {
        ServiceRecord gateway = builder.Registration!;
        if (_trustedProxies is not null && gateway.Kind is ServiceKinds.ApiGateway or ServiceKinds.IngressGateway)
        {
            List<string> trusted = TrustedProxies(builder);
            entrances = [.. entrances.Select(each => each.Hosts is null ? each : each with { TrustedProxies = trusted })];
        }

        var all = new SortedList<string, ServiceAddress>(StringComparer.Ordinal);
        // The virtual addresses of linked services belong to no machine.
        foreach (string name in (BindsTagged ? gateway.TaggedAddresses?.Keys : null)
            ?.Where(static name => !name.StartsWith("consul-virtual", StringComparison.Ordinal)) ?? [])
            all[name] = gateway.TaggedAddresses![name];
        foreach (string name in Binds?.Keys.Where(name => Binds[name] is { Port: > 0 and <= ushort.MaxValue }) ?? [])
            all[name] = new ServiceAddress(Binds![name].Address, (int)Binds[name].Port);
        // A host name stands for all addresses, unless some were chosen.
        if (!HasNoDefault && (all.Count == 0 || builder.OwnAddress == gateway.Address))
            all.TryAdd("default", new ServiceAddress(builder.OwnAddress, gateway.Port));
        var taken = new HashSet<ServiceAddress>();
        foreach ((string name, ServiceAddress given) in all)
        {
            ServiceAddress at = given with { Port = port ?? given.Port };
            // Settings that name another address for the port have chosen the families themselves.
            if (at.Address.Length == 0 && all.Values.Any(other => other.Address.Length > 0 && (port ?? other.Port) == at.Port))
                at = at with { Address = Hosts.Any4 };
            if (taken.Add(at))
                builder.Add(builder.Placed(new PlanListener(id ?? name, at.Address, at.Port) { IsInbound = true, Entrances = entrances }));
        }
    }

    /// <summary>Reads a list, or one text with commas. What is wrong is reported, and never makes more proxies trusted.</summary>
    private List<string> TrustedProxies(PlanBuilder builder)
    {
        List<string> networks = [];
        foreach (object? item in Documents.Items(_trustedProxies))
        {
            foreach (string text in (item as string ?? Documents.TypeName(item)).Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
            {
                if (GoAddress.TryParseNetwork(text, out _) || GoAddress.TryParse(text, out _))
                    networks.Add(text);
                else
                    builder.AddProblem($"trusted_proxies: {GoQuote.Quote(text)} is no IP address, and no range such as 10.0.0.0/8");
            }
        }

        return networks;
    }
}

/// <summary>A further address of a gateway.</summary>
internal sealed partial class GatewayBind : IDocument
{
    public string Address { get; private set; } = "";

    public long Port { get; private set; }
}
