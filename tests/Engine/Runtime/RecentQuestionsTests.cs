using Praetor.Core.Views;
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

    /// <summary>Returns how many were admitted.</summary>
    private int AskEach(string prefix, int count, long nowMs) => Enumerable.Range(0, count).Count(number =>
        _recent.Admits(new ViewKey("", "", ViewTopic.Named(ViewKind.Key, $"{prefix}{number}")), willRepeat: false, waits: false, nowMs));
}
