using System.Text.Json;

namespace Praetor.Tests.Browser;

/// <summary>Fills an agent with numbered nodes, forty to a rack, and with instances that fail as a test says.</summary>
internal sealed class Estate(DevAgent agent)
{
    public const string Markup = "<img src=x onerror=alert(1)>";

    private const int OperationsPerWrite = 100;

    private readonly List<object> _operations = [];

    public static string AddressOf(int node) => $"10.0.{node / 250}.{(node % 250) + 1}";

    /// <summary>Two thousand nodes with 200 services. The rack r7 has failed, with all of cart-db and the one instance of api.</summary>
    public static async Task WithLostRackAsync(DevAgent agent)
    {
        var estate = new Estate(agent);
        for (int node = 0; node < 2000; node++)
        {
            estate.AddNode(node, isDown: node / 40 == 7);
            estate.Add(node, $"svc-{node % 200}");
            if (node / 40 == 7)
                estate.Add(node, "cart-db");
        }

        estate.Add(290, "api");
        foreach ((int node, string caller) in new[] { (1, "checkout"), (2, "basket") })
            estate.AddToMesh(node, caller, "cart-db");
        await estate.WriteAsync();
    }

    /// <summary>A shop whose database is down. So is payments, which needs it, and mail may not call users.</summary>
    public static async Task WithShopAsync(DevAgent agent)
    {
        var estate = new Estate(agent);
        estate.AddNode(0);
        foreach (string line in new[]
        {
            "web search cart users", "mobile cart users", "search index", "cart payments stock cache", "users cache", "mail users",
            "payments db", "stock db", "index", "cache", "db",
        })
        {
            estate.AddToMesh(0, line.Split(' ')[0], line.Split(' ')[1..]);
        }

        estate.Add(0, "db", "disk full");
        estate.Add(0, "payments", "no database");
        await estate.WriteAsync();
        await agent.PutAsync("connect/intentions/exact?source=mail&destination=users", """{"Action": "deny"}""");
    }

    public void AddNode(int node, bool isDown = false, string? rack = null)
    {
        Dictionary<string, string> meta = new() { ["rack"] = rack ?? $"r{node / 40}", ["zone"] = $"z{node / 1000}" };
        _operations.Add(new { Node = new { Verb = "set", Node = new { Node = $"m{node}", Address = AddressOf(node), Meta = meta } } });
        AddCheck(node, "", "alive", isDown ? "Agent not live or unreachable" : null);
    }

    /// <summary>Adds an instance. It is critical if it has an output.</summary>
    public void Add(int node, string service, string? output = null, params string[] tags)
    {
        AddService(node, new { ID = service, Service = service, Port = 5432, Tags = tags });
        AddCheck(node, service, service, output);
    }

    /// <summary>Adds a healthy instance with a sidecar.</summary>
    public void AddToMesh(int node, string service, params string[] called)
    {
        Add(node, service);
        var upstreams = called.Select(static (name, at) => new { DestinationName = name, LocalBindPort = 9000 + at });
        var proxy = new { DestinationServiceName = service, DestinationServiceID = service, Upstreams = upstreams };
        string id = $"{service}-proxy";
        AddService(node, new { ID = id, Service = id, Kind = "connect-proxy", Port = 21000, Proxy = proxy });
    }

    public async Task WriteAsync()
    {
        foreach (object[] some in _operations.Chunk(OperationsPerWrite))
            await agent.PutAsync("txn", JsonSerializer.Serialize(some));
        _operations.Clear();
    }

    private void AddService(int node, object service) =>
        _operations.Add(new { Service = new { Verb = "set", Node = $"m{node}", Service = service } });

    private void AddCheck(int node, string service, string id, string? output)
    {
        string status = output is null ? "passing" : "critical";
        var check = new { Node = $"m{node}", CheckID = id, ServiceID = service, Name = "health", Status = status, Output = output ?? "" };
        _operations.Add(new { Check = new { Verb = "set", Check = check } });
    }
}
