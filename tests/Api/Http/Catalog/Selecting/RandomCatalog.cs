using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Coordinates;
using Praetor.Storage.Heap;
using Praetor.Tests.Acl;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Catalog.Selecting;

/// <summary>A catalog of few, similar names. Nodes thus change their case, instances their service, and checks are left behind.</summary>
internal sealed class RandomCatalog(Random random)
{
    /// <summary>With the three forms of sigma, the separator of keys, and the replacement character.</summary>
    public static readonly string[] Names =
        ["a", "a", "A", "ab", "b", "b", "Bravo-1", "\u03c3", "\u03c2", "\u03a3", "a\0\u0001b", "\ufffd"];

    public static readonly string[] Texts = ["", .. Names];

    private readonly StateHarness _state = new(FasterRowHeap.SettingsFor(64 << 20) with { Budget = new(random.Of(0, 0, 1 << 20)) });
    private CatalogTables _objects = CatalogTables.Empty;

    /// <summary>Returns the state as a server has it, as it is restored, or with rows as objects like a view or a peer's import.</summary>
    public StateRoot AnyForm() => random.Next(4) switch
    {
        0 => _state.Root with { Catalog = _objects },
        1 => _state.AheadBy(0).Root,
        _ => _state.Root,
    };

    public Authorizer AnyRights()
    {
        if (random.Next(3) == 0)
            return Authorizer.Everything;
        IEnumerable<string> rules = Enumerable.Range(0, random.Next(1, 4)).Select(_ =>
            $"{random.Of("node", "service")}{random.Of("", "_prefix")} \"{random.Of("", "a", "A", "b", "B", "\u03c3", "none")}\" "
            + $"{{ policy = \"{random.Of("read", "deny")}\" }}");
        return TestRights.Of(string.Join('|', rules), allowsByDefault: random.Next(5) > 0);
    }

    public void Change()
    {
        var batch = new CatalogBatch(_objects, new ChangeSet());
        if (random.Next(10) == 0)
        {
            var removal = new DeregisterRequest(Name(), random.Of("", Name()), Text());
            _state.Apply(removal.Encode());
            batch.Deregister(_state.Index, removal);
        }
        else
        {
            ServiceRecord service = Service();
            CheckRecord[] checks =
                [.. Enumerable.Range(0, random.Next(3)).Select(_ => Check(random.Of("", service.Id, service.Id, Name())))];
            var request = new RegisterRequest { Node = Node(), Service = service, Checks = checks, SkipNodeUpdate = Flag() };
            _state.Register(request);
            batch.Register(_state.Index, request);
            _state.Apply(new UpdateCoordinates([new NodeCoordinate(Name(), CoordinateLine.At(random.Next(4)))]).Encode());
        }

        _objects = batch.Commit();
    }

    private NodeRecord Node() => new() { Name = Name(), Address = Text(), Datacenter = Text(), Meta = Map(), TaggedAddresses = Map() };

    private ServiceRecord Service() => new()
    {
        Id = Name(),
        Name = Name(),
        Kind = random.Of("", "", ServiceKinds.ConnectProxy),
        Tags = List(),
        Address = Text(),
        Meta = Map(),
        Port = random.Of(0, 1, 80),
        Ports = random.Next(5) == 0 ? [new ServicePort("a", 80, IsDefault: true)] : null,
        SocketPath = Text(),
        EnableTagOverride = Flag(),
        ConnectNative = Flag(),
        Weights = new ServiceWeights(random.Of(1, 80), 1),
        Proxy = Flag() ? null : new ServiceProxy { DestinationServiceName = Text(), DestinationServiceId = Text() },
    };

    private CheckRecord Check(string serviceId) => new()
    {
        CheckId = Name(),
        Name = Text(),
        Status = random.Of("passing", "passing", "Passing", "critical", "warning"),
        Notes = Text(),
        Output = Text(),
        ServiceId = serviceId,
        ServiceName = Text(),
        Type = Text(),
        Interval = Text(),
        Timeout = Text(),
        ExposedPort = random.Of(0, 80),
    };

    private string Name() => random.Of(Names);

    private string Text() => random.Of(Texts);

    private bool Flag() => random.Next(2) == 0;

    private string[]? List() => random.Next(5) == 0 ? null : random.GetItems(Texts, random.Next(4));

    private SortedList<string, string>? Map() => List() is not { } keys ? null
        : new(keys.Distinct().ToDictionary(static key => key, _ => random.Of("a", Text())), StringComparer.Ordinal);
}

internal static class RandomChoice
{
    public static T Of<T>(this Random random, params T[] choices) => choices[random.Next(choices.Length)];
}
