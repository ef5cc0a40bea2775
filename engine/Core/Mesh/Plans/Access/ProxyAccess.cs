using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans.Access;

/// <summary>What a proxy with intentions stands for: a service, or the services of a terminating gateway.</summary>
/// <param name="Service">The service of a sidecar, or the name of the gateway.</param>
/// <param name="IsGateway">True for the gateway.</param>
public sealed record AccessSubject(string Service, bool IsGateway)
{
    /// <summary>Its name in a topic, a path or a mark.</summary>
    public string Name => (IsGateway ? "g" : "s") + Service;

    /// <summary>Returns that of a proxy; null for a kind whose callees judge the calls.</summary>
    public static AccessSubject? Of(string kind, string service) =>
        kind is ServiceKinds.ConnectProxy or ServiceKinds.TerminatingGateway ? OfAny(kind, service) : null;

    /// <summary>The same for any kind. The mark of a gateway without intentions has no digest, and only proves who it is.</summary>
    public static AccessSubject OfAny(string kind, string service) => new(service, IsGateway: kind != ServiceKinds.ConnectProxy);

    /// <summary>Reads a <see cref="Name"/>; null for any other text.</summary>
    public static AccessSubject? Parse(string name) => name is ['g' or 's', _, ..] ? new(name[1..], name[0] == 'g') : null;
}

/// <summary>Who may call the services behind one proxy (dataplane 11.5). Immutable.</summary>
/// <param name="services">One for each service.</param>
/// <param name="hasHidden">True if it may lack services whose intentions the reader may not know.</param>
/// <param name="hasWildcard">True for a gateway to all services outside the mesh. These come and go with their instances.</param>
public sealed class ProxyAccess(IReadOnlyList<ServiceAccess> services, bool hasHidden = false, bool hasWildcard = false) : IComputed
{
    /// <summary>Begins the name of a service's certificate.</summary>
    public const string LeafPrefix = "leaf/";

    private static readonly PlanAccess s_nobody = new(AllowsByDefault: false, []);

    /// <summary>Admits nobody to any service.</summary>
    public static ProxyAccess Nobody { get; } = new([]);

    public IReadOnlyList<ServiceAccess> Services => services;

    public bool HasHidden => hasHidden;

    public bool HasWildcard => hasWildcard;

    /// <summary>The <see cref="ServiceAccess.Hash"/> of each service.</summary>
    public string[] Hashes => field ??= [.. services.Select(static each => each.Hash)];

    private Dictionary<string, ServiceAccess> ByService =>
        field ??= services.ToDictionary(static each => each.Service, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the service that an entrance with intentions leads to.</summary>
    public static string ServiceOf(PlanEntrance entrance) =>
        entrance.Tls?.Certificate is { } name && name.StartsWith(LeafPrefix, StringComparison.Ordinal) ? name[LeafPrefix.Length..] : "";

    /// <summary>Returns what a proxy with this plan admits.</summary>
    public static ProxyAccess Of(ProxyPlan plan) => Of(plan.Listeners.SelectMany(static listener => listener.Entrances)
        .Where(static entrance => entrance.Access is not null).Select(static each => new ServiceAccess(ServiceOf(each), each.Access!)));

    /// <summary>Returns what a proxy should admit, as far as the viewer of the state may know. It need not be registered.</summary>
    /// <param name="root">The state.</param>
    /// <param name="subject">What the proxy stands for.</param>
    /// <param name="settings">How the servers plan, without a proxy.</param>
    public static ProxyAccess Of(StateRoot root, AccessSubject subject, PlanRequest settings) => Of(root, subject, settings, out _);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    public static ProxyAccess Read(ReadOnlySpan<byte> json)
    {
        var document = new DocumentPart(new GoJsonReader(json).ReadAny(), new DocumentReader(DocumentSource.State));
        ServiceAccess[] all = document.Items("Services", static each => new ServiceAccess(each.Text("Service"), PlanJson.AccessIn(each)));
        return document.Reader.Problems.Count == 0 && document.Has("Services")
            ? Of(all, document.Flag("Hidden"), document.Flag("Wildcard"))
            : throw new GoJsonException("not the intentions of a proxy");
    }

    public ServiceAccess? Find(string service) => ByService.GetValueOrDefault(service);

    /// <summary>True if it tells about all services of a plan.</summary>
    public bool Covers(ProxyPlan plan) => !hasHidden || Of(plan).Services.All(each => Find(each.Service) is not null);

    /// <inheritdoc cref="ServiceAccess.Denying"/>
    public ProxyAccess Denying() => new([.. services.Select(static each => each.Denying())], hasHidden, hasWildcard);

    /// <summary>Returns a plan with these intentions. A service that has left its gateway admits nobody; a hidden one stays.</summary>
    public ProxyPlan AppliedTo(ProxyPlan plan)
    {
        PlanEntrance Applied(PlanEntrance entrance)
        {
            if (entrance.Access is null)
                return entrance;
            if (Find(ServiceOf(entrance)) is { } known)
                return entrance with { Access = known.Plan };
            return hasHidden ? entrance : entrance with { Access = s_nobody };
        }

        return plan with { Listeners = [.. plan.Listeners.Select(each => each with { Entrances = [.. each.Entrances.Select(Applied)] })] };
    }

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.MemberIfTrue("Hidden"u8, hasHidden);
        json.MemberIfTrue("Wildcard"u8, hasWildcard);
        json.Name("Services"u8);
        json.BeginArray();
        foreach (ServiceAccess each in services)
        {
            json.BeginObject();
            json.Member("Service"u8, each.Service);
            PlanJson.WriteAccess(json, each.Plan);
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }

    internal static ProxyAccess Of(StateRoot root, AccessSubject subject, PlanRequest settings, out PlanAnswer[] answers)
    {
        var builder = new PlanBuilder(root, settings);
        Authorizer rights = root.Viewer?.Rights ?? Authorizer.Everything;
        bool seesLinks = subject.IsGateway && rights.ServiceRead(subject.Service);
        IReadOnlyList<LinkedService> links = seesLinks ? builder.Find(TerminatingGateway.Description, subject.Service)?.Services ?? [] : [];
        bool hasWildcard = links.Any(static link => link.Name == HostNames.Wildcard);
        // An agent's token usually sees only its own node, but the gateway's token has seen the services of all.
        string[] names = seesLinks
            ? [.. TerminatingPlanner.Linked(builder, subject.Service, ServiceNamesRead.OutsideMeshAnywhere).Select(static it => it.Name)]
            : [subject.Service];
        string[] known = subject.IsGateway && !seesLinks ? [] : Array.FindAll(names, builder.MayGuard);
        // A wildcard passes over the destinations that the reader may not see.
        bool lacksSome = known.Length < names.Length || (hasWildcard && !rights.ServiceReadAll);
        ProxyAccess access = Of([.. known.Select(name => new ServiceAccess(name, builder.AccessTo(name)))], lacksSome, hasWildcard);
        answers = builder.Answers;
        return access;
    }

    private static ProxyAccess Of(IEnumerable<ServiceAccess> all, bool lacksSome = false, bool isForAll = false)
    {
        IEnumerable<ServiceAccess> each = all.DistinctBy(static one => one.Service);
        return new([.. each.OrderBy(static one => one.Service, StringComparer.Ordinal)], lacksSome, isForAll);
    }
}
