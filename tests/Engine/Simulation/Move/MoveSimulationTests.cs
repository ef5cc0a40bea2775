namespace Praetor.Tests.Simulation.Move;

/// <summary>The switch from Consul. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds: odd ones have several datacenters.</summary>
[Seeded]
public sealed class MoveSimulationTests
{
    private const int UsualSeeds = 1_000;
    private const string Unsafe = "^(lost write|two clusters|two holders)";

    [Fact]
    public void A_switch_loses_no_write_has_one_outcome_and_ends_its_hold()
    {
        int seeds = TestRun.Setting("PRAETOR_SIM_SEEDS", UsualSeeds);
        string[] steps = ["Copying", "Saving", "Holding", "Fencing", "Confirm", "Copy", "Ready", "Switched"];
        HashSet<string> missing = [.. Enum.GetNames<MoveFault>().SelectMany(fault => steps.Select(step => $"{fault} at {step}"))];
        missing.UnionWith(["Consul elects", "Consul removes a voter", "Consul changes a non-voter"]);
        missing.UnionWith(["the survivor renews", "the survivor confirms a session", "a holder gives up"]);

        foreach (int seed in Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), seeds))
            missing.ExceptWith(new MoveScenario(seed).Run().Events);

        Assert.True(seeds < UsualSeeds || missing.Count == 0, $"never happened: {string.Join(", ", missing)}");
    }

    [Fact]
    public void A_seed_determines_the_run() => Assert.Equal(new MoveScenario(3).Run().NowMs, new MoveScenario(3).Run().NowMs);

    [Theory]
    [InlineData(MoveSabotage.SnapshotBeforeFence, Unsafe, 1)]
    [InlineData(MoveSabotage.NoConfirmingRead, Unsafe, 130)]
    [InlineData(MoveSabotage.NoCheckOfTermOrVoters, Unsafe, 402)]
    [InlineData(MoveSabotage.SnapshotBehindCommit, Unsafe, 634)]
    [InlineData(MoveSabotage.QuorumShrinksAfterSnapshot, Unsafe, 249)]
    [InlineData(MoveSabotage.FenceNotStored, Unsafe, 127)]
    [InlineData(MoveSabotage.FenceTimesOut, Unsafe, 37)]
    [InlineData(MoveSabotage.ReadyAbortsByItself, "^two outcomes", 83)]
    [InlineData(MoveSabotage.AttemptOrphaned, "^endless hold", 3)]
    [InlineData(MoveSabotage.ReadsBeforeFreeze, "^two holders", 2)]
    [InlineData(MoveSabotage.DeposedLeaderReads, "^two holders", 5302)]
    [InlineData(MoveSabotage.RenewsWithoutTimer, "^two holders", 4)]
    [InlineData(MoveSabotage.WatchOutlastsContact, "^two holders", 391)]
    public void Every_sabotage_is_found(MoveSabotage sabotage, string violation, int knownSeed)
    {
        // That one needs an even number of voters, a long lease and a quick snapshot, which few seeds choose.
        MoveLayout? layout = sabotage == MoveSabotage.QuorumShrinksAfterSnapshot ? new(4, 0, 1, LeaseMs: 10_000, CopyMs: 0) : null;
        // What is found must be the sabotage, and no fault of the protocol.
        new MoveScenario(knownSeed, layout: layout).Run();
        // Some sabotages also keep switches from succeeding, which is not what is looked for.
        Exception? found = Enumerable.Range(1, 20_000).Prepend(knownSeed)
            .Select(seed => Record.Exception(() => new MoveScenario(seed, sabotage, layout).Run()))
            .FirstOrDefault(static each => each is not (null or { InnerException.Message: "no switch without faults" }));

        Exception cause = Assert.IsType<SimulationException>(found).InnerException!;
        TestContext.Current.TestOutputHelper?.WriteLine($"{sabotage}: {found.Message.Split('\n')[0]}");
        Assert.Matches(violation, cause.Message);
    }

    [Fact]
    public void A_holder_in_contact_keeps_its_lock_through_a_long_hold()
    {
        var world = new MoveScenario(1, layout: new MoveLayout(3, 0, 1, LeaseMs: 2_500, CopyMs: 20_000));
        world.Settle();

        world.Switch();

        Assert.DoesNotContain("a holder gives up", world.Events);
    }

    [Fact]
    public void A_holder_that_is_cut_off_through_an_abort_gives_up_before_its_lock_is_free()
    {
        var world = new MoveScenario(1, layout: new MoveLayout(3, 0, 1, LeaseMs: 2_500, CopyMs: 20_000));
        ModelDatacenter datacenter = world.Datacenters[0];
        world.Settle();
        datacenter.Ask(new SwitchRequest());
        world.RunUntil(() => world.Events.Contains("the survivor confirms a session"), "no renewal");

        datacenter.Hosts[^1].CutUntilMs = world.NowMs + 60_000;
        datacenter.Elect(datacenter.Servers[0]);
        world.Settle();

        Assert.Equal((true, true), (datacenter.Move.IsCopy, world.Events.Contains("a holder gives up")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_slow_objection_of_any_host_ends_the_attempt_before_its_hold(int host)
    {
        var world = new MoveScenario(1, layout: new MoveLayout(3, 0, 1, LeaseMs: 2_500, CopyMs: 0));
        ModelDatacenter datacenter = world.Datacenters[0];
        world.Settle();
        datacenter.Hosts[host].Objects = true;

        datacenter.Ask(new SwitchRequest());
        world.Settle();

        Assert.Equal(($"dc0-{host}", false), (datacenter.Move.Abort, world.Events.Contains("Holding")));
    }

    [Fact]
    public void Voters_that_are_not_committed_abort_the_attempt() =>
        Assert.Equal("Consul does not commit its log", LetFormerVotersElect(MoveSabotage.None));

    [Fact]
    public void A_fence_for_voters_that_are_not_committed_is_unsafe() =>
        Assert.Matches(Unsafe, Assert.Throws<InvalidOperationException>(
            static () => LetFormerVotersElect(MoveSabotage.VotersNotCommitted)).Message);

    /// <summary>
    /// Assumed: five servers; a message, a sync or a kill takes 5 ms, and a quarter of the reports wait for another turn; the leader
    /// takes 10,000 reports or answers a second, those of servers first; the last snapshot takes 1 s to take and stage.
    /// </summary>
    [Slow]
    [Fact]
    public void The_hold_of_5000_agents_is_short_although_one_is_silent()
    {
        var world = new MoveScenario(1, layout: new MoveLayout(5, 0, 5_000, LeaseMs: 2_500, CopyMs: 1_000)) { TickMs = 5 };
        ModelHost[] hosts = world.Datacenters[0].Hosts;
        world.Settle();
        hosts[^1].CutUntilMs = world.NowMs + 9_000;

        world.Switch();

        long holdMs = hosts.Max(static host => host.LongestHoldMs);
        TestContext.Current.TestOutputHelper?.WriteLine($"longest hold: {holdMs} ms");
        Assert.InRange(holdMs, 2_000, 2_500);
    }

    /// <summary>
    /// Too rare for seeds: only the survivor knows that a voter was removed. After the consistent read, that one and the third elect a
    /// leader. Returns why the attempt was aborted.
    /// </summary>
    private static string LetFormerVotersElect(MoveSabotage sabotage)
    {
        var world = new MoveScenario(1, sabotage, new MoveLayout(3, 0, 1, LeaseMs: 10_000, CopyMs: 0));
        ModelDatacenter datacenter = world.Datacenters[0];
        world.Settle();
        ModelHost[] servers = [.. datacenter.Servers.OrderBy(static server => !server.Consul!.IsLeader)];
        (ModelHost survivor, ModelHost slow, ModelHost removed) = (servers[0], servers[1], servers[2]);
        slow.Consul!.StalledUntilMs = removed.ConsulCutUntilMs = long.MaxValue;
        world.RunUntil(() => survivor.Consul!.Last.Voters.Length == 2, "no removal");
        datacenter.Ask(new SwitchRequest());
        world.RunUntil(() => world.Events.Contains("Confirm"), "no consistent read");

        (slow.Consul.StalledUntilMs, slow.ConsulCutUntilMs, slow.CutUntilMs) = (0, long.MaxValue, world.NowMs + 2_500);
        world.RunUntil(() => !datacenter.Move.IsSwitching, "no outcome");
        return datacenter.Move.Abort;
    }
}
