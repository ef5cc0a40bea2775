using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;
using Praetor.Tests.Simulation.Views;

namespace Praetor.Tests.Simulation.Relays;

/// <summary>What a relay costs the other datacenter, and what it does without it. The agents check their views all along.</summary>
public sealed class RelayTests
{
    private const int SettleMs = 20 * RelayingServer.WanMs;

    private readonly RelayWorld _world = new(seed: 1, relays: 1, agents: 50);
    private readonly Question _all;

    public RelayTests()
    {
        string token;
        do
            token = Far.Log.AnySecret();
        while (PublishedStates.RightsIn(() => Far.Log.Root).Of(token)?.Caller.Authorizer.KeyRead("many/1"u8) != true);
        _all = new Question(token, new ViewTopic(ViewKind.Prefix, ""));
    }

    private FarDatacenter Far => _world.Far;

    private RelayingServer Server => _world.Relays[0];

    private RelayedAgent Agent => _world.Agents[0];

    [Fact]
    public void Many_agents_are_one_view_there_and_a_change_crosses_once()
    {
        FollowWithAll();
        int before = Far.SentRows;

        for (int i = 0; i < 100 && Far.SentRows == before; i++)
        {
            Far.Log.Write();
            Far.Advance();
            _world.Pass(SettleMs);
        }

        Assert.Equal((1, 1, 50), (Far.Publisher.Views, Far.SentRows - before, Server.Relay.Views));
        _world.Agents.ForEach(static agent => agent.CheckConvergence());
    }

    [Fact]
    public void Barriers_of_many_agents_share_calls_and_keep_their_kind()
    {
        FollowWithAll();
        Far.Calls.Clear();

        _world.Agents.ForEach(agent => agent.Read(agent == _world.Agents[^1] ? BarrierKind.Consistent : BarrierKind.Default));
        _world.Pass(SettleMs);

        Assert.Equal(50, _world.Counts["confirmed"]);
        Assert.Equal([BarrierKind.Default, BarrierKind.Consistent],
            Far.Calls.Where(static call => !call.Waits).Select(static call => call.Barrier));
    }

    [Fact]
    public void Agents_do_not_notice_that_their_relay_has_resumed_at_another_server()
    {
        FollowWithAll();
        int before = Far.SentRows;

        Far.Restart();
        _world.Pass(SettleMs);

        Assert.Equal((2, before), (Server.Relay.Upstream.Streams, Far.SentRows));
        Assert.All(_world.Agents, static agent => Assert.Equal((1, 0), (agent.Follower.Streams, agent.Follower.Resets)));
    }

    [Fact]
    public void Views_beyond_the_first_call_of_a_resume_are_asked_for_again()
    {
        for (int i = 0; i < ViewCall.MaxFollows + 10; i++)
            Agent.Follow(_all with { Topic = new ViewTopic(ViewKind.Prefix, $"many/{i}") });
        Agent.Follow(_all);
        _world.Pass(SettleMs);

        Far.Restart();
        for (int i = 0; i < 20; i++)
            Far.Log.Write();
        _world.Pass(SettleMs);

        Assert.Equal((ViewCall.MaxFollows + 11, 11), (Agent.Follower.Count, Agent.Follower.Resets));
        Agent.CheckConvergence();
    }

    [Fact]
    public void The_age_of_the_leaders_contact_includes_the_silence_of_the_other_datacenter()
    {
        View view = Agent.Follow(_all);
        _world.Pass(SettleMs);
        long heardMs = Server.Relay.Upstream.Progress.ReceivedMs;

        Server.CutUntilMs = long.MaxValue;
        Agent.Read(BarrierKind.Default);
        _world.Pass(1000);

        Progress progress = Assert.NotNull(Agent.Follower.Read(view)).Progress;
        Assert.False(progress.Leader.IsKnown);
        Assert.InRange(progress.ReceivedMs - progress.Leader.AgeMs, heardMs - 7, heardMs - 5);
        Assert.DoesNotContain("confirmed", _world.Counts);
    }

    [Fact]
    public void Views_end_when_the_other_datacenter_stays_away()
    {
        View view = Agent.Follow(_all);
        _world.Pass(SettleMs);

        Server.CutUntilMs = long.MaxValue;
        _world.Pass(2 * Publisher.PulseMs);

        Assert.Equal((ViewEnd.Unreachable, 0, 0), (view.End, Server.Budget.Views, Server.Budget.Bytes));
    }

    [Fact]
    public void A_local_token_crosses_as_the_anonymous_one_until_it_is_deleted()
    {
        _world.LocalTokens.Add("local");
        View view = Agent.Follow(_all with { Token = "local" });
        _world.Pass(SettleMs);
        Assert.NotNull(Agent.Follower.Read(view));

        _world.LocalTokens.Clear();
        Agent.Read(BarrierKind.Default);
        _world.Pass(SettleMs);

        Assert.Equal(ViewEnd.Rights, view.End);
        Assert.Equal("", Assert.Single(Far.Calls.SelectMany(static call => call.Follows)).Token);
    }

    [Fact]
    public void A_name_that_does_not_exist_is_not_followed_after_its_agent_has_dropped_it()
    {
        Agent.Follow(_all);
        View view = Agent.Follow(_all with { Topic = new ViewTopic(ViewKind.Service, "nothing") }, waits: false);

        _world.Pass(2 * SettleMs);

        Assert.Equal((ViewEnd.Unknown, 1, 1), (view.End, Server.Budget.Views, Far.Publisher.Views));
    }

    [Fact]
    public void Nothing_stays_in_either_datacenter_after_the_agents_have_gone()
    {
        FollowWithAll();

        _world.Agents.ForEach(static agent => agent.Stop());
        _world.Pass(600_000 + (3 * Publisher.SilenceMs));

        Assert.Equal((true, 0, 0), (Server.Relay.IsEmpty, Server.Budget.Bytes, Far.Publisher.Agents));
    }

    [Fact]
    public void Datacenters_share_one_budget_and_the_view_that_was_read_longest_ago_makes_room()
    {
        var budget = new ViewBudget(5000);
        Follower[] followers = [.. Enumerable.Range(1, 3).Select(i => new Follower(budget, TokenRights.Decode, () => (ulong)i))];
        View[] views = [.. followers.Select((follower, i) => follower.Follow(_all.Token, new ViewTopic(ViewKind.Service, "nothing"), i))];

        foreach (View view in views)
        {
            view.AddWaiter();
            ViewCall call = view.Follower.NextCall(0)!;
            Far.Take($"{call.Stream}", call, answer => view.Follower.OnAnswer(call, answer, 0));
            view.RemoveWaiter();
        }

        Assert.Equal([ViewEnd.Evicted, ViewEnd.None, ViewEnd.None], views.Select(static view => view.End));
        Assert.Equal((null, 2), (followers[0].Read(views[0]), budget.Views));
    }

    private void FollowWithAll()
    {
        _world.Agents.ForEach(agent => agent.Follow(_all));
        _world.Pass(SettleMs);
    }
}
