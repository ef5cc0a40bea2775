using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Tests.Simulation.Views;

namespace Praetor.Tests.Simulation.Relays;

/// <summary>Views of another datacenter through cuts on both networks, restarts, restores and changes of rights.</summary>
[Seeded]
public sealed class RelaySimulationTests
{
    [Slow]
    [Fact]
    public void Relayed_views_equal_the_other_datacenter_through_all_faults()
    {
        Dictionary<string, int> counts = [];

        foreach (int seed in Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", 16)))
            Run(seed, RelaySabotage.None, counts);

        string[] cases = ["compared", "with hidden rows", "confirmed", "converged", "Rights", "Replaced", "Evicted", "Unreachable"];
        Assert.Empty(cases.Except(counts.Keys));
    }

    [Theory]
    [InlineData(RelaySabotage.BarrierStaysLocal, "stale read")]
    [InlineData(RelaySabotage.ChangeDropped, "wrong view")]
    [InlineData(RelaySabotage.TokenShared, "wrong view")]
    public void A_planted_bug_is_found(RelaySabotage sabotage, string violation) => Assert.Contains(violation,
        Assert.Throws<SimulationException>(() => Run(seed: 1, sabotage, [])).Message, StringComparison.Ordinal);

    private static void Run(int seed, RelaySabotage sabotage, Dictionary<string, int> counts)
    {
        int? pieceBytes = seed % 3 == 0 ? 200 : null;
        var world = new RelayWorld(seed, relays: 2, agents: 5, relayBytes: seed % 2 == 0 ? 50_000 : 64 << 20, pieceBytes)
        {
            Sabotage = sabotage,
            Counts = counts,
            HasFaults = true,
        };
        RandomLog log = world.Far.Log;
        world.LocalTokens.Add("local");
        Question[] questions = [.. Enumerable.Range(0, 12).Select(i => new Question(i == 0 ? "local" : log.AnySecret(), log.AnyTopic()))];
        world.Far.Questions.UnionWith(questions.Select(static each => each.Token == "local" ? each with { Token = "" } : each));
        try
        {
            for (int step = 0; step < 250; step++)
            {
                Act(world, questions);
                Disturb(world);
                world.Pass(30);
            }

            Converge(world, questions);
        }
        catch (Exception failure)
        {
            throw new SimulationException($"seed {seed} at {world.NowMs} ms: {failure.Message}", failure);
        }
    }

    private static void Act(RelayWorld world, Question[] questions)
    {
        (Random random, RandomLog log) = (world.Random, world.Far.Log);
        for (int writes = random.Next(3); writes > 0; writes--)
            log.Write();
        if (random.Next(30) == 0)
            log.ChangeRights();
        if (random.Next(400) == 0 && world.Sabotage == RelaySabotage.None)
            log.Restore();
        world.After(random.Next(40), world.Far.Advance);
        world.AnyOf(world.Agents).Follow(world.AnyOf(questions), waits: random.Next(3) != 0);
        if (random.Next(2) == 0)
            world.AnyOf(world.Agents).Read(random.Next(2) == 0 ? BarrierKind.Default : BarrierKind.Consistent);
    }

    private static void Disturb(RelayWorld world)
    {
        long untilMs = world.NowMs + world.Random.Next(world.Random.Next(6) == 0 ? 6000 : 600);
        switch (world.Random.Next(120))
        {
            case 0:
                world.Far.Restart();
                break;
            case 1:
                world.AnyOf(world.Relays).Restart();
                break;
            case 2:
                world.Far.LeaderlessUntilMs = untilMs;
                break;
            case 3 or 4:
                world.AnyOf(world.Relays).CutUntilMs = untilMs;
                break;
            case 5 or 6:
                world.AnyOf(world.Agents).CutUntilMs = untilMs;
                break;
            case 7 or 8 or 9:
                world.AnyOf(world.Agents).Move();
                break;
        }
    }

    /// <summary>The last writes must arrive long before a pulse, and no stream may stay at the relays after the agents have gone.</summary>
    private static void Converge(RelayWorld world, Question[] questions)
    {
        world.HasFaults = false;
        world.Pass(4 * Publisher.PulseMs);
        world.Agents.ForEach(agent => agent.Follow(world.AnyOf(questions)));
        world.Pass(1000);
        for (int i = 0; i < 10; i++)
            world.Far.Log.Write();
        world.Far.Advance();
        // Each piece takes a round trip between the datacenters.
        world.Pass(world.PieceBytes is null ? RelayWorld.TickMs : 20 * RelayWorld.TickMs);
        world.Agents.ForEach(static agent => agent.CheckConvergence());
        world.Agents.ForEach(static agent => agent.Stop());
        world.Pass(Publisher.SilenceMs + 1000);
        if (world.Relays.Exists(static server => server.Relay is not { Agents: 0, Views: 0 }))
            throw new InvalidOperationException("a relay keeps views of agents that have gone");
    }
}
