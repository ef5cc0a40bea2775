using System.Collections.Immutable;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent;

/// <summary>Everything on this agent at one moment, with indexes: a question about one service reads no other. Immutable.</summary>
public sealed record LocalSnapshot
{
    /// <summary>Nothing.</summary>
    public static readonly LocalSnapshot Empty = new();

    private LocalSnapshot()
    {
    }

    /// <summary>Services by id, in ordinal order.</summary>
    public ImmutableSortedDictionary<string, LocalService> Services { get; private init; } =
        ImmutableSortedDictionary.Create<string, LocalService>(StringComparer.Ordinal);

    /// <summary>Checks by id, in ordinal order.</summary>
    public ImmutableSortedDictionary<string, LocalCheck> Checks { get; private init; } =
        ImmutableSortedDictionary.Create<string, LocalCheck>(StringComparer.Ordinal);

    /// <summary>Ports of services.</summary>
    internal UsedPorts ServicePorts { get; private init; } = UsedPorts.Empty;

    /// <summary>Services that the catalog does not know as they are, in id order.</summary>
    internal IEnumerable<LocalService> UnsyncedServices => UnsyncedServiceIds.Select(id => Services[id]);

    /// <summary>Checks that the catalog does not know as they are, in id order.</summary>
    internal IEnumerable<LocalCheck> UnsyncedChecks => UnsyncedCheckIds.Select(id => Checks[id]);

    /// <summary>Some ids differ only in case. The catalog has room for one of each such group.</summary>
    internal bool HasTwins => ServicesByIdIgnoringCase.Count < Services.Count || ChecksByIdIgnoringCase.Count < Checks.Count;

    private ImmutableSortedSet<string> UnsyncedServiceIds { get; init; } = IdIndex.NoIds;

    private ImmutableSortedSet<string> UnsyncedCheckIds { get; init; } = IdIndex.NoIds;

    private IdIndex ServicesByName { get; init; } = IdIndex.Empty;

    private IdIndex ServicesByIdIgnoringCase { get; init; } = IdIndex.EmptyIgnoringCase;

    private IdIndex ProxiesByDestination { get; init; } = IdIndex.Empty;

    private UsedPorts ListenerPorts { get; init; } = UsedPorts.Empty;

    private IdIndex ChecksByService { get; init; } = IdIndex.Empty;

    private IdIndex ChecksByIdIgnoringCase { get; init; } = IdIndex.EmptyIgnoringCase;

    /// <summary>Checks of one service, in id order. The empty id gives those of the node.</summary>
    public IEnumerable<LocalCheck> ChecksOfService(string serviceId) => ChecksByService[serviceId].Select(id => Checks[id]);

    /// <summary>Services with a name, in id order.</summary>
    public IEnumerable<LocalService> ServicesNamed(string name) => ServicesByName[name].Select(id => Services[id]);

    /// <summary>The first service that the catalog, which ignores case, holds under this id; null if there is none.</summary>
    public LocalService? FindServiceIgnoringCase(string id) => ServicesByIdIgnoringCase[id].Min is { } found ? Services[found] : null;

    /// <summary>The same for a check.</summary>
    public LocalCheck? FindCheckIgnoringCase(string id) => ChecksByIdIgnoringCase[id].Min is { } found ? Checks[found] : null;

    /// <summary>The service that the catalog gets under an id, in any case: the one that has changed last. Null if there is none.</summary>
    internal LocalService? ShownService(string id)
    {
        LocalService? shown = null;
        foreach (LocalService twin in ServicesByIdIgnoringCase[id].Select(each => Services[each]))
            shown = shown is null || twin.Version > shown.Version ? twin : shown;
        return shown;
    }

    /// <summary>The same for a check: the worst one whose service the catalog gets.</summary>
    internal LocalCheck? ShownCheck(string id)
    {
        LocalCheck? shown = null;
        foreach (LocalCheck twin in ChecksByIdIgnoringCase[id].Select(each => Checks[each]))
        {
            if ((twin.Record.ServiceId.Length == 0 || ShownService(twin.Record.ServiceId)?.Record.Id == twin.Record.ServiceId)
                && (shown is null || CheckStatus.IsWorse(twin.Record.Status, shown.Record.Status)))
                shown = twin;
        }

        return shown;
    }

    /// <summary>False if a twin takes its place in the catalog.</summary>
    internal bool IsShown(LocalService service) => !HasTwins || ShownService(service.Record.Id)?.Record.Id == service.Record.Id;

    /// <summary>False if a twin takes its place in the catalog, or that of its service.</summary>
    internal bool IsShown(LocalCheck check) => !HasTwins || ShownCheck(check.Record.CheckId)?.Record.CheckId == check.Record.CheckId;

    /// <summary>True if a registered service has another spelling.</summary>
    internal bool HasTwin(string serviceId) => HasTwins && ServicesByIdIgnoringCase[serviceId].Count > 1;

    /// <summary>True if a registered check or its service has another spelling.</summary>
    internal bool HasTwin(CheckRecord check) => HasTwins && (ChecksByIdIgnoringCase[check.CheckId].Count > 1 || HasTwin(check.ServiceId));

    /// <summary>The proxies in front of a service, in id order.</summary>
    internal IEnumerable<LocalService> ProxiesOf(string serviceId) => ProxiesByDestination[serviceId].Select(id => Services[id]);

    /// <summary>The first proxy that exposes the checks of a service; null if there is none. A registration wins over defaults.</summary>
    internal LocalService? FindExposingProxy(string serviceId) =>
        ProxiesOf(serviceId).FirstOrDefault(static proxy => proxy.ExposesByItself)
        ?? ProxiesOf(serviceId).FirstOrDefault(static proxy => proxy.ExposedServiceId is not null);

    /// <summary>True for a proxy whose central defaults decide the way of a check.</summary>
    internal bool NeedsCentralDefaults(LocalService proxy) =>
        proxy is { ExposesByItself: false, DestinationId: { } id } && ChecksOfService(id).Any(static check => check.CanBeExposed);

    /// <summary>The lowest port from <paramref name="min"/> on that no service has, and no listener of a proxy.</summary>
    internal int FirstUnconfiguredPort(int min)
    {
        int port = ServicePorts.FirstFree(min);
        while (ListenerPorts.FirstFree(port) is var free && free != port)
            port = ServicePorts.FirstFree(free);
        return port;
    }

    /// <summary>True if a proxy at an address has an exposed path or an upstream at a port. An empty address matches any.</summary>
    internal bool HasListenerAt(string address, int port)
    {
        bool IsThere(LocalService proxy) => address.Length == 0 || proxy.Record.Address.Length == 0 || proxy.Record.Address == address;

        return ListenerPorts.FirstFree(port) != port && Services.Values.Any(each => IsThere(each) && each.ListenerPorts.Contains(port));
    }

    /// <summary>Puts a service, or removes it for null. Its checks stay.</summary>
    internal LocalSnapshot WithService(string id, LocalService? service)
    {
        LocalService? old = Services.GetValueOrDefault(id);
        return this with
        {
            Services = service is null ? Services.Remove(id) : Services.SetItem(id, service),
            UnsyncedServiceIds = service is { InSync: false } ? UnsyncedServiceIds.Add(id) : UnsyncedServiceIds.Remove(id),
            ServicePorts = ServicePorts.Replace(old?.Record, service?.Record),
            ServicesByName = ServicesByName.Move(id, old?.Record.Name, service?.Record.Name),
            ServicesByIdIgnoringCase = ServicesByIdIgnoringCase.Move(id, old?.Record.Id, service?.Record.Id),
            ProxiesByDestination = ProxiesByDestination.Move(id, old?.DestinationId, service?.DestinationId),
            ListenerPorts = ListenerPorts.ReplaceAll(old?.ListenerPorts ?? [], service?.ListenerPorts ?? []),
        };
    }

    /// <summary>Puts a check, or removes it for null.</summary>
    internal LocalSnapshot WithCheck(string id, LocalCheck? check)
    {
        CheckRecord? old = Checks.GetValueOrDefault(id)?.Record;
        return this with
        {
            Checks = check is null ? Checks.Remove(id) : Checks.SetItem(id, check),
            UnsyncedCheckIds = check is { InSync: false } ? UnsyncedCheckIds.Add(id) : UnsyncedCheckIds.Remove(id),
            ChecksByService = ChecksByService.Move(id, old?.ServiceId, check?.Record.ServiceId),
            ChecksByIdIgnoringCase = ChecksByIdIgnoringCase.Move(id, old?.CheckId, check?.Record.CheckId),
        };
    }
}
