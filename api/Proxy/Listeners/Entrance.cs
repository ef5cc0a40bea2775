using System.Globalization;
using System.Net;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Requests;
using Praetor.Api.Proxy.Routing;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>A <see cref="PlanEntrance"/>, ready for use. Immutable.</summary>
internal sealed class Entrance
{
    private readonly HashSet<IPAddress> _addresses;
    private readonly IPNetwork?[] _sources;
    private readonly Cluster? _cluster;
    private readonly string? _portMark;
    private readonly IReadOnlyDictionary<string, Cluster>? _byServerName;

    public Entrance(PlanEntrance plan, PlanListener listener, PlanParts parts)
    {
        Plan = plan;
        _addresses = [.. plan.Addresses.Select(static text => GoAddress.TryParse(text, out IPAddress? address) ? address : IPAddress.None)];
        _sources = Array.ConvertAll([.. plan.Sources], NetworkOf);
        _cluster = parts.Cluster(plan.Cluster);
        _portMark = plan is { Tls.RequiresClient: true, ServerNames.Count: 0 } ? MeshPorts.MarkOf(parts.Plan.Service) : null;
        _byServerName = plan.IsByServerName ? parts.ByServerName : null;
        MeshTrust trust = parts.TrustOf(plan.Tls);
        Tls = plan.Tls is { } tls ? new ServerTls(tls, plan.Protocol, parts.Credential(tls.Certificate), trust) : null;
        Access = plan.Access is { } access ? new AccessRules(access, trust, parts) : null;
        Limiter = plan.RateLimit is { } rates ? parts.LimiterOf(rates) : null;
        Routes = plan.Hosts is { } hosts ? new HostRoutes(hosts, parts) : null;
        Verifiers = AccessRules.VerifiersOf((plan.Hosts ?? []).SelectMany(host => host.Routes).SelectMany(route => route.Tokens), parts);
        IsEdge = parts.Plan.Kind is ServiceKinds.ApiGateway or ServiceKinds.IngressGateway;
        Forwarded = plan.NamesVisitor(parts.Plan.Kind) ? new ForwardedHeaders(plan.TrustedProxies) : null;
        // At the edge the routes decide what can be reached, so they must see the path that the service will see.
        Hygiene = plan.Access is null && !IsEdge ? null : new RequestHygiene(parts.Plan.Http?.Incoming?.RequestNormalization);
        // A sidecar behind a mesh gateway knows a peer's service by this header alone.
        NamesCaller = parts.Plan.Kind == ServiceKinds.MeshGateway || (plan.Protocol != "grpc" && parts.Plan.Http?.SanitizeXForwardedClientCert != true);
        int headKb = plan.MaxHeadKb > 0 ? plan.MaxHeadKb : parts.Plan.MaxHeadKb;
        HeadPolicy = headKb > 0 ? Http1Policy.StrictUpTo(headKb * 1024) : Http1Policy.Strict;
        IdleTimeoutNs = parts.Plan.IdleTimeoutNs;
        Stats = parts.StatsOf(listener, plan);
        Log = parts.Log;
    }

    public PlanEntrance Plan { get; }

    public ServerTls? Tls { get; }

    /// <summary>Null if everyone may call.</summary>
    public AccessRules? Access { get; }

    /// <summary>Null if requests have no rate limit.</summary>
    public RateLimiter? Limiter { get; }

    /// <summary>Null for TCP.</summary>
    public HostRoutes? Routes { get; }

    /// <summary>For the tokens that routes require (mesh 14). A provider that the plan lacks verifies none.</summary>
    public TokenVerifier[] Verifiers { get; }

    /// <summary>Has the limit for the head of a request. A connection keeps the one with which it began.</summary>
    public Http1Policy HeadPolicy { get; }

    /// <summary>See <see cref="ProxyPlan.IdleTimeoutNs"/>.</summary>
    public long IdleTimeoutNs { get; }

    public RequestHygiene? Hygiene { get; }

    /// <summary>True if its clients are visitors from outside the mesh.</summary>
    public bool IsEdge { get; }

    /// <summary>Null if requests keep their <c>X-Forwarded-</c> headers as they are.</summary>
    public ForwardedHeaders? Forwarded { get; }

    /// <summary>True if requests get a <see cref="Caller.Header"/>.</summary>
    public bool NamesCaller { get; }

    public EntranceStats Stats { get; }

    public AccessLog? Log { get; init; }

    /// <summary>Answers all requests in place of the routes. Optional.</summary>
    public Func<RequestHead, ValueTask<Answer?>>? Page { get; init; }

    /// <summary>True if it presents a certificate to clients from outside, whatever name they ask for.</summary>
    public bool IsPublicTls => Plan is { Tls.RequiresClient: false, ServerNames.Count: 0 };

    /// <summary>Tests the conditions that are known without a byte from the client.</summary>
    public bool FitsAddresses(Connection connection) => Plan is { Pod: null, ServicePort.Length: 0 }
        && (Plan.DestinationPort == 0 || Plan.DestinationPort == connection.Destination?.Port)
        && (_addresses.Count == 0 || (connection.Destination is { } destination && _addresses.Contains(destination.Address)))
        && (_sources.Length == 0 || IsIn(_sources, connection.Source));

    /// <summary>True if a caller asks for a named port, and this entrance has only the default one: one plan is outdated.</summary>
    public bool LacksPort(string? serverName) =>
        _portMark is not null && serverName?.Contains(_portMark, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Returns where a TCP session goes; null if the plan has no such cluster.</summary>
    public Cluster? ClusterFor(string? serverName) => _byServerName is null ? _cluster : _byServerName.GetValueOrDefault(serverName ?? "");

    /// <summary>Returns the address for a cluster that has no endpoints of its own; null if the connection names none.</summary>
    public IPEndPoint? DestinationOf(Connection connection)
    {
        if (!Plan.TakesPortFromServerName)
            return connection.OriginalDestination;
        // A port has one spelling, or the main one could be reached past its own entrance.
        string name = connection.ServerName ?? "";
        return ushort.TryParse(name.Split('.')[0], CultureInfo.InvariantCulture, out ushort port) && port > 0
            && name.Equals($"{port}{Plan.ServerNames[0][1..]}", StringComparison.OrdinalIgnoreCase) && connection.Destination is { } own
            ? new IPEndPoint(own.Address, port)
            : null;
    }

    public static bool IsIn(IPNetwork?[] networks, IPEndPoint? client)
    {
        foreach (IPNetwork? network in networks)
        {
            if (client is not null && network?.Contains(client.Address) == true)
                return true;
        }

        return false;
    }

    public static IPNetwork? NetworkOf(string text) => GoAddress.TryParseNetwork(text, out IPNetwork network) ? network
        : GoAddress.TryParse(text, out IPAddress? address) ? new IPNetwork(address, address.GetAddressBytes().Length * 8) : null;
}
