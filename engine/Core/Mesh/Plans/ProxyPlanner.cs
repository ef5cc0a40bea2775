using System.Security.Cryptography;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Which plan to make.</summary>
/// <param name="Node">Node of the proxy.</param>
/// <param name="Id">Id of the proxy on its node.</param>
/// <param name="Datacenter">Datacenter of the servers.</param>
/// <param name="AllowsByDefault">True if services may call each other without an intention.</param>
/// <param name="Domain">The DNS domain in the names of servers, without dots at its ends.</param>
public sealed record PlanRequest(string Node, string Id, string Datacenter, bool AllowsByDefault, string Domain = "consul")
{
    /// <summary>Takes the place of the registration in the catalog. Optional.</summary>
    public ServiceRecord? Unregistered { get; init; }
}

/// <summary>Makes the plans of proxies from the state. Equal states give equal plans.</summary>
public static class ProxyPlanner
{
    /// <summary>Makes a plan, and notes what it depends on.</summary>
    public static PlannedProxy Make(StateRoot root, PlanRequest request)
    {
        var builder = new PlanBuilder(root, request);
        return new PlannedProxy(request, builder.Registration is { } proxy ? Make(builder, proxy) : null, [.. builder.Answers], root.ConfigEntries.Version);
    }

    private static ProxyPlan? Make(PlanBuilder builder, ServiceRecord proxy)
    {
        string service = proxy.Kind == ServiceKinds.ConnectProxy ? proxy.MeshDestination ?? "" : proxy.Name;
        string identity = proxy.Kind == ServiceKinds.MeshGateway
            ? SpiffeId.OfMeshGateway(builder.TrustDomain, builder.Request.Datacenter).ToString()
            : builder.IdentityOf(service, builder.Request.Datacenter);
        var central = new CentralConfig(proxy, builder);
        switch (proxy.Kind)
        {
            case ServiceKinds.ConnectProxy:
                new SidecarPlanner(builder, proxy, central, service).AddParts();
                break;
            case ServiceKinds.IngressGateway:
                new IngressPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            case ServiceKinds.ApiGateway:
                new ApiGatewayPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            case ServiceKinds.TerminatingGateway:
                new TerminatingPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            case ServiceKinds.MeshGateway:
                new MeshGatewayPlanner(builder, proxy, GatewayConfig.Of(central.Config)).AddParts();
                break;
            default:
                return null;
        }

        bool isClosed = UnsupportedExtensions.CloseProxy(central, proxy.Kind, builder.AddProblem);
        ProxyPlan plan = builder.Build(proxy with { Proxy = central.Proxy }, service, identity);
        // The listeners are left out here, and not by the proxy, so that proxies of older releases close them, too.
        return plan with
        {
            Listeners = isClosed ? [] : plan.Listeners,
            PrometheusAddress = ProxyConfig.Of(central.Config).PrometheusAddress,
        };
    }
}

/// <summary>A plan with what it was made from. While that does not change, the plan need not be made again. Thread-safe.</summary>
public sealed class PlannedProxy
{
    private readonly PlanRequest _request;
    private readonly PlanAnswer[] _answers;
    private volatile object _entries;
    private string? _contentHash;

    internal PlannedProxy(PlanRequest request, ProxyPlan? plan, PlanAnswer[] answers, object entries)
    {
        (_request, Plan, _answers, _entries) = (request, plan, answers, entries);
        Service = plan?.Service;
    }

    /// <summary>The service that the proxy stands for, or the name of a gateway. Null if no proxy is registered under this id.</summary>
    public string? Service { get; private init; }

    /// <summary>The plan; null if there is no proxy, or after <see cref="WithoutPlan"/>.</summary>
    public ProxyPlan? Plan { get; private init; }

    /// <summary>Changes with the content of the plan. Null if there is no proxy.</summary>
    public string? ContentHash => _contentHash ??= Plan is null ? null : Convert.ToHexString(SHA256.HashData(CompactJson.BytesOf(json => PlanJson.Write(json, Plan))));

    /// <summary>Changes of these topics may change the plan. Each is there once.</summary>
    public IReadOnlySet<WatchTopic> Topics => _answers.Select(static answer => answer.Read.Topic).ToHashSet();

    /// <summary>Returns an object that needs less memory while a client waits for a change.</summary>
    public PlannedProxy WithoutPlan() => new(_request, null, _answers, _entries) { Service = Service, _contentHash = ContentHash };

    /// <summary>Index of the last change of anything that the plan was made from.</summary>
    public long IndexOf(StateRoot root) => _answers.Max(answer => answer.Read.IndexOf(root));

    /// <summary>Returns the plan for another state: this object if everything that it was made from is the same.</summary>
    public PlannedProxy At(StateRoot root)
    {
        // Most changes are those of instances.
        bool hasSameEntries = ReferenceEquals(root.ConfigEntries.Version, _entries);
        foreach (PlanAnswer answer in _answers)
        {
            if (!(hasSameEntries && answer.Read is EntriesRead) && !Equals(answer.Read.Ask(root), answer.Answer))
                return ProxyPlanner.Make(root, _request);
        }

        _entries = root.ConfigEntries.Version;
        return this;
    }
}
