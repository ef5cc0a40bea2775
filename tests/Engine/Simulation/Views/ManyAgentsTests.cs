using Praetor.Core.Codec;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What a publisher does when it has more agents than it answers at once.</summary>
public sealed class ManyAgentsTests
{
    private readonly StateHarness _state = new();
    private readonly Publisher _publisher;
    private readonly List<(string Agent, long Index)> _answered = [];

    public ManyAgentsTests() =>
        _publisher = new Publisher(_state.Heap, new TokenRights(null, allowsByDefault: true, needsListRight: false).Of, RandomLog.Planning);

    [Fact]
    public void An_agent_that_waited_for_its_turn_gets_all_changes_at_once()
    {
        Connect("a", "b");
        _state.Put("p/1", "first");
        Advance(maxAgents: 1);
        _state.Put("p/2", "second");

        Advance(maxAgents: 1);

        Assert.Equal([("a", _state.Index - 1), ("b", _state.Index)], _answered);
    }

    [Fact]
    public void An_agent_that_asks_again_does_not_overtake_the_others()
    {
        Connect("a", "b", "c");
        _state.Put("p/1", "first");
        Advance(maxAgents: 1);
        _state.Put("p/2", "second");
        Advance(maxAgents: 0);
        Wait("a");

        Advance();

        Assert.Equal(["a", "b", "c", "a"], _answered.Select(static each => each.Agent));
        Assert.False(_publisher.HasBacklog);
    }

    [Fact]
    public void A_kept_snapshot_is_not_sent_after_a_change()
    {
        _state.Put("p/1", "first");
        Connect("a");
        _state.Put("p/1", "second");
        Advance();

        Assert.True(Follow("b").AsSpan().IndexOf("second"u8) > 0);
    }

    private void Advance(int maxAgents = int.MaxValue) =>
        _publisher.Advance(new ServerNow(_state.Root, "cluster", new LeaderContact(true, 0), 0, default), maxAgents);

    private void Connect(params string[] agents)
    {
        Advance();
        foreach (string agent in agents)
        {
            Follow(agent);
            Wait(agent);
        }
    }

    private byte[] Follow(string agent)
    {
        byte[] delivery = [];
        var follow = new FollowRequest(1, new ViewTopic(ViewKind.Prefix, "p/"), "", 0, []);
        var call = new ViewCall(1) { ResumeIndex = 0, MaxViewBytes = 1 << 20, Follows = [follow] };
        _publisher.Take(agent, call, isConfirmed: true, answer => delivery = answer);
        return delivery;
    }

    private void Wait(string agent) => _publisher.Take(agent, new ViewCall(1) { Waits = true }, isConfirmed: false, answer =>
    {
        var reader = new FieldReader(answer);
        _answered.Add((agent, Delivery.Read(ref reader).Index));
    });
}
