using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Graph;

/// <summary>Checks what must hold of several config entries together (mesh 3.3). Use once for each change.</summary>
public sealed class EntryGraph
{
    private readonly IConfigEntries _before;
    private readonly IConfigEntries _after;
    private readonly EntryKind _kind;
    private readonly string _name;
    private readonly ConfigEntry? _written;
    private readonly string _datacenter;

    private EntryGraph(IConfigEntries before, EntryKind kind, string name, ConfigEntry? written, string datacenter)
    {
        _before = before;
        _after = new ChangedEntries(before, kind, name, written);
        _kind = kind;
        _name = name;
        _written = written;
        _datacenter = datacenter;
    }

    private List<string>? Blamed { get; init; }

    /// <summary>Returns why entries would contradict each other after a change, or null.</summary>
    /// <param name="before">All entries before the change.</param>
    /// <param name="kind">Kind of the changed entry.</param>
    /// <param name="name">Its name.</param>
    /// <param name="written">The new entry, which is valid on its own; null if it is deleted.</param>
    /// <param name="datacenter">The datacenter of the servers.</param>
    /// <param name="links">The links of <paramref name="before"/>.</param>
    /// <param name="blamed">Gets the values that a refusal is about, the most exact one last. Optional.</param>
    public static string? Refusal(IConfigEntries before, EntryKind kind, string name, ConfigEntry? written, string datacenter,
        ServiceLinks links, List<string>? blamed = null) =>
        new EntryGraph(before, kind, name, written, datacenter) { Blamed = blamed }.Refusal(links);

    private string Blame(string value, bool isQuoted = true)
    {
        Blamed?.Add(value);
        return isQuoted ? GoQuote.Quote(value) : value;
    }

    private string? Refusal(ServiceLinks links)
    {
        if (_kind == ServiceDefaults.Description || _kind == ServiceRouter.Description || _kind == ServiceSplitter.Description || _kind == ServiceResolver.Description)
            return MutualTlsRefusal() ?? ServicesRefusal(links.Reaching(_name));
        if (_kind == ProxyDefaults.Description)
            return MutualTlsRefusal() ?? ServicesRefusal(AllServices());
        if (_kind == ServiceIntentions.Description)
            return IntentionsRefusal(_name) ?? ProvidersRefusal();
        if (_kind == JwtProvider.Description)
            return UsedProviderRefusal();
        if (_kind == IngressGateway.Description)
            return SameNameRefusal(TerminatingGateway.Description) ?? ListenersRefusal((IngressGateway?)_written, isWritten: true, isAffected: static _ => true);
        if (_kind == TerminatingGateway.Description)
            return SameNameRefusal(IngressGateway.Description);
        return _kind == ExportedServices.Description ? ExportsRefusal(affected: null) : null;
    }

    /// <summary>The names of all services that an entry says something about.</summary>
    private SortedSet<string> AllServices()
    {
        EntryKind[] kinds = [ServiceDefaults.Description, ServiceRouter.Description, ServiceSplitter.Description, ServiceResolver.Description, ServiceIntentions.Description];
        IEnumerable<string> exposed = _after.All(IngressGateway.Description).SelectMany(static gateway => gateway.Listeners ?? []).SelectMany(static listener => listener.Services ?? [])
            .Select(static service => service.Name);
        return new SortedSet<string>(kinds.SelectMany(_after.AllOf).Select(static entry => entry.Name).Concat(exposed).Where(static name => name != HostNames.Wildcard), StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Checks everything that depends on how these services are called.</summary>
    private string? ServicesRefusal(SortedSet<string> services)
    {
        foreach (string service in services)
        {
            if ((Caused(graph => graph.ChainRefusal(service)) ?? Caused(graph => graph.IntentionsRefusal(service))) is { } conflict)
                return conflict;
        }

        foreach (IngressGateway gateway in _after.All(IngressGateway.Description))
        {
            if (ListenersRefusal(gateway, isWritten: false, services.Contains) is { } conflict)
                return conflict;
        }

        return ExportsRefusal(services);
    }

    /// <summary>Returns a check's refusal unless it holds without the change, too: Consul's snapshots may break these rules.</summary>
    private string? Caused(Func<EntryGraph, string?> check) => check(this) is { } refusal && refusal != check(Unchanged()) ? refusal : null;

    private EntryGraph Unchanged() => new(_before, _kind, _name, _before.FindAny(_kind, _name), _datacenter);

    private string? ChainRefusal(string service) => Compile(service, out string refusal) is null ? refusal : null;

    private DiscoveryChain? Compile(string service, out string refusal) =>
        ChainCompiler.Compile(_after, new ChainRequest(service, _datacenter, ""), out refusal, blamed: Blamed);

    /// <summary>Rules for single requests need a protocol that has requests.</summary>
    private string? IntentionsRefusal(string service)
    {
        if (_after.Find(ServiceIntentions.Description, service)?.Sources?.Any(static source => source.Permissions is not null) != true)
            return null;
        string protocol = ChainCompiler.ProtocolOf(_after, service);
        return DiscoveryChain.HasRequests(protocol)
            ? null
            : $"service {Blame(service)} has protocol {Blame(protocol)}, which is incompatible with L7 intentions permissions";
    }

    /// <summary>The services of a listener have its protocol.</summary>
    /// <param name="gateway">The gateway. Optional.</param>
    /// <param name="isWritten">True if it is the changed entry. Otherwise a tcp listener may also lead to services of other protocols that are neither routed nor split.</param>
    /// <param name="isAffected">Selects the services to check.</param>
    private string? ListenersRefusal(IngressGateway? gateway, bool isWritten, Predicate<string> isAffected)
    {
        foreach (IngressListener listener in gateway?.Listeners ?? [])
        {
            foreach (IngressService service in (listener.Services ?? []).Where(service => service.Name != HostNames.Wildcard && isAffected(service.Name)))
            {
                string? Check(EntryGraph graph) => graph.ListenerRefusal(listener, service.Name, isWritten);
                if ((isWritten ? Check(this) : Caused(Check)) is { } refusal)
                    return refusal;
            }
        }

        return null;
    }

    private string? ListenerRefusal(IngressListener listener, string service, bool isWritten)
    {
        string protocol = ChainCompiler.ProtocolOf(_after, service);
        return protocol != listener.Protocol && (isWritten || listener.Protocol != "tcp" || Compile(service, out _)?.Start.Resolver is null)
            ? $"service {Blame(service)} has protocol {Blame(protocol)}, "
                + $"which does not match defined listener protocol {Blame(listener.Protocol)}"
            : null;
    }

    private string? SameNameRefusal(EntryKind other) => _written is not null && _before.FindAny(other, _name) is not null
        ? $"cannot create a {GoQuote.Quote(_kind.Name)} config entry with name {GoQuote.Quote(_name)}, a {GoQuote.Quote(other.Name)} config entry with that name already exists"
        : null;

    private string? MutualTlsRefusal()
    {
        const string Permissive = "permissive";
        return ModeOf(_written) == Permissive && ModeOf(_before.FindAny(_kind, _name)) != Permissive
            && _after.Find(MeshSettings.Description, MeshSettings.Mesh)?.AllowEnablingPermissiveMutualTls != true
            ? "cannot set MutualTLSMode=permissive because AllowEnablingPermissiveMutualTLS=false in the mesh config entry"
            : null;

        static string ModeOf(ConfigEntry? entry) => entry switch
        {
            ServiceDefaults service => service.MutualTlsMode,
            ProxyDefaults all => all.MutualTlsMode,
            _ => "",
        };
    }

    private string? ProvidersRefusal()
    {
        string[] missing = [.. ((_written as ServiceIntentions)?.ReferencedProviders ?? []).Where(provider => _after.Find(JwtProvider.Description, provider) is null)];
        return missing.Length == 0 ? null : MultiError.Of(
            [.. missing.Select(provider => $"Referenced JWT Provider does not exist. Provider Name: {Blame(provider, isQuoted: false)}")]);
    }

    private string? UsedProviderRefusal() => _written is null
        && _after.All(ServiceIntentions.Description).FirstOrDefault(entry => entry.ReferencedProviders.Contains(_name, StringComparer.OrdinalIgnoreCase)) is { } user
        ? $"cannot delete jwt provider config entry referenced by an intention. Provider name: {_name}, intention name: {user.Name}"
        : null;

    /// <summary>What peers call must stay in this cluster, and an exported tcp service must not begin to lead to others.</summary>
    /// <param name="affected">The services whose calls have changed; null for all.</param>
    private string? ExportsRefusal(IEnumerable<string>? affected)
    {
        if (_after.Find(ExportedServices.Description, ExportedServices.Default) is not { Services: { } listed })
            return null;
        IEnumerable<string> names = affected ?? (IsExported(HostNames.Wildcard) ? AllServices() : listed.Select(static each => each.Name));
        return names.Where(IsExported)
            .Select(name => Caused(graph => graph.IsExported(name) ? graph.ExportRefusal(name) : null) ?? NewTargetRefusal(name))
            .FirstOrDefault(static refusal => refusal is not null);
    }

    private bool IsExported(string name) =>
        _after.Find(ExportedServices.Description, ExportedServices.Default)?.PeersOf(name).Any(static peer => peer.Length > 0) == true;

    private string? ExportRefusal(string service)
    {
        string subject = $"peer exported service {Blame(service)}";
        IEnumerable<string> reached = ServiceLinks.ReachedFrom(_after, service);
        foreach (ServiceResolver resolver in reached.Select(name => _after.Find(ServiceResolver.Description, name)).OfType<ServiceResolver>())
        {
            if (resolver.Redirect is { Datacenter.Length: > 0 })
                return $"{subject} contains cross-datacenter resolver redirect";
            if (resolver.Redirect is { Peer.Length: > 0 })
                return $"{subject} contains cross-peer resolver redirect";
            if (resolver.Failover?.Values.Any(static failover => failover.Datacenters is { Count: > 0 }) == true)
                return $"{subject} contains cross-datacenter failover";
        }

        return ChainRefusal(service);
    }

    /// <summary>Peers check the certificates of a tcp service's targets, and would refuse a new one until they know it.</summary>
    private string? NewTargetRefusal(string service)
    {
        if (Compile(service, out _) is not { } chain || DiscoveryChain.HasRequests(chain.Protocol))
            return null;
        HashSet<string> known = new(StringComparer.OrdinalIgnoreCase) { service };
        known.UnionWith(Unchanged().Compile(service, out _)?.Targets.Values.Select(static target => target.Name.Service) ?? []);
        return chain.Targets.Values.FirstOrDefault(target => !known.Contains(target.Name.Service)) is { } added
            ? $"peer exported service {Blame(service)} uses protocol={Blame(chain.Protocol)} "
                + $"and cannot introduce new discovery chain targets like {GoQuote.Quote(added.Id)}"
            : null;
    }
}
