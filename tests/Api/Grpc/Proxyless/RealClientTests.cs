using Praetor.Tests.Host.Proxies;

namespace Praetor.Tests.Grpc.Proxyless;

/// <summary>Real gRPC clients call <c>xds:///NAME</c> through agents with access control (dataplane 2.6).</summary>
[Slow]
public sealed class RealClientTests(ProxylessCluster cluster) : IClassFixture<ProxylessCluster>
{
    public static TheoryData<string> Libraries => [RealClient.Python, RealClient.Node];

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_client_balances_and_follows_a_failed_instance_and_a_split(string library)
    {
        await cluster.Server.WriteAsync("/v1/config/service-splitter/web", method: "DELETE");
        await Task.WhenAll(cluster.InstanceAsync("web", "a"), cluster.InstanceAsync("web", "b"));
        using RealClient client = await cluster.ClientAsync(library, await cluster.TokenAsync("web"));
        await client.UntilAsync("web", "a b");
        Assert.InRange((await client.CallAsync("web", 100))["a"], 45, 55);

        // Its process still answers, so only the catalog can take the calls away.
        await cluster.InstanceAsync("web", "a", "critical");
        await client.UntilAsync("web", "b");
        await cluster.InstanceAsync("web", "a");
        await client.UntilAsync("web", "a b");

        // Only the split leads to c, so an answer of c shows that it has arrived.
        await cluster.InstanceAsync("web-next", "c");
        await cluster.Server.EntryAsync("service-splitter", "web", "'Splits':[{'Weight':90},{'Weight':10,'Service':'web-next'}]");
        await client.UntilAsync("web", "a b c");
        Dictionary<string, int> answers = await client.CallAsync("web", 1000);
        Assert.Equal(["a", "b", "c"], answers.Keys.Order());
        // Chance leaves this range once in more than a billion runs.
        Assert.InRange(answers["c"], 40, 170);
        await CheckSchemaAsync("web");
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_client_reaches_nothing_that_its_token_may_not_read(string library)
    {
        await Task.WhenAll(cluster.InstanceAsync("shop", "a"), cluster.InstanceAsync("bank", "b"));
        await cluster.Server.EntryAsync(
            "service-router", "shop", "'Routes':[{'Match':{'HTTP':{'PathExact':'/test.Names/Other'}},'Destination':{'Service':'bank'}}]");
        using RealClient trusted = await cluster.ClientAsync(library, "root");
        await trusted.UntilAsync("bank", "b");
        await trusted.UntilAsync("shop", "b", "Other");

        string token = await cluster.TokenAsync("shop");
        using RealClient client = await cluster.ClientAsync(library, token);
        await client.UntilAsync("shop", "a");
        Assert.Equal("UNAVAILABLE", await client.AnswersAsync("bank"));
        Assert.Equal("UNAVAILABLE", await client.AnswersAsync("shop", "Other"));
        await cluster.UntilLoggedAsync("lacks service:read", "service=bank");
        Assert.DoesNotContain(cluster.Log.All, line => line.Contains(token, StringComparison.Ordinal));
        await CheckSchemaAsync("shop", "bank");
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_client_follows_the_conditions_timeouts_and_retries_of_routes(string library)
    {
        await Task.WhenAll(cluster.InstanceAsync("routed", "a"), cluster.InstanceAsync("routed", "b"));
        await cluster.SubsetsAsync("routed", "'DefaultSubset':'a',", "a", "b");
        await cluster.Server.EntryAsync("service-router", "routed", """
            'Routes':[
              {'Match':{'HTTP':{'Methods':['GET']}},'Destination':{'ServiceSubset':'b'}},
              {'Match':{'HTTP':{'PathRegex':'/test|.*/OTHER','CaseInsensitive':true}},'Destination':{'ServiceSubset':'b'}},
              {'Match':{'HTTP':{'Header':[{'Name':'X-User','Exact':'eve'}],'Methods':['POST']}},'Destination':{'ServiceSubset':'b'}},
              {'Match':{'HTTP':{'Header':[{'Name':'x-zone','Prefix':'eu','Invert':true}]}},'Destination':{'ServiceSubset':'b'}},
              {'Match':{'HTTP':{'Header':[{'Name':'x-id','Regex':'1|2'},{'Name':'x-id','Suffix':'2'}]}},
               'Destination':{'ServiceSubset':'b'}},
              {'Match':{'HTTP':{'Header':[{'Name':'x-odd','Regex':'(?<n>1)|(?<n>\\p{Toto})|\\Q.'}]}},'Destination':{'ServiceSubset':'b'}},
              {'Match':{'HTTP':{'Header':[{'Name':'x-hurry','Present':true}]}},'Destination':{'RequestTimeout':'20ms'}},
              {'Match':{'HTTP':{'PathPrefix':'/test.Names/Sha'}},'Destination':{'RetryOn':['resource-exhausted']}}]
            """);
        using RealClient client = await cluster.ClientAsync(library, await cluster.TokenAsync("routed"));
        await client.UntilAsync("routed", "a");
        await client.UntilAsync("routed", "b", "Other");
        foreach (string row in (string[])["x-user=eve b", "x-user=bob a", "x-zone=us b", "x-zone=eu1 a", "x-id=2 b", "x-id=12 a"])
            Assert.Equal(row, $"{row[..^2]} {await client.AnswersAsync("routed", "Who", row[..^2])}");
        Assert.Equal("b", await client.AnswersAsync("routed", "Who", "x-odd=."));
        Assert.Equal(["a"], (await client.CallAsync("routed", 1, "Shaky")).Keys);
        // The client has no deadline of its own. This comes last, since a call that is cut off can cost the connection.
        Assert.Equal(["DEADLINE_EXCEEDED"], (await client.CallAsync("routed", 1, "Hang", "x-hurry=1")).Keys);
        await CheckSchemaAsync("routed");
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_client_of_a_server_fails_over_and_comes_back(string library)
    {
        await Task.WhenAll(cluster.InstanceAsync("main", "a"), cluster.InstanceAsync("main-spare", "b"));
        await cluster.Server.EntryAsync("service-resolver", "main",
            "'Failover':{'*':{'Targets':[{'Datacenter':'nowhere'},{'Service':'main-empty'},{'Service':'main-spare'}]}}");
        using RealClient client = await cluster.ClientAsync(library, await cluster.TokenAsync("main"), cluster.Server);
        await client.UntilAsync("main", "a");
        await cluster.InstanceAsync("main", "a", "critical");
        await client.UntilAsync("main", "b");
        await cluster.InstanceAsync("main", "a");
        await client.UntilAsync("main", "a");
        await CheckSchemaAsync("main");
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_client_obeys_the_weights_of_instances(string library)
    {
        await cluster.InstanceAsync("pool", "a", more: "'Weights':{'Passing':4,'Warning':1},");
        await cluster.InstanceAsync("pool", "b");
        using RealClient client = await cluster.ClientAsync(library, await cluster.TokenAsync("pool"));
        await client.UntilAsync("pool", "a b");
        Assert.InRange((await client.CallAsync("pool", 400))["b"], 30, 135);
        await CheckSchemaAsync("pool");
    }

    [Fact]
    public async Task A_ring_keeps_each_user_at_one_instance()
    {
        using RealClient client = await ClientOfRingAsync(RealClient.Node);
        HashSet<string> chosen = [];
        for (int user = 0; user < 60 && chosen.Count < 2; user++)
            chosen.Add(await client.AnswersAsync("ring", "Who", $"x-user={user}"));
        Assert.Equal(["a", "b"], chosen.Order());
        await CheckSchemaAsync("ring");
    }

    [Fact]
    public async Task A_ring_does_not_crash_the_client_of_Debian()
    {
        using RealClient client = await ClientOfRingAsync(RealClient.Python);
        Assert.Subset(new HashSet<string> { "a", "b" }, (await client.CallAsync("ring", 20, "Who", "x-user=1")).Keys.ToHashSet());
    }

    private async Task<RealClient> ClientOfRingAsync(string library)
    {
        await Task.WhenAll(cluster.InstanceAsync("ring", "a"), cluster.InstanceAsync("ring", "b"));
        await cluster.Server.EntryAsync("service-resolver", "ring",
            "'LoadBalancer':{'Policy':'ring_hash','HashPolicies':[{'Field':'header','FieldValue':'X-User'}]}");
        return await cluster.ClientAsync(library, await cluster.TokenAsync("ring"));
    }

    /// <summary>Also asserts that no client has refused anything.</summary>
    private async Task CheckSchemaAsync(params string[] services)
    {
        Assert.Null(cluster.Log.All.FirstOrDefault(static line => line.Contains("has refused", StringComparison.Ordinal)));
        await using var scripted = new ScriptedClient(cluster.Client, "root");
        await scripted.ResolveAsync(services);
    }
}
