using Praetor.Core.Memory;

namespace Praetor.Tests.Memory;

/// <summary>A leader with two other voters, of which it needs one.</summary>
public sealed class MajorityRoomTests
{
    private const long MiB = 1 << 20;

    private static readonly MemoryMarks s_marks = new(100 * MiB, Percent: 75);
    private static readonly RoomReport s_ample = new(Fits: true, 40 * MiB, s_marks);
    private static readonly RoomReport s_full = new(Fits: false, 0, s_marks);

    private static readonly Dictionary<string, RoomReport?> s_reports = new()
    {
        ["ample"] = s_ample,
        ["full"] = s_full,
        ["small and full"] = s_full with { Marks = new(80 * MiB, Percent: 75) },
        ["full at a low setting"] = s_full with { Marks = s_marks with { Percent = 40 } },
        ["large"] = s_ample with { Marks = new(400 * MiB, Percent: 75) },
        ["older"] = RoomReport.Unlimited,
        ["silent"] = null,
    };

    private readonly MajorityRoom _room = new(static () => s_marks);

    public MajorityRoomTests() => _room.SetVoters(["a", "b"], needed: 1);

    [Theory]
    [InlineData("ample", "small and full", MemoryVerdict.Fits)]
    [InlineData("older", "small and full", MemoryVerdict.Fits)]
    [InlineData("silent", "small and full", MemoryVerdict.Lacks)]
    [InlineData("ample", "full at a low setting", MemoryVerdict.Fits)]
    [InlineData("ample", "full", MemoryVerdict.Lacks)]
    [InlineData("large", "full", MemoryVerdict.Lacks)]
    [InlineData("silent", "silent", MemoryVerdict.Fits)]
    [InlineData("silent", "full", MemoryVerdict.Lacks)]
    [InlineData("full", "full", MemoryVerdict.Lacks)]
    public void A_voter_refuses_if_the_majority_needs_it_or_has_no_more_memory(string a, string b, MemoryVerdict expected)
    {
        RoomInquiry inquiry = _room.Inquire(MemoryClaim.Ordinary, MiB, nowMs: 0);
        Assert.Equal(MemoryVerdict.Waits, _room.Judge(inquiry, nowMs: 0));

        Answer(s_reports[a], s_reports[b]);

        Assert.Equal(expected, _room.Judge(inquiry, nowMs: 1));
    }

    [Fact]
    public void Growth_waits_for_a_voter_that_was_full_until_it_has_room()
    {
        _room.Spend(0, nowMs: 0);
        Answer(s_ample, s_full);
        Assert.Equal(0, _room.FiguresAt(nowMs: 2000).CreditBytes);
        RoomInquiry inquiry = _room.Inquire(MemoryClaim.Ordinary, MiB, nowMs: 2000);
        _room.Judge(inquiry, nowMs: 2000);

        _room.Answer("a", s_ample, askedIndex: 0);
        Assert.Equal(MemoryVerdict.Waits, _room.Judge(inquiry, nowMs: 2001));

        _room.Answer("b", s_ample, askedIndex: 0);
        Assert.Equal(MemoryVerdict.Fits, _room.Judge(inquiry, nowMs: 2002));
    }

    [Theory]
    [InlineData(30, MemoryVerdict.Fits)]
    [InlineData(10, MemoryVerdict.Waits)]
    public void Work_waits_for_a_slow_voter_only_if_that_had_too_little_room(int creditMiB, MemoryVerdict expected)
    {
        _room.Spend(0, nowMs: 0);
        Answer(s_ample, s_ample with { CreditBytes = creditMiB * MiB });
        RoomInquiry inquiry = _room.Inquire(MemoryClaim.OfWork(20 * MiB), costBytes: 0, nowMs: 2000);
        _room.Judge(inquiry, nowMs: 2000);

        _room.Answer("a", s_ample, askedIndex: 0);

        Assert.Equal(expected, _room.Judge(inquiry, nowMs: 2001));
    }

    [Fact]
    public void Work_does_not_wait_for_a_full_voter_that_lags()
    {
        _room.Spend(0, nowMs: 0);
        _room.Answer("a", s_ample, askedIndex: 9);
        _room.Answer("b", s_full with { Index = 1 }, askedIndex: 9);

        Assert.Equal(MemoryVerdict.Fits, _room.Judge(_room.Inquire(MemoryClaim.OfWork(MiB), costBytes: 0, nowMs: 1), nowMs: 1));
    }

    [Theory]
    [InlineData(1, MemoryVerdict.Fits)]
    [InlineData(2, MemoryVerdict.Lacks)]
    public void A_full_voter_that_lags_refuses_only_while_it_applies(long laterIndex, MemoryVerdict expected)
    {
        _room.Spend(0, nowMs: 0);
        Answer(s_ample, s_full with { Index = 1 });
        RoomInquiry inquiry = _room.Inquire(MemoryClaim.Ordinary, MiB, nowMs: 2000);
        _room.Judge(inquiry, nowMs: 2000);

        _room.Answer("a", s_ample, askedIndex: 9);
        _room.Answer("b", s_full with { Index = laterIndex }, askedIndex: 9);

        Assert.Equal(expected, _room.Judge(inquiry, nowMs: 2001));
    }

    [Fact]
    public void Voters_are_asked_again_when_half_of_their_credit_is_used()
    {
        _room.Spend(0, nowMs: 0);
        Answer(s_ample, s_ample);

        _room.Spend(19 * MiB, nowMs: 1);
        Assert.Empty(_room.ToAsk);

        _room.Spend(2 * MiB, nowMs: 2);
        Assert.Equal(2, _room.ToAsk.Count);
    }

    [Fact]
    public void A_voter_that_always_lags_gives_credit_for_what_it_has_applied()
    {
        _room.Spend(0, nowMs: 0);
        Answer(s_ample, s_reports["small and full"]);

        for (int index = 1; index < 10; index++)
        {
            _room.Spend(30 * MiB, nowMs: index);
            _room.Answer("a", s_ample with { Index = index - 1 }, askedIndex: index);
        }

        Assert.Equal(10 * MiB, _room.FiguresAt(nowMs: 10).CreditBytes);
    }

    [Fact]
    public void A_voter_that_is_back_gives_credit_while_it_catches_up()
    {
        _room.Spend(0, nowMs: 0);
        Answer(s_ample, s_ample);
        _room.Spend(1000 * MiB, nowMs: 1);
        Answer(null, null);
        _room.Spend(0, nowMs: 2000);

        _room.Answer("a", s_ample with { Index = 1 }, askedIndex: 9);

        Assert.Equal(40 * MiB, _room.FiguresAt(nowMs: 2001).CreditBytes);
    }

    [Fact]
    public void A_write_waits_for_credit_only_so_long()
    {
        RoomInquiry inquiry = _room.Inquire(MemoryClaim.Ordinary, MiB, nowMs: 0);

        Assert.Equal(MemoryVerdict.Waits, _room.Judge(inquiry, MajorityRoom.PatienceMs - 1));
        Assert.Equal(MemoryVerdict.Fits, _room.Judge(inquiry, MajorityRoom.PatienceMs));
    }

    [Fact]
    public void Question_and_report_survive_the_wire_and_fields_of_later_releases()
    {
        var question = new RoomQuestion(MemoryClaim.OfWork(7), Index: 9);
        var report = new RoomReport(Fits: true, 5, s_marks with { LockBytes = 3 }) { Index = 8 };

        Assert.Equal(question, RoomQuestion.Decode([.. question.Encode(), 1]));
        Assert.Equal(report, RoomReport.Decode([.. report.Encode(), 1]));
    }

    private void Answer(RoomReport? a, RoomReport? b)
    {
        _room.ToAsk.Clear();
        _room.Answer("a", a, askedIndex: 0);
        _room.Answer("b", b, askedIndex: 0);
    }
}
