using Praetor.Api.Dns;
using Praetor.Core.Caching;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Dns.Draws;

/// <summary>An instance with one check. Without an address, it has that of its node.</summary>
internal sealed record Drawn(int Id, int Node, int Weight = 1, string Status = "passing", string Address = "", string Tag = "a")
{
    public const int WarningWeight = 2;

    public string Service { get; init; } = "web";

    public string Output { get; init; } = "";

    public string NodeAddress => $"10.0.{Node / 256}.{Node % 256}";

    public string Shown => Address.Length > 0 ? Address : NodeAddress;

    public int Port => 1000 + (Id % 7);

    public int PresentWeight => Status == "warning" ? WarningWeight : Weight;
}

/// <summary>Fills a catalog with such instances.</summary>
internal static class DrawWorld
{
    public const long Roomy = 64 << 20;

    /// <summary>No service fits into this budget.</summary>
    public const long Tiny = 4000;

    public static DnsWorld Of(IEnumerable<Drawn> instances, DnsOptions? options = null, long budget = Roomy)
    {
        var world = new DnsWorld(options, budget: new ReadBudget(budget));
        foreach (Drawn each in instances)
            world.Put(each);
        return world;
    }

    public static IEnumerable<Drawn> Many(int count) => Enumerable.Range(0, count).Select(static i => new Drawn(i, i));

    public static void Put(this DnsWorld world, Drawn each) => world.Apply(new RegisterRequest
    {
        Node = new NodeRecord { Name = $"n{each.Node:D4}", Address = each.NodeAddress, Datacenter = "dc1" },
        Service = new ServiceRecord
        {
            Id = $"i{each.Id}",
            Name = each.Service,
            Port = each.Port,
            Address = each.Address,
            Tags = [each.Tag],
            Weights = new ServiceWeights(each.Weight, Drawn.WarningWeight),
        },
        Checks =
            [new() { CheckId = $"c{each.Id}", Name = "c", Status = each.Status, ServiceId = $"i{each.Id}", Output = each.Output }],
    });

    /// <summary>Returns how many rows a question decodes. It must have an answer.</summary>
    public static int RowsOf(this DnsWorld world, string name, string type = "A")
    {
        int before = world.Decoded;
        Assert.NotEmpty(world.Ask(name, type).Answers);
        return world.Decoded - before;
    }
}
