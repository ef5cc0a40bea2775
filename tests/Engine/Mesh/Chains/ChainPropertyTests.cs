using System.Globalization;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.ConfigEntries;
using Praetor.Tests.State;

namespace Praetor.Tests.Mesh.Chains;

/// <summary>
/// Chains of random entries over few names, so that they often refer to each other. <c>PRAETOR_CHAIN_GRAPHS</c> sets the number of sets, and <c>PRAETOR_CHAIN_SEED</c> the first seed.
/// </summary>
public sealed class ChainPropertyTests
{
    private const int DefaultGraphs = 10_000;
    private const int ShuffledPart = 20;
    private static readonly string[] s_services = ["web", "api", "db", "cart", "pay"];
    private static readonly string[] s_subsets = ["v1", "v2"];

    private static int Setting(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), NumberStyles.None, CultureInfo.InvariantCulture, out int value) ? value : otherwise;

    private static IEnumerable<int> Seeds(int part = 1) => Enumerable.Range(Setting("PRAETOR_CHAIN_SEED", 1), Setting("PRAETOR_CHAIN_GRAPHS", DefaultGraphs) / part);

    private static string Compiled(IConfigEntries entries, string service)
    {
        DiscoveryChain? chain = ChainCompiler.Compile(entries, new ChainRequest(service, "dc1", "td.consul"), out string refusal);
        return chain is null ? refusal : CompactJson.Of(json =>
        {
            json.BeginObject();
            ChainJson.WriteMembers(json, chain);
            json.EndObject();
        });
    }

    [Slow]
    [Fact]
    public void Random_entries_give_a_closed_chain_or_a_refusal()
    {
        int chains = 0;
        foreach (int seed in Seeds())
        {
            var entries = new TestEntries(Random(new Random(seed)));
            foreach (string service in s_services)
            {
                DiscoveryChain? chain = ChainCompiler.Compile(entries, new ChainRequest(service, "dc1", "td.consul"), out string refusal);
                Assert.True(chain is null == refusal.Length > 0, $"seed {seed}");
                if (chain is null)
                    continue;
                chains++;
                Assert.True(IsClosed(chain), $"seed {seed}, {service}: a node or target is missing or unused");
            }
        }

        Assert.True(chains > 0);
    }

    [Slow]
    [Fact]
    public void The_order_in_which_entries_are_written_does_not_matter()
    {
        foreach (int seed in Seeds(ShuffledPart))
        {
            var random = new Random(seed);
            string[] entries = Random(random);
            IConfigEntries one = Written(entries);
            random.Shuffle(entries);
            IConfigEntries other = Written(entries);
            foreach (string service in s_services)
                Assert.True(Compiled(one, service) == Compiled(other, service), $"seed {seed}, {service}");
        }
    }

    /// <summary>True if all keys lead to a node or target, and all nodes and targets are reached.</summary>
    private static bool IsClosed(DiscoveryChain chain)
    {
        var nodes = new HashSet<string> { chain.StartNode };
        var targets = new HashSet<string>();
        foreach (ChainNode node in chain.Nodes.Values)
        {
            nodes.UnionWith(node.Routes?.Select(static route => route.NextNode) ?? []);
            nodes.UnionWith(node.Splits?.Select(static split => split.NextNode) ?? []);
            targets.UnionWith(node.Resolver?.Failover ?? []);
            if (node.Resolver is { } resolver)
                targets.Add(resolver.Target);
        }

        return nodes.SetEquals(chain.Nodes.Keys) && targets.SetEquals(chain.Targets.Keys);
    }

    /// <summary>At most one entry of each kind for each service.</summary>
    private static string[] Random(Random random)
    {
        string Service() => s_services[random.Next(s_services.Length)];
        string Subset() => random.Next(4) == 0 ? s_subsets[random.Next(s_subsets.Length)] : "";
        var entries = new List<string>();
        if (random.Next(4) != 0)
            entries.Add("""{"Kind":"proxy-defaults","Config":{"protocol":"http"}}""");
        foreach (string service in s_services)
        {
            if (random.Next(8) == 0)
                entries.Add($$"""{"Kind":"service-defaults","Name":"{{service}}","Protocol":"{{(random.Next(4) == 0 ? "tcp" : "http")}}","ExternalSNI":"{{(random.Next(4) == 0 ? "x" : "")}}"}""");
            if (random.Next(3) == 0)
                entries.Add($$"""{"Kind":"service-splitter","Name":"{{service}}","Splits":[{"Weight":50,"Service":"{{Service()}}"},{"Weight":50,"Service":"{{Service()}}","ServiceSubset":"{{Subset()}}"}]}""");
            if (random.Next(3) == 0)
                entries.Add($$"""{"Kind":"service-router","Name":"{{service}}","Routes":[{"Destination":{"Service":"{{Service()}}","ServiceSubset":"{{Subset()}}"} },{"Destination":{"Service":"{{Service()}}"} }]}""");
            string subsets = """ "Subsets":{"v1":{},"v2":{"OnlyPassing":true}}""";
            string? resolver = random.Next(6) switch
            {
                0 => $$""" "Redirect":{"Service":"{{Service()}}","Datacenter":"{{(random.Next(3) == 0 ? "dc2" : "")}}"}""",
                1 => $$"""{{subsets}},"DefaultSubset":"{{Subset()}}" """,
                2 => $$"""{{subsets}},"Failover":{"*":{"Targets":[{"Service":"{{Service()}}"},{"Peer":"east"},{"Datacenter":"dc2"}]} }""",
                _ => null,
            };
            if (resolver is not null)
                entries.Add($$"""{"Kind":"service-resolver","Name":"{{service}}",{{resolver}}}""");
        }

        return [.. entries];
    }

    private static EntryTable Written(string[] entries)
    {
        var state = new StateHarness();
        foreach (string entry in entries)
            state.Write(entry);
        return state.Root.ConfigEntries;
    }
}
