using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.NamedPorts;
using Praetor.Core.State.Coordinates;
using Praetor.Core.State.Restore;

namespace Praetor.Core.Import;

/// <summary>Nodes, services, checks and coordinates (consul-snapshot 4.1, 4.4).</summary>
internal sealed class CatalogImport(ImportContext context)
{
    private const string InvalidPorts = "services whose named ports are not valid; they keep one port, without a name";

    private readonly Dictionary<string, NodeRecord> _nodes = [];
    private readonly List<ServiceRecord> _services = [];
    private readonly List<CheckRecord> _checks = [];
    private readonly List<NodeCoordinate> _coordinates = [];
    private readonly HashSet<string>? _givenUp = context.Options.GivenUp?.ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Takes the name of the datacenter from the first local node, before it is renamed.</summary>
    public void NoteDatacenter(object? record)
    {
        if (context.Report.Datacenter.Length == 0 && record is PackMap from && from.Text("PeerName").Length == 0)
            context.Report.Datacenter = ImportNotes.Shortened(from.Text("Datacenter"));
    }

    public void Add(PackMap from)
    {
        if (from.Text("Peer") is { Length: > 0 } peer)
        {
            context.Report.LeftOut.Add(ImportContext.OfPeers, peer);
            from.Members.Clear();
            return;
        }

        string node = AddNode(CatalogRecords.Node(from));
        if (from.Optional("Service") is { } service && context.Admits(service))
            AddService(CatalogRecords.Service(node, service.Without("LocallyRegisteredAsSidecar")));
        foreach (PackMap? check in (PackMap?[])[from.Optional("Check"), .. from.Objects("Checks", static each => each) ?? []])
        {
            if (check is null || !context.Admits(check))
                continue;
            context.Claim("check", $"{node}\0{check.Text("CheckID")}");
            _checks.Add(CatalogRecords.Check(node, check.Without("Node")));
        }
    }

    public void AddCoordinate(PackMap from)
    {
        PackMap place = from.Inner("Coord");
        if (place.Any("Vec") is not List<object?> { Count: Coordinate.Dimensions } given)
            throw new FormatException($"a coordinate has not {Coordinate.Dimensions} dimensions");
        double[] vector = new double[given.Count];
        for (int i = 0; i < vector.Length; i++)
            vector[i] = given[i] as double? ?? double.NaN;
        var coordinate = new Coordinate(vector, place.Real("Error"), place.Real("Adjustment"), place.Real("Height"));
        _coordinates.Add(new NodeCoordinate(from.Text("Node"), coordinate.IsValid ? coordinate : throw new FormatException("a coordinate is not finite")));
    }

    public void Finish()
    {
        CatalogBatch catalog = context.State.Catalog;
        foreach (ServiceRecord service in _services)
        {
            VirtualIpImport.ReportRange(context, service);
            catalog.RestoreService(catalog.VirtualIps.Take(0, service, replaced: null));
        }

        _checks.ForEach(Store);

        // Consul's reads of mesh endpoints count the table of gateways, and those of a service's checks count all checks.
        context.Raise("services", context.IndexOf("gateway-services"));
        (long nodes, long services, long checks) = (context.IndexOf("nodes"), context.IndexOf("services"), context.IndexOf("checks"));
        foreach (ServiceRecord service in _services)
            catalog.RestoreGroup(service.Name, Math.Max(checks, context.IndexOf($"service.{service.Name}")));

        // Before 1.13 a node has no index of its own, and clients have seen that of a table.
        long all = Math.Max(nodes, Math.Max(services, checks));
        foreach (NodeRecord node in _nodes.Values)
            catalog.RestoreNode(node, all);
        catalog.RestoreIndexes(new CatalogIndexes(nodes, services, checks, all, all));

        foreach (NodeCoordinate coordinate in _coordinates)
        {
            if (catalog.HasNode(coordinate.Node))
                context.State.Coordinates.Restore(coordinate);
            else
                context.Report.LeftOut.Add("coordinates without a node", coordinate.Node);
        }

        context.State.Coordinates.RestoreIndex(context.IndexOf("coordinates"));
    }

    /// <summary>Every record repeats its node. Returns the name as it is stored.</summary>
    private string AddNode(NodeRecord node)
    {
        if (_nodes.TryGetValue(CatalogKey.Lower(node.Name), out NodeRecord? known))
            return known.Name;
        if (node.Id.Length > 0)
            context.Claim("node ID", node.Id);
        _nodes.Add(CatalogKey.Lower(node.Name), node);
        context.Raise("nodes", node.ModifyIndex);
        return node.Name;
    }

    private void AddService(ServiceRecord service)
    {
        if (service is { Id: ServiceRecord.OfServers, Name: ServiceRecord.OfServers })
        {
            context.Report.ConsulVersion = ImportNotes.Shortened(service.Meta?.GetValueOrDefault("version") ?? "");
            if (!context.Options.IsMove)
            {
                context.Report.LeftOut.Add("the service consul of the old servers", service.Node);
                return;
            }
        }

        context.Claim("service", $"{service.Node}\0{service.Id}");
        context.Raise("services", service.ModifyIndex);
        context.Raise($"service.{service.Name}", service.ModifyIndex);
        _services.Add(WithValidPorts(service));
    }

    /// <summary>Consul does not validate ports on every way in, and its Enterprise edition can call more than Praetor.</summary>
    private ServiceRecord WithValidPorts(ServiceRecord service)
    {
        if (!service.UsesNamedPorts)
            return service;
        string name = $"{service.Node}/{service.Id}";
        if (Array.Exists(service.Proxy?.Upstreams ?? [], static upstream => PortRules.UpstreamError(upstream) is not null))
            context.Report.MeaningLost.Add("proxies with an upstream whose named port cannot be called; its calls fail", name);
        if (service.Proxy is { LocalServicePorts: { } local } proxy && PortRules.ListError(local) is not null)
        {
            context.Report.MeaningLost.Add(InvalidPorts, name);
            service = service with { Proxy = proxy with { LocalServicePort = proxy.LocalServicePort, LocalServicePorts = null } };
        }

        if (service.Ports is not { } ports || PortRules.ListError(ports) is null)
            return service.WithPorts(service.Ports);
        context.Report.MeaningLost.Add(InvalidPorts, name);
        return service with { Port = service.Port != 0 ? service.Port : ports[0].Port, Ports = null };
    }

    private void Store(CheckRecord check)
    {
        if (check.ServiceId.Length > 0 && context.State.Catalog.FindService(check.Node, check.ServiceId) is null)
        {
            context.Report.LeftOut.Add("checks without their service", $"{check.Node}/{check.CheckId}");
            return;
        }

        if (check.CheckId == "serfHealth")
        {
            if (!context.Options.IsMove)
            {
                context.Report.Attention.Add($"nodes whose agents must join within {(int)AwaitedAgents.Patience.TotalHours} hours;"
                    + " until then their checks do not run and their locks stay", check.Node);
            }

            check = context.Options.AgentsDueBy is { } due ? AwaitedAgents.Marked(check, due) : check;
            check = _givenUp?.Contains(check.Node) == false ? AwaitedAgents.Expected(check) : check;
        }

        context.Raise("checks", check.ModifyIndex);
        context.Raise($"service.{check.ServiceName}", check.ModifyIndex);
        context.State.Catalog.RestoreCheck(check);
    }
}
