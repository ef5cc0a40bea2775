using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Autopilot;
using Praetor.Runtime;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Consensus;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>What the autopilot thinks of servers, whom it lets vote and whom it removes (gossip-raft 6.1).</summary>
public sealed class ServerHealthEvaluatorTests
{
    private static readonly DateTimeOffset s_now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly AutopilotConfig s_rules = new();

    [Fact]
    public void The_failure_tolerance_counts_healthy_servers_beyond_the_majority()
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b"), Server("c"), Server("d"), Server("e"));

        Assert.True(state.IsHealthy);
        Assert.Equal(2, state.FailureTolerance);
    }

    [Theory]
    [InlineData(MemberStatus.Alive, 200, 850, true)]
    [InlineData(MemberStatus.Leaving, 0, 1000, true)]
    [InlineData(MemberStatus.Alive, 201, 1000, false)]
    [InlineData(MemberStatus.Alive, 0, 749, false)]
    [InlineData(MemberStatus.Failed, 0, 1000, false)]
    [InlineData(MemberStatus.Left, 0, 1000, false)]
    [InlineData(MemberStatus.None, 0, 1000, false)]
    public void A_server_is_healthy_if_it_is_alive_in_contact_and_up_to_date(MemberStatus status, int contactMs, long lastIndex, bool isHealthy)
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b", status: status, contactMs: contactMs, lastIndex: lastIndex));

        Assert.Equal(isHealthy, state.Servers[1].IsHealthy);
        Assert.Equal(isHealthy, state.IsHealthy);
    }

    [Fact]
    public void An_unchanged_health_keeps_its_timestamp()
    {
        AutopilotState before = Judge(Server("a", isLeader: true), Server("b"), Server("c"));
        AutopilotState after = Judge(before, s_now.AddSeconds(30), Server("a", isLeader: true), Server("b"), Server("c", contactMs: 5000));

        Assert.Equal([s_now, s_now, s_now.AddSeconds(30)], after.Servers.Select(static server => server.StableSince));
    }

    [Theory]
    [InlineData(9, null)]
    [InlineData(10, "b")]
    public void A_new_server_becomes_a_voter_after_being_healthy_long_enough(int seconds, string? promoted)
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b", isVoter: false));
        state = Judge(state, s_now.AddSeconds(seconds), Server("a", isLeader: true), Server("b", isVoter: false));

        Assert.Equal(promoted, ServerHealthEvaluator.ToPromote(state, TimeSpan.FromSeconds(10))?.Id);
    }

    [Fact]
    public void A_step_of_the_wall_clock_makes_no_server_stable()
    {
        RaftServerSight[] servers = [Server("a", isLeader: true), Server("b", isVoter: false)];

        AutopilotState state = Judge(Judge(servers), s_now.AddHours(1), TimeSpan.FromSeconds(1), servers);

        Assert.Null(ServerHealthEvaluator.ToPromote(state, TimeSpan.FromSeconds(10)));
    }

    /// <summary>After the leader: a voter that stays (+), is dead (x), has been leaving for long (L) or only just (l).</summary>
    [Theory]
    [InlineData("+L", 0, "c")]
    [InlineData("+L", 2, "c")]
    [InlineData("+L", 3, null)]
    [InlineData("+l", 0, null)]
    [InlineData("LL", 0, "b")]
    [InlineData("Ll", 0, null)]
    [InlineData("LL", 2, null)]
    [InlineData("xL", 0, null)]
    [InlineData("+LLL", 3, "c")]
    [InlineData("+LLL", 4, null)]
    public void A_leaving_voter_is_demoted_only_if_enough_others_stay(string others, uint minQuorum, string? demoted)
    {
        RaftServerSight[] servers = [Server("a", isLeader: true), .. others.Select(static (kind, i) => kind switch
        {
            '+' or 'x' => Server($"{(char)('b' + i)}", status: kind == 'x' ? MemberStatus.Failed : MemberStatus.Alive),
            _ => Leaving(Server($"{(char)('b' + i)}"), kind == 'L' ? 2000 : 1999),
        })];

        Assert.Equal(demoted, ServerHealthEvaluator.ToDemote(Judge(servers), s_rules with { MinQuorum = minQuorum })?.Id);
    }

    [Theory]
    [InlineData("disk", MemberStatus.Alive, "dev-dead")]
    [InlineData("disk", MemberStatus.Failed, null)]
    [InlineData("dev-other", MemberStatus.Alive, null)]
    public void Dev_agents_lose_their_votes_only_beside_a_healthy_disk_and_dead_ones_first(string last, MemberStatus status, string? id)
    {
        AutopilotState state = Judge(
            Server("dev-leader", isLeader: true), Server("dev-alive"), Server("dev-dead", status: MemberStatus.Failed),
            Server(last, status: status));

        Assert.Equal(id, ServerHealthEvaluator.DevToDemote(state)?.Id);
    }

    [Theory]
    [InlineData("dev-leader", true, MemberStatus.Alive, "disk")]
    [InlineData("dev-leader", false, MemberStatus.Alive, null)]
    [InlineData("dev-leader", true, MemberStatus.Failed, null)]
    [InlineData("leader", true, MemberStatus.Alive, null)]
    public void Only_a_dev_leader_hands_over_to_a_healthy_voter_with_a_disk(string leader, bool isVoter, MemberStatus status, string? id)
    {
        AutopilotState state = Judge(Server(leader, isLeader: true), Server("dev-other"), Server("disk", isVoter: isVoter, status: status));

        Assert.Equal(id, ServerHealthEvaluator.SuccessorOfDev(state)?.Id);
    }

    [Fact]
    public void No_dead_voter_is_removed_while_another_is_leaving() => Assert.Empty(ServerHealthEvaluator.ToRemove(
        Judge(Server("a", isLeader: true), Server("b", status: MemberStatus.Failed), Leaving(Server("c"), 1)), s_rules));

    [Fact]
    public void A_leaving_server_does_not_get_its_vote_back() => Assert.Null(
        ServerHealthEvaluator.ToPromote(Judge(Server("a", isLeader: true), Leaving(Server("b", isVoter: false), 1)), TimeSpan.Zero));

    [Fact]
    public void An_unhealthy_new_server_never_becomes_a_voter()
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b", isVoter: false, contactMs: 1000));

        Assert.Null(ServerHealthEvaluator.ToPromote(state, TimeSpan.Zero));
    }

    [Theory]
    [InlineData(50, "b")]
    [InlineData(1000, null)]
    public void A_former_voter_votes_again_as_soon_as_it_is_healthy(int contactMs, string? promoted)
    {
        RaftServerSight former = Server("b", isVoter: false, contactMs: contactMs);
        former = former with { Server = former.Server with { WasVoter = true } };
        AutopilotState state = Judge(Server("a", isLeader: true), former, Server("c", isVoter: false));

        Assert.Equal(promoted, ServerHealthEvaluator.ToPromote(state, TimeSpan.FromSeconds(10))?.Id);
    }

    [Theory]
    [InlineData(3, 1, 0, "b")]
    [InlineData(3, 2, 0, "b")]
    [InlineData(5, 2, 0, "b c")]
    [InlineData(5, 3, 0, "b c")]
    [InlineData(2, 1, 0, "")]
    [InlineData(3, 1, 3, "")]
    [InlineData(5, 2, 4, "b")]
    public void Fewer_than_half_of_the_voters_are_removed_and_never_below_the_minimum_quorum(int voters, int failed, uint minQuorum, string removed)
    {
        RaftServerSight[] servers = [.. Enumerable.Range(0, voters).Select(i => Server(((char)('a' + i)).ToString(), isLeader: i == 0, status: i > 0 && i <= failed ? MemberStatus.Failed : MemberStatus.Alive))];

        Assert.Equal(removed, string.Join(' ', ServerHealthEvaluator.ToRemove(Judge(servers), s_rules with { MinQuorum = minQuorum }).Select(static server => server.Id)));
    }

    [Fact]
    public void A_new_server_that_has_stored_nothing_yet_does_not_become_a_voter()
    {
        AutopilotState state = Judge(Server("a", isLeader: true, lastIndex: 5), Server("b", isVoter: false, lastIndex: 0));

        Assert.Null(ServerHealthEvaluator.ToPromote(state, TimeSpan.Zero));
    }

    [Theory]
    [InlineData("c:8300", MemberStatus.None, 5000, 1000, false, 5, "c")]
    [InlineData("c:8300", MemberStatus.None, 50, 0, true, 3, "c")]
    [InlineData("c:8300", MemberStatus.None, 50, 1000, true, 3, "c")]
    [InlineData("c:8300", MemberStatus.Alive, 5000, 0, true, 3, null)]
    [InlineData("n:8300", MemberStatus.Failed, 5000, 1000, true, 3, "c")]
    [InlineData("n:8300", MemberStatus.Failed, 5000, 1000, true, 4, null)]
    [InlineData("n:8300", MemberStatus.Failed, 5000, 1000, false, 0, null)]
    public void A_newcomer_takes_the_place_of_a_dead_voter_that_had_its_address_or_that_the_cleanup_would_remove(
        string address, MemberStatus status, int contactMs, long lastIndex, bool cleansUp, uint minQuorum, string? replaced)
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b"),
            Server("c", status: status, contactMs: contactMs, lastIndex: lastIndex), Server("n", isVoter: false));
        AutopilotConfig rules = s_rules with { CleanupDeadServers = cleansUp, MinQuorum = minQuorum };

        Assert.Equal(replaced, ServerHealthEvaluator.ToReplace(state, rules, state.Servers[3] with { Address = address })?.Id);
    }

    [Fact]
    public void Failed_voters_unknown_to_gossip_are_removed_first()
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b", status: MemberStatus.Failed), Server("c", status: MemberStatus.None));

        Assert.Equal(["c"], ServerHealthEvaluator.ToRemove(state, s_rules).Select(static server => server.Id));
    }

    [Fact]
    public void All_failed_non_voters_are_removed()
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("x", isVoter: false, status: MemberStatus.Left), Server("y", isVoter: false, status: MemberStatus.Failed));

        Assert.Equal(["x", "y"], ServerHealthEvaluator.ToRemove(state, s_rules).Select(static server => server.Id));
    }

    [Theory]
    [InlineData(MemberStatus.Left)]
    [InlineData(MemberStatus.Failed)]
    [InlineData(MemberStatus.None)]
    public void A_server_that_answers_heartbeats_is_never_removed(MemberStatus status)
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b", status: status, contactMs: 50), Server("c"));

        Assert.Empty(ServerHealthEvaluator.ToRemove(state, s_rules));
    }

    [Theory]
    [InlineData(ServerFaults.Recovering, 1)]
    [InlineData(ServerFaults.NotAdvancing, 1)]
    [InlineData(ServerFaults.SnapshotsFail, 0)]
    public void A_server_with_a_fault_is_unhealthy_and_lowers_the_tolerance(ServerFaults fault, int faulty)
    {
        RaftServerSight[] servers = [Server("a", isLeader: true), Server("b"), Server("c")];
        servers[faulty] = servers[faulty] with { Server = servers[faulty].Server with { Faults = fault } };

        AutopilotState state = Judge(servers);

        Assert.Equal((false, false, 0), (state.Servers[faulty].IsHealthy, state.IsHealthy, state.FailureTolerance));
    }

    [Fact]
    public void No_server_is_removed_if_dead_server_cleanup_is_off()
    {
        AutopilotState state = Judge(Server("a", isLeader: true), Server("b", status: MemberStatus.Failed), Server("c"));

        Assert.Empty(ServerHealthEvaluator.ToRemove(state, s_rules with { CleanupDeadServers = false }));
    }

    private static RaftServerSight Server(string id, bool isLeader = false, bool isVoter = true, MemberStatus status = MemberStatus.Alive, int? contactMs = null, long lastIndex = 1000) =>
        new(new RaftServer(new ServerMember(id, $"{id}:8300", isVoter), isLeader, lastIndex, TimeSpan.FromMilliseconds(isLeader ? 0 : contactMs ?? (status == MemberStatus.Alive ? 50 : 5000))), status);

    private static AutopilotState Judge(params RaftServerSight[] servers) => Judge(null, s_now, servers);

    private static AutopilotState Judge(AutopilotState? before, DateTimeOffset now, params RaftServerSight[] servers) =>
        Judge(before, now, now - s_now, servers);

    private static AutopilotState Judge(AutopilotState? before, DateTimeOffset now, TimeSpan monotonicNow, RaftServerSight[] servers) =>
        ServerHealthEvaluator.Judge(new RaftConfiguration([.. servers.Select(static sight => sight.Server)], 1), 2,
            [.. servers.Where(static sight => sight.Status != MemberStatus.None)
                .Select(static sight => MemberOf(sight.Server.Server.Id, sight.Status))], s_rules, before, now, monotonicNow);

    private static RaftServerSight Leaving(RaftServerSight sight, int ms) =>
        sight with { Server = sight.Server with { LeavingFor = TimeSpan.FromMilliseconds(ms) } };

    /// <summary>The first word of the id is a tag, so that <c>dev-a</c> is a -dev agent.</summary>
    private static Member MemberOf(string id, MemberStatus status) => new()
    {
        Name = $"node-{id}",
        Addr = "10.0.0.1",
        Port = 8301,
        Tags = new SortedList<string, string> { ["id"] = id, ["build"] = "1.21.4:", [id.Split('-')[0]] = "1" },
        Status = status,
    };

    private sealed record RaftServerSight(RaftServer Server, MemberStatus Status);
}
