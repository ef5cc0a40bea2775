using System.Globalization;
using BenchmarkDotNet.Attributes;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Runtime.Watches;
using Praetor.Storage.Heap;

namespace Praetor.Bench.Mesh;

/// <summary>
/// 2,000 services with 5 proxies each, and each proxy calls 50 services. One instance becomes unhealthy: what that costs for a proxy that calls it, and for one that does not
/// but is woken by something else. The setup prints the memory that a waiting proxy needs.
/// </summary>
[MemoryDiagnoser]
public class PlanBench
{
    private const int Services = 2000;
    private const int Instances = 5;
    private const int Upstreams = 50;

    private readonly StateMachine _machine = new(new MemoryRecordHeap());
    private readonly ChangeSet _changes = new();
    private long _index;
    private StateRoot _changed = null!;
    private PlannedProxy _concerned = null!;
    private PlannedProxy _other = null!;

    /// <summary>Fills the catalog, makes the plans, and then changes the health of one instance.</summary>
    [GlobalSetup]
    public void Setup()
    {
        Apply(new SetFeatureLevel(FeatureLevel.Floor).Encode());
        var json = new GoJsonReader("""{"Kind":"proxy-defaults","Config":{"protocol":"http"}}"""u8);
        Apply(new SetEntry(EntryRecord.Of(EntryKinds.Read(json.ReadAny(), DocumentSource.State, out _)!), _machine.Root.ConfigEntries.Index).Encode());
        for (int service = 0; service < Services; service++)
        {
            for (int instance = 0; instance < Instances; instance++)
                Register(service, instance, CheckStatus.Passing);
        }

        StateRoot before = _machine.Root;
        PrintMemory(before);
        _concerned = Make(before, 0);
        _other = Make(before, 1000);
        Register(1, 0, CheckStatus.Critical);
        _changed = _machine.Root;
    }

    /// <summary>The new plan of a proxy that calls the unhealthy instance.</summary>
    [Benchmark]
    public PlannedProxy Concerned() => _concerned.At(_changed);

    /// <summary>The same with the answer that a built-in proxy gets: the changes since its version.</summary>
    [Benchmark]
    public byte[] ConcernedAsChanges() =>
        CompactJson.BytesOf(json => PlanChanges.Write(json, _concerned.At(_changed), _concerned.ContentHash!, _concerned));

    /// <summary>The same with the whole plan.</summary>
    [Benchmark]
    public byte[] ConcernedAsJson() => CompactJson.BytesOf(json => PlanJson.Write(json, _concerned.At(_changed).Plan!));

    /// <summary>A proxy that does not call it notices that its plan is still right. It is only asked if something else has woken it.</summary>
    [Benchmark]
    public PlannedProxy Other() => _other.At(_changed);

    private static PlannedProxy Make(StateRoot root, int service) => ProxyPlanner.Make(root, new PlanRequest(NodeOf(service, 0), IdOf(service, 0), "dc1", AllowsByDefault: true));

    private static void PrintMemory(StateRoot root)
    {
        const int Waiting = 2000;
        _ = Make(root, 0);
        using var hub = new WatchHub(TimeProvider.System);
        var kept = new List<object>(Waiting * Upstreams * 2);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        for (int service = 0; service < Waiting; service++)
            kept.Add(Make(root, service).WithoutPlan());
        long plans = GC.GetTotalMemory(forceFullCollection: true);
        for (int service = 0; service < Waiting; service++)
        {
            WatchTicket? first = null;
            foreach (WatchTopic topic in ((PlannedProxy)kept[service]).Topics)
                kept.Add(first is null ? first = hub.Register(topic) : hub.Register(topic, first));
        }

        long all = GC.GetTotalMemory(forceFullCollection: true);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"// A waiting proxy: {(plans - before) / Waiting} bytes for what its plan depends on, {(all - plans) / Waiting} bytes for its topics"));
        GC.KeepAlive(kept);
    }

    private static string NodeOf(int service, int instance) => string.Create(CultureInfo.InvariantCulture, $"node-{service}-{instance}");

    private static string IdOf(int service, int instance) => string.Create(CultureInfo.InvariantCulture, $"s{service}-{instance}-proxy");

    private static string NameOf(int service) => string.Create(CultureInfo.InvariantCulture, $"s{service % Services}");

    private void Register(int service, int instance, string status)
    {
        string id = IdOf(service, instance);
        Apply(new RegisterRequest
        {
            Node = new NodeRecord { Name = NodeOf(service, instance), Address = string.Create(CultureInfo.InvariantCulture, $"10.{instance}.{service / 250}.{service % 250}"), Datacenter = "dc1" },
            Service = new ServiceRecord
            {
                Kind = ServiceKinds.ConnectProxy,
                Id = id,
                Name = $"{NameOf(service)}-sidecar-proxy",
                Port = 21000,
                Proxy = new ServiceProxy
                {
                    DestinationServiceName = NameOf(service),
                    LocalServicePort = 8080,
                    Upstreams = [.. Enumerable.Range(1, Upstreams).Select(i => new ServiceUpstream { DestinationName = NameOf(service + i), LocalBindPort = 9000 + i })],
                },
            },
            Checks = [new CheckRecord { CheckId = id, Name = "alive", Status = status, ServiceId = id }],
        }.Encode());
    }

    private void Apply(CommandBuffer command)
    {
        using (command)
            _machine.Apply([new LogEntry(++_index, 1, LogEntryKind.Command, command.Memory)], new CommandResult[1], _changes);
    }
}
