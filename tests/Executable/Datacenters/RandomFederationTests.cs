using System.Globalization;

namespace Praetor.Tests.Executable.Datacenters;

/// <summary>
/// Random writes of what the primary owns, through any agent of random federations, between cuts, restarts and restores (datacenters 4).
/// <c>PRAETOR_FEDERATIONS</c> is their number, and <c>PRAETOR_FEDERATIONS_FROM</c> the first seed. With <c>PRAETOR_PREVIOUS</c>, one
/// datacenter runs the last release.
/// </summary>
public sealed class RandomFederationTests(ITestOutputHelper output)
{
    private const int SideBySide = 6, Faults = 2, WritesBetweenFaults = 3;

    [Fact]
    public async Task Writers_read_their_writes_no_revoked_right_returns_and_all_copies_end_equal()
    {
        List<string> failures = [];
        IEnumerable<int> seeds = Enumerable.Range(Given("PRAETOR_FEDERATIONS_FROM", 1), Given("PRAETOR_FEDERATIONS", 2));
        await Parallel.ForEachAsync(seeds, new ParallelOptions { MaxDegreeOfParallelism = SideBySide }, async (seed, _) =>
        {
            if (await Record.ExceptionAsync(() => LiveAsync(seed)) is not { } failure)
                return;
            lock (failures)
                failures.Add($"seed {seed}: {failure}");
        });

        Assert.True(failures.Count == 0, $"{failures.Count} seeds failed\n{string.Join('\n', failures)}");
    }

    [Fact]
    public async Task A_hundred_policies_are_read_right_after_their_creation_across_a_delay_of_100_ms()
    {
        const int Clients = 10;
        await using var federation = new DrawnFederation([new("dc1"), new("dc2")], TimeSpan.FromMilliseconds(100));
        await federation.UntilWholeAsync();

        await Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
        {
            var writer = new FederationWriter(new Random(client));
            for (int i = 0; i < 100 / Clients; i++)
                await writer.CreatePolicyAsync(federation.Agents[^1], $"p-{client}-{i}");
        }));

        Assert.Equal(100, (await federation.Agents[^1].Process.AskAsync("GET acl/policies")).Split("\"p-").Length - 1);
    }

    private static int Given(string variable, int otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private static SiteShape[] Draw(Random random)
    {
        SiteShape[] sites = [.. Enumerable.Range(1, random.Next(2, 4))
            .Select(number => new SiteShape($"dc{number}", Servers: random.Next(4) == 0 ? 3 : 1, CopiesTokens: random.Next(3) > 0))];
        int old = random.Next(sites.Length);
        if (Environment.GetEnvironmentVariable("PRAETOR_PREVIOUS") is { Length: > 0 } previous)
            sites[old] = sites[old] with { Previous = previous };
        return sites;
    }

    /// <summary>Waits until every agent shows the model, and refuses every revoked token.</summary>
    private static async Task UntilRestAsync(DrawnFederation federation, FederationWriter writer)
    {
        await federation.UntilWholeAsync();
        foreach (AgentProcess agent in federation.Agents.Select(static agent => agent.Process))
        {
            foreach ((string path, string pattern) in writer.Expected)
                await agent.UntilAsync($"GET {path}", pattern);
            foreach (string secret in writer.Revoked)
                await agent.UntilAsync("GET kv/secret", "^403", token: secret);
        }
    }

    private static async Task DemandRefusedAsync(IEnumerable<SiteAgent> agents, IEnumerable<string> secrets)
    {
        foreach ((SiteAgent agent, string secret) in agents.SelectMany(agent => secrets.Select(secret => (agent, secret))))
        {
            string answer = await agent.Process.AskAsync("GET kv/secret", token: secret);
            Assert.False(answer.StartsWith("404", StringComparison.Ordinal), $"a revoked right is back at {agent}");
        }
    }

    private async Task LiveAsync(int seed)
    {
        var random = new Random(seed);
        SiteShape[] sites = Draw(random);
        output.WriteLine($"seed {seed}: {string.Join(", ", sites.AsEnumerable())}");
        await using var federation = new DrawnFederation(sites, TimeSpan.FromMilliseconds(random.Next(10)));
        var writer = new FederationWriter(random);
        await federation.UntilWholeAsync();
        await WriteAsync(federation.Agents);
        for (int i = 0; i < Faults; i++)
        {
            await UntilRestAsync(federation, writer);
            string[] refusedByAll = [.. writer.Revoked];
            SiteAgent victim = federation.Agents[random.Next(federation.Agents.Count)];
            await (random.Next(3) switch
            {
                0 => CutAsync(sites[random.Next(1, sites.Length)]),
                1 => Task.Run(victim.Restart),
                _ => RestoreAsync(victim),
            });
            await federation.UntilWholeAsync();
            await DemandRefusedAsync(federation.Agents, refusedByAll);
            await WriteAsync(federation.Agents);
        }

        await UntilRestAsync(federation, writer);

        async Task WriteAsync(IReadOnlyList<SiteAgent> agents)
        {
            for (int i = 0; i < WritesBetweenFaults; i++)
                await writer.WriteAsync(agents[random.Next(agents.Count)]);
        }

        async Task CutAsync(SiteShape site)
        {
            federation.Relay.CutOff(site.Name);
            await WriteAsync([.. federation.Agents.Where(agent => agent.Site != site)]);
            // Reads need no primary, if the token is copied.
            foreach (SiteAgent agent in federation.Agents.Where(agent => agent.Site == site && site.CopiesTokens))
                Assert.StartsWith("200", await agent.Process.AskAsync("GET acl/policies"), StringComparison.Ordinal);
            if (random.Next(2) == 0)
                federation.Relay.Reset();
            federation.Relay.Heal();
        }

        // The primary takes all copies back with it. A secondary is corrected.
        async Task RestoreAsync(SiteAgent agent)
        {
            string archive = await agent.Process.UntilAsync("GET snapshot", "^200 (.*)");
            Action takeBack = writer.Save();
            await WriteAsync(federation.Agents);
            await agent.Process.UntilAsync("PUT snapshot", "^200", archive);
            if (agent.Site.IsPrimary)
                takeBack();
            await UntilRestAsync(federation, writer);
        }
    }
}
