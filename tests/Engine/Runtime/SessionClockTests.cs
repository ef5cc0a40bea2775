using Praetor.Core.State;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Sessions;
using Praetor.Tests.State;

namespace Praetor.Tests.Runtime;

/// <summary>What the leader counts of sessions and lock-delays, told the time (http-core 7.2, 7.3).</summary>
public sealed class SessionClockTests
{
    private const string Id = "00000000-0000-0000-0000-000000000001";

    private readonly StateHarness _state = new();
    private readonly SessionClock _clock = new();

    public SessionClockTests()
    {
        _state.Register(StateHarness.Node("n"));
        _clock.Lead(1, _state.Root, Seconds(0));
    }

    [Fact]
    public void A_session_expires_after_twice_its_TTL()
    {
        Create();

        Assert.Empty(Due(Seconds(19.9)));
        Assert.Equal([Id], Due(Seconds(20)));
    }

    [Fact]
    public void A_renewed_session_gets_its_full_time_again()
    {
        SessionRecord session = Create();

        Assert.True(_clock.Renew(session, 1, Seconds(15)));
        Assert.Empty(Due(Seconds(34.9)));
        Assert.Equal([Id], Due(Seconds(35)));
    }

    [Fact]
    public void A_session_that_is_being_ended_cannot_be_renewed()
    {
        SessionRecord session = Create();
        Due(Seconds(20));

        Assert.False(_clock.Renew(session, 1, Seconds(20)));
    }

    [Fact]
    public void A_failed_session_end_is_retried()
    {
        Create();
        Due(Seconds(20));

        Assert.Empty(Due(Seconds(29)));
        Assert.Equal([Id], Due(Seconds(30)));
    }

    [Fact]
    public void A_leader_that_returns_restarts_all_timers()
    {
        Create();

        _clock.Lead(3, _state.Root, Seconds(19));
        Assert.Empty(Due(Seconds(38.9)));
        Assert.Equal([Id], Due(Seconds(39)));
    }

    [Fact]
    public void A_renewal_in_a_new_term_succeeds_before_the_timers_have_restarted()
    {
        SessionRecord session = Create();
        Due(Seconds(20));

        Assert.True(_clock.Renew(session, 2, Seconds(20)));
    }

    [Fact]
    public void A_server_that_does_not_lead_runs_no_timers()
    {
        Create();

        _clock.Lead(null, _state.Root, Seconds(1));
        Assert.Empty(Due(Seconds(100)));
    }

    private SessionRecord Create()
    {
        var session = new SessionRecord { Id = Id, Node = "n", TtlNs = 10_000_000_000 };
        Assert.True(_state.Apply(new CreateSession(session).Encode()).IsApplied);
        _clock.Applied(_state.Changes, _state.Root, Seconds(0));
        return session;
    }

    private List<string> Due(TimeSpan now)
    {
        var ended = new List<string>();
        _clock.TakeDue(now, ended, []);
        return ended;
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);
}
