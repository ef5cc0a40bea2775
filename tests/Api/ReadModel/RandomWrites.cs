using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Txn;
using Praetor.Tests.State.Rows;

namespace Praetor.Tests.ReadModel;

/// <summary>Gives the same random commands to a state machine and to the model. Most concern the service <c>web</c>.</summary>
internal sealed class RandomWrites(StateMachine machine, Random random, int instances)
{
    private readonly List<LogEntry> _batch = [];
    private readonly int _nodeCount = 1 + (instances / random.Any(1, 2, 10));
    private readonly int _meshShare = random.Any(1, 3, 20);

    // With many long outputs, the list of a small service has several runs of pieces, too.
    private readonly int _longShare = instances < 100 && random.OneIn(6) ? 2 : 100;

    // One odd name or weight takes a whole service off its shortest paths, so some catalogs have none.
    private readonly bool _hasOddNames = random.OneIn(2);
    private readonly bool _hasWeights = !random.OneIn(3);

    public CatalogModel Model { get; set; } = new() { HasIndexes = false };

    private long Index => machine.Root.Index + _batch.Count;

    /// <summary>Adds instances of <c>web</c>, and some of other services.</summary>
    public void Fill()
    {
        for (int i = 0; i < instances; i++)
        {
            Add(AnyNode(), AnyService($"s{i}", Spelled("web")));
            if (random.OneIn(5))
                Add(AnyNode(), AnyService($"other{i}", AnyName()));
        }

        Finish();
    }

    /// <summary>Writes so many commands, in batches of any length.</summary>
    public void Change(int commands)
    {
        for (int i = 0; i < commands; i++)
        {
            if (Model.Services.IsEmpty || random.OneIn(6))
                Add(AnyNode(), AnyService(_hasOddNames && random.OneIn(4) ? "\u00df\u00fc" : $"s{random.Next(2 * instances)}", AnyName()));
            else
                Change(Model.Services[random.Next(Model.Services.Count)]);
            if (random.OneIn(3))
                Apply();
        }

        Finish();
    }

    private static Dictionary<string, string>? Meta(string key, string value) => value.Length == 0 ? null : new() { [key] = value };

    private void Change(ServiceRecord stored)
    {
        NodeRecord node = NodeNamed(stored.Node);
        ServiceRecord service = stored with { Id = Spelled(stored.Id), TaggedAddresses = null, CreateIndex = 0, ModifyIndex = 0 };
        switch (random.Next(20))
        {
            case < 7:
                Register(node, null, AnyCheck(service.Id));
                break;
            case < 9:
                Register(node, null, AnyCheck(""));
                break;
            case < 13:
                Register(node, Varied(service));
                break;
            case < 15:
                Register(Varied(node), null);
                break;
            case < 17:
                Deregister(new(Spelled(node.Name), service.Id, ""));
                break;
            case 17:
                Deregister(new(node.Name, "", AnyCheck(random.Any("", service.Id)).CheckId));
                break;
            case 18 when random.OneIn(2):
                Deregister(new(node.Name, "", ""));
                break;
            case 18:
                Add(node with { Name = AnyNode().Name }, service);
                break;
            default:
                FailTransaction(node, service);
                break;
        }
    }

    private string Spelled(string name) => _hasOddNames && random.OneIn(10) ? name.ToUpperInvariant() : name;

    private string AnyName() => Spelled(random.Any("web", "web", "web", "web2", "db", "web-proxy"));

    private NodeRecord AnyNode() => NodeNamed(_hasOddNames && random.OneIn(20) ? "B\u00e4r" : Spelled($"n{random.Next(_nodeCount)}"));

    private NodeRecord NodeNamed(string name) =>
        Model.Nodes.Find(node => CatalogModel.Same(node.Name, name)) is { } known ? known with { CreateIndex = 0, ModifyIndex = 0 } : new()
        {
            Name = name,
            Id = $"00000000-0000-0000-0000-{Index:d12}",
            Address = AnyAddress(0),
            Meta = Meta("rack", random.Any("a", "b", "")),
        };

    private string AnyAddress(int network) => $"10.{network}.{random.Next(2)}.{random.Next(Math.Min(2 * instances, 256))}";

    private NodeRecord Varied(NodeRecord node) => random.Next(3) switch
    {
        0 => node with { Meta = Meta("rack", random.Any("a", "b", "")) },
        1 when _hasOddNames => node with { Name = random.Any(node.Name.ToUpperInvariant(), node.Name.ToLowerInvariant()) },
        _ => node with { Address = AnyAddress(0) },
    };

    private ServiceRecord AnyService(string id, string name) => new()
    {
        Id = id,
        Name = name,
        Port = random.Any(80, 81, 82),
        Address = random.OneIn(8) ? random.Any("fd00::1", "fd00::2", "host.example") : random.Any("", AnyAddress(1)),
        Tags = random.Any<string[]?>(null, [], ["x"], ["y", "x"], ["X"], ["y", "y"]),
        Meta = Meta("build", random.Any("1", "2", "")),
        Weights = _hasWeights ? new(random.Any(1, 5, 100), random.Any(0, 1, 3)) : ServiceWeights.Default,
        ConnectNative = name != "web-proxy" && random.OneIn(_meshShare),
        Kind = name == "web-proxy" ? ServiceKinds.ConnectProxy : "",
        Proxy = name == "web-proxy" ? new() { DestinationServiceName = Spelled(random.Any("web", "web", "db")) } : null,
    };

    /// <summary>Mostly one field changes, because a cache may overlook just that one.</summary>
    private ServiceRecord Varied(ServiceRecord service)
    {
        ServiceRecord other = AnyService(service.Id, AnyName());
        return random.Any(
            other, service with { Name = other.Name }, service with { Port = other.Port }, service with { Address = other.Address },
            service with { Tags = other.Tags }, service with { Meta = other.Meta }, service with { Weights = other.Weights });
    }

    private CheckRecord AnyCheck(string serviceId) => new()
    {
        // The shared id moves a check between the instances of a node, and the node itself.
        CheckId = random.OneIn(8) ? "shared" : $"check:{serviceId}",
        Name = random.Any("http", "disk"),
        Status = Spelled(random.Any("passing", "passing", "passing", "warning", "critical")),
        ServiceId = serviceId,
        Output = new string('o', random.OneIn(_longShare) ? random.Next(20_000) : random.Next(3)),
    };

    private void Add(NodeRecord node, ServiceRecord service) => Register(node, service, random.OneIn(5) ? [] : [AnyCheck(service.Id)]);

    private void Register(NodeRecord node, ServiceRecord? service, params CheckRecord[] checks)
    {
        var request = new RegisterRequest { Node = node, Service = service, Checks = checks };
        Append(request.Encode());
        Model = Model.Register(Index, request);
    }

    private void Deregister(DeregisterRequest request)
    {
        Append(request.Encode());
        Model = Model.Deregister(Index, request);
    }

    private void FailTransaction(NodeRecord node, ServiceRecord service) => Append(new RunTxn(
    [
        new() { Verb = TxnVerb.NodeSet, Node = Varied(node) },
        new() { Verb = TxnVerb.ServiceSet, Service = Varied(service) with { Node = node.Name } },
        new() { Verb = TxnVerb.NodeDelete, Node = AnyNode() },
        new() { Verb = TxnVerb.KvGet, Key = [1] },
    ]).Encode());

    private void Append(CommandBuffer command)
    {
        using (command)
            _batch.Add(new LogEntry(Index + 1, 1, LogEntryKind.Command, command.Memory.ToArray()));
    }

    private void Apply()
    {
        if (_batch.Count == 0)
            return;
        machine.Apply([.. _batch], new CommandResult[_batch.Count], new ChangeSet());
        _batch.Clear();
    }

    private void Finish()
    {
        Apply();
        Model = Model.WithVirtualAddressesOf(machine.Root.Catalog);
    }
}
