using Praetor.Api.Http;
using Praetor.Tests.Host;

namespace Praetor.Tests.Fairness;

/// <summary>Limits of the process exist once on a server.</summary>
public sealed class SharedBudgetTests
{
    [Fact]
    public async Task Forwarded_requests_use_the_same_budget_as_the_listeners_of_a_server()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1, """{"limits": {"txn_max_req_len": 2000000}}""");
        string transaction = """[{"KV": {"Verb": "set", "Key": "k", "Value": "dg=="}}""" + new string(' ', 1_000_000) + "]";
        var budget = cluster.Agents[0].Host.Budgets.LongTransactions;

        int taken = budget.Reserve(HttpBudgets.LongTransactionBytes);
        foreach (HostedAgent agent in cluster.Agents)
            Assert.Equal(429, (await agent.SendAsync("PUT", "/v1/txn", transaction)).Status);
        budget.Return(taken);

        Assert.Equal(200, (await cluster.Agents[1].SendAsync("PUT", "/v1/txn", transaction)).Status);
    }
}
