using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>Something that has happened, and that makes hosts or instances fail.</summary>
/// <param name="kind">What, for the report of a test.</param>
internal sealed class Mishap(string kind)
{
    public string Kind => kind;

    /// <summary>The hosts that it concerns as a group. Some may have been spared.</summary>
    public HashSet<DrawnHost> Hosts { get; init; } = [];

    /// <summary>The instances that it concerns as a group. Some may have been spared.</summary>
    public HashSet<DrawnInstance> Instances { get; init; } = [];

    /// <summary>The address that its victims cannot reach. Optional.</summary>
    public string? Address { get; init; }
}

internal sealed class DrawnHost(string name, string address, int pool, Dictionary<string, string> meta)
{
    public string Name => name;

    public string Address => address;

    /// <summary>Some services run only in one pool.</summary>
    public int Pool => pool;

    public Dictionary<string, string> Meta => meta;

    public List<DrawnInstance> Instances { get; } = [];

    public Mishap? DownBy { get; set; }

    public bool IsInMaintenance { get; set; }
}

internal sealed class DrawnInstance(string service, DrawnHost host, int port, string[] tags)
{
    public string Service => service;

    public DrawnHost Host => host;

    public int Port => port;

    public string[] Tags => tags;

    public Mishap? FailsBy { get; private set; }

    public string Output { get; private set; } = "";

    /// <summary>The first mishap counts. In the output, OWN stands for its address.</summary>
    public void Fail(Mishap mishap, string output)
    {
        if (FailsBy is not null)
            return;
        FailsBy = mishap;
        Output = output.Replace("OWN", $"{host.Address}:{port}", StringComparison.Ordinal);
    }
}

/// <summary>
/// Three servers and 8 to 150 clients, with services, as a seed draws them. Only <c>zone</c>, <c>rack</c>, <c>kernel</c> and the tags
/// <c>v1</c> and <c>v2</c> can ever be why something fails.
/// </summary>
internal sealed class DrawnEstate
{
    private readonly Random _random;
    private readonly int _pools;

    public DrawnEstate(Random random)
    {
        _random = random;
        _pools = random.Next(1, 5);
        AddClients(Scaled(8, 150));
        int services = Math.Max(6, (int)(Clients.Count * (0.3 + random.NextDouble())));
        for (int service = 0; service < services; service++)
            AddService($"svc{service}", DrawPlaces());
        for (int server = 0; server < 3; server++)
            Servers.Add(new DrawnHost($"server{server}", $"10.9.0.{server + 1}", pool: -1, []));
        AddService("consul", Servers);
        if (Chance(0.3))
            AddService("exporter", [.. Hosts]);
    }

    public List<DrawnHost> Clients { get; } = [];

    public List<DrawnHost> Servers { get; } = [];

    public IEnumerable<DrawnHost> Hosts => Clients.Concat(Servers);

    /// <summary>The instances of each service.</summary>
    public List<List<DrawnInstance>> Services { get; } = [];

    public bool Chance(double share) => _random.NextDouble() < share;

    public T Any<T>(params IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    public List<T> Shuffled<T>(IEnumerable<T> items) => [.. items.OrderBy(_ => _random.Next())];

    /// <summary>Draws a number so that each doubling is as likely as the next.</summary>
    public int Scaled(int least, int most) => (int)(least * Math.Pow((most + 1.0) / least, _random.NextDouble()));

    public StateRoot ToState()
    {
        var batch = new CatalogBatch(CatalogTables.Empty, new ChangeSet());
        foreach (DrawnHost host in Hosts)
        {
            var node = new NodeRecord { Name = host.Name, Address = host.Address, Meta = host.Meta };
            List<CheckRecord> own = [CheckOf(host, "serfHealth", "", host.DownBy is not null, "Agent not live or unreachable")];
            if (host.IsInMaintenance)
                own.Add(CheckOf(host, CheckRecord.NodeMaintenance, "", fails: true, ""));
            Register(batch, new RegisterRequest { Node = node, Checks = [.. own] });
            foreach (DrawnInstance each in host.Instances)
            {
                var service = new ServiceRecord { Id = each.Service, Name = each.Service, Port = each.Port, Tags = each.Tags };
                CheckRecord check = CheckOf(host, each.Service, each.Service, each.FailsBy is not null, each.Output);
                Register(batch, new RegisterRequest { Node = node, SkipNodeUpdate = true, Service = service, Checks = [check] });
            }
        }

        return StateRoot.Empty with { Catalog = batch.Commit() };
    }

    private static void Register(CatalogBatch batch, RegisterRequest request)
    {
        if (batch.Register(1, request) is { IsApplied: false } result)
            throw new InvalidOperationException(result.Refusal);
    }

    private static CheckRecord CheckOf(DrawnHost host, string id, string service, bool fails, string output) => new()
    {
        Node = host.Name,
        CheckId = id,
        Name = id,
        ServiceId = service,
        Status = fails ? CheckStatus.Critical : CheckStatus.Passing,
        Output = output,
    };

    private void AddClients(int count)
    {
        int rackSize = _random.Next(4, Math.Clamp(count / 2, 4, 12) + 1);
        int zones = _random.Next(2, 5);
        int kernels = _random.Next(2, 5);
        int colours = _random.Next(2, 8);
        int batchSize = _random.Next(2, 4);
        bool doPoolsOwnRacks = Chance(0.2);
        List<int> bought = Shuffled(Enumerable.Range(0, count));
        for (int at = 0; at < count; at++)
        {
            int rack = at / rackSize;
            int pool = doPoolsOwnRacks ? rack % _pools : _random.Next(_pools);
            Clients.Add(new DrawnHost($"n{at}", $"10.0.0.{at + 1}", pool, new()
            {
                ["zone"] = $"z{rack % zones}",
                ["rack"] = $"r{rack}",
                ["kernel"] = $"k{_random.Next(kernels)}",
                ["os"] = "debian12",
                ["team"] = $"t{pool}",
                ["disk"] = $"d{(Chance(0.85) ? pool : _random.Next(_pools))}",
                ["colour"] = $"c{_random.Next(colours)}",
                ["batch"] = $"b{bought[at] / batchSize}",
                ["serial"] = $"s{at}",
            }));
        }
    }

    private List<DrawnHost> DrawPlaces()
    {
        int pool = Any(Clients).Pool;
        List<DrawnHost> allowed = Chance(0.6) ? Clients.FindAll(host => host.Pool == pool) : Clients;
        return [.. Shuffled(allowed).Take(Scaled(1, 30))];
    }

    private void AddService(string name, List<DrawnHost> hosts)
    {
        double rolledOut = Any(0, 0, 0.25, 0.5, 0.75);
        int shards = _random.Next(1, 5);
        bool namesZone = Chance(0.3);
        List<DrawnInstance> instances = [];
        foreach (DrawnHost host in hosts)
        {
            List<string> tags = ["http", Chance(rolledOut) ? "v2" : "v1", $"shard{_random.Next(shards)}"];
            if (namesZone && host.Meta.TryGetValue("zone", out string? zone))
                tags.Add(zone);
            instances.Add(new DrawnInstance(name, host, 8000 + Services.Count, [.. tags]));
            host.Instances.Add(instances[^1]);
        }

        Services.Add(instances);
    }
}
