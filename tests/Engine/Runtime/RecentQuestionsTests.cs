using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Views;

namespace Praetor.Tests.Runtime;

public sealed class RecentQuestionsTests
{
    private readonly RecentQuestions _recent = new();

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public void Questions_that_take_turns_all_get_views_in_their_second_round(int expired)
    {
        AskEach("old", expired, nowMs: 0);
        AskEach("polled", 500, nowMs: 200_000);

        Assert.Equal(500, AskEach("polled", 500, nowMs: 201_000));
    }

    [Fact]
    public void A_full_table_still_notices_a_repeated_question()
    {
        AskEach("other", 100_000, nowMs: 0);
        AskEach("polled", 1, nowMs: 0);

        Assert.Equal(1, AskEach("polled", 1, nowMs: 0));
    }

    [Fact]
    public void A_silent_server_makes_a_view_late_and_not_too_large() => Assert.Equal(ViewEnd.Late, AskSilentServer().End);

    [Fact]
    public void A_late_view_is_tried_again_after_five_seconds_and_then_after_a_minute()
    {
        View view = AskSilentServer();
        bool IsAdmitted(long nowMs) => _recent.Admits(ViewKey.Of(view), willRepeat: true, waits: true, nowMs);

        _recent.Ended(view, nowMs: 10_000);
        Assert.False(IsAdmitted(14_999));
        Assert.True(IsAdmitted(15_000));

        _recent.Ended(view, nowMs: 20_000);
        Assert.False(IsAdmitted(79_999));
        Assert.True(IsAdmitted(80_000));
    }

    private static View AskSilentServer()
    {
        var follower = new Follower(new ViewBudget(1 << 20), TokenRights.Decode, static () => 1);
        View view = follower.Follow("", ViewTopic.Named(ViewKind.Key, "k"), nowMs: 0);
        follower.OnFailure(follower.NextCall(nowMs: 0)!, nowMs: 8_000);
        return view;
    }

    /// <summary>Returns how many were admitted.</summary>
    private int AskEach(string prefix, int count, long nowMs) => Enumerable.Range(0, count).Count(number =>
        _recent.Admits(new ViewKey("", "", ViewTopic.Named(ViewKind.Key, $"{prefix}{number}")), willRepeat: false, waits: false, nowMs));
}
