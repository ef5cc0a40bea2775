namespace Praetor.Core.Memory;

/// <summary>What a server knows of the other voters that it needs for a majority. Immutable.</summary>
/// <param name="CreditBytes">The least credit that one of them has left.</param>
/// <param name="Marks">The marks of the smallest heap among them.</param>
/// <param name="IsFull">True if one of them has last said that it takes no growth.</param>
public sealed record MajorityFigures(long CreditBytes, MemoryMarks Marks, bool IsFull)
{
    /// <summary>For a server that needs no other, or hears from none.</summary>
    public static MajorityFigures Unlimited { get; } = new(RoomReport.UnlimitedBytes, RoomReport.Unlimited.Marks, IsFull: false);
}

/// <summary>A claim that waits for the other voters.</summary>
public sealed class RoomInquiry
{
    internal RoomInquiry()
    {
    }

    /// <summary>The time from which it waits no more.</summary>
    public long EndsAtMs { get; internal init; }

    internal MemoryClaim Claim { get; init; }

    /// <summary>The credit that it takes when it is admitted.</summary>
    internal long CostBytes { get; init; }

    /// <summary>The last question before its arrival. Questions are numbered from 1.</summary>
    internal long Asked { get; init; }

    /// <summary>The last question that may not know of a delete before its arrival.</summary>
    internal long Outdated { get; init; }

    /// <summary>The answers so far, by voter. Each voter's next answer may be for another claim.</summary>
    internal Dictionary<string, bool> Answers { get; } = new(StringComparer.Ordinal);
}

/// <summary>
/// Decides whether enough of the other voters have room for a claim to make a majority with this server. Each gives a credit, which
/// writes use up. A silent voter is no part of a majority, but only a voter's own word refuses a claim. Equal heaps fill unequally, so
/// a voter with as much memory as a majority can refuse alone. Pure, and not thread-safe.
/// </summary>
/// <param name="ownMarks">Returns the marks of this server.</param>
public sealed class MajorityRoom(Func<MemoryMarks> ownMarks)
{
    /// <summary>A claim waits no longer for credit, and a voter that gives no answer in this time is silent.</summary>
    public const int PatienceMs = 5000;

    /// <summary>A report holds so long. A question that takes longer is overdue.</summary>
    private const int ValidMs = 1000;

    /// <summary>After so long without a report, a voter may have restarted smaller, or another leader may have filled it.</summary>
    private const int ForgottenMs = 10_000;

    /// <summary>The credit of such a voter, and of a new one, until it answers.</summary>
    private const int FirstCreditBytes = 4 << 20;

    private List<Voter> _voters = [];
    private int _needed;
    private long _spentBytes;
    private long _questions;
    private long _outdated;

    /// <summary>The voters to ask now, with their claims. The shell takes them out, and calls <see cref="Answer"/> for each.</summary>
    public List<KeyValuePair<string, MemoryClaim>> ToAsk { get; } = [];

    /// <summary>Sets the other voters, and how many of them a majority needs.</summary>
    public void SetVoters(IEnumerable<string> ids, int needed)
    {
        _voters = [.. ids.Select(id => _voters.Find(known => known.Id == id) ?? new Voter(id))];
        _needed = needed;
    }

    /// <summary>What is known of the majority.</summary>
    public MajorityFigures FiguresAt(long nowMs)
    {
        // Overdue voters count only if no other answers.
        List<Voter> heard = _voters.FindAll(static voter => !voter.IsSilent);
        if (heard.Exists(voter => !IsOverdue(voter, nowMs)))
            heard.RemoveAll(voter => IsOverdue(voter, nowMs));
        if (_needed <= 0 || heard.Count == 0)
            return MajorityFigures.Unlimited;
        long creditBytes = CreditOf(Deciding(heard, CreditOf));
        bool isFull = Deciding(heard, static voter => voter.IsFull ? 0 : 1).IsFull;
        foreach (Voter voter in _voters.Where(HasVeto))
        {
            creditBytes = Math.Min(creditBytes, voter.Report.CreditBytes);
            isFull |= voter.IsFull;
        }

        return new MajorityFigures(creditBytes, Deciding(heard, static voter => voter.Report.Marks.FullBytes).Report.Marks, isFull);
    }

    /// <summary>Counts writes that were admitted. Asks before a credit is used up, so that writes need not wait.</summary>
    public void Spend(long bytes, long nowMs)
    {
        _spentBytes += bytes;
        foreach (Voter voter in _voters)
        {
            bool isRunningOut = !voter.IsSilent && !voter.IsFull && CreditOf(voter) < voter.Report.CreditBytes / 2;
            if (isRunningOut || !IsRecent(voter, nowMs))
                Ask(voter, MemoryClaim.Ordinary, nowMs);
        }
    }

    /// <summary>Notes that the state has shrunk, so that no earlier report refuses a later claim.</summary>
    public void Outdate() => _outdated = _questions;

    /// <summary>Takes the outcome of a question.</summary>
    /// <param name="id">The voter.</param>
    /// <param name="report">Its report; null if it gave none.</param>
    /// <param name="askedIndex">The end of the log when it was asked.</param>
    public void Answer(string id, RoomReport? report, long askedIndex)
    {
        if (_voters.Find(known => known.Id == id) is not { Open: { } question } voter)
            return;
        voter.Open = null;
        voter.Last = question;
        voter.IsSilent = report is null;
        if (report is null)
        {
            // What the others take meanwhile must not hold up writes while it catches up.
            voter.Spending = new SpendingTrail();
            return;
        }

        voter.IsBehind = report.Index < askedIndex;
        voter.IsStuck = voter.IsBehind && report.Index == voter.Report.Index;
        voter.Report = report;
        voter.CreditUntilBytes = voter.Spending.AppliedBytes(askedIndex, question.SpentBytes, report.Index) + report.CreditBytes;
        if (question.Claim == MemoryClaim.Ordinary || report.CreditBytes > 0)
            voter.IsFull = !report.Fits && report.CreditBytes == 0;
    }

    /// <summary>Begins to decide a claim that costs so much credit.</summary>
    public RoomInquiry Inquire(MemoryClaim claim, long costBytes, long nowMs) =>
        new() { Claim = claim, CostBytes = costBytes, EndsAtMs = nowMs + PatienceMs, Asked = _questions, Outdated = _outdated };

    /// <summary>Decides a claim. After <see cref="MemoryVerdict.Waits"/> repeat it at each answer, and when the patience ends.</summary>
    public MemoryVerdict Judge(RoomInquiry inquiry, long nowMs)
    {
        int fitting = 0;
        bool lacks = false;
        bool waits = false;
        bool awaitsVeto = false;
        foreach (Voter voter in _voters)
        {
            bool? fits = AnswerOf(voter, inquiry, nowMs);
            if (fits == false && HasVeto(voter))
                return MemoryVerdict.Lacks;
            awaitsVeto |= fits is null && IsLikelyToRefuse(voter, inquiry.Claim, nowMs) && HasVeto(voter);
            fitting += fits == true ? 1 : 0;
            lacks |= fits == false;
            waits |= fits is null && !voter.IsSilent;
            if (fits is null && (!voter.IsSilent || !IsRecent(voter, nowMs)))
                Ask(voter, inquiry.Claim, nowMs);
        }

        if ((awaitsVeto || (fitting < _needed && waits)) && nowMs < inquiry.EndsAtMs)
            return MemoryVerdict.Waits;
        if (fitting < _needed && lacks)
            return MemoryVerdict.Lacks;
        Spend(inquiry.CostBytes, nowMs);
        return MemoryVerdict.Fits;
    }

    private static bool IsRecent(Voter voter, long nowMs) => nowMs - voter.Last?.AtMs < ValidMs;

    private static bool IsOverdue(Voter voter, long nowMs) => nowMs - voter.Open?.AtMs > ValidMs;

    /// <summary>True if a voter is worth a wait although the majority does not need it. A slow one delays only growth.</summary>
    private static bool IsLikelyToRefuse(Voter voter, MemoryClaim claim, long nowMs) => claim == MemoryClaim.Ordinary
        ? voter.IsFull
        : voter.Report.CreditBytes <= claim.WorkBytes && !voter.IsBehind && !IsOverdue(voter, nowMs);

    /// <summary>True if a voter can refuse a claim alone. One that applies nothing does not grow, and a delete cannot help it.</summary>
    private bool HasVeto(Voter voter)
    {
        long fullBytes = voter.Report.Marks.FullBytes;
        int larger = _voters.Count(other => MemoryMarks.IsSmaller(fullBytes, other.Report.Marks.FullBytes))
            + (MemoryMarks.IsSmaller(fullBytes, ownMarks().FullBytes) ? 1 : 0);
        return !voter.IsSilent && !voter.IsStuck && _needed > 0 && larger <= _needed;
    }

    /// <summary>Whether a claim fits into a voter's heap; null if that takes another report.</summary>
    private bool? AnswerOf(Voter voter, RoomInquiry inquiry, long nowMs)
    {
        if (inquiry.Answers.TryGetValue(voter.Id, out bool known))
            return known;
        if (voter.IsSilent || voter.Last is not { } last)
            return null;
        bool isNew = last.Number > inquiry.Asked;
        if (!isNew && (!IsRecent(voter, nowMs) || IsOverdue(voter, nowMs)))
            return null;
        if (CreditOf(voter) > inquiry.Claim.WorkBytes)
            return true;
        if (last.Claim != inquiry.Claim)
            return null;
        // Ordinary growth needs credit, or one answer would admit all that wait.
        bool counts = voter.Report.Fits
            ? isNew && !voter.IsBehind && inquiry.Claim != MemoryClaim.Ordinary
            : last.Number > inquiry.Outdated;
        return counts ? inquiry.Answers[voter.Id] = voter.Report.Fits : null;
    }

    private long CreditOf(Voter voter) => voter.CreditUntilBytes - _spentBytes;

    /// <summary>Sorts voters by a figure, the highest first, and returns the last one that a majority needs.</summary>
    private Voter Deciding(List<Voter> heard, Func<Voter, long> figure)
    {
        heard.Sort((one, other) => figure(other).CompareTo(figure(one)));
        return heard[Math.Min(_needed, heard.Count) - 1];
    }

    private void Ask(Voter voter, MemoryClaim claim, long nowMs)
    {
        // The shell may have lost a question for a lack of memory.
        if (nowMs - voter.Open?.AtMs < 2 * PatienceMs)
            return;
        if (voter.Last is null || nowMs - voter.Last.AtMs > ForgottenMs)
            voter.CreditUntilBytes = Math.Min(voter.CreditUntilBytes, _spentBytes + FirstCreditBytes);
        voter.Open = new Question(++_questions, claim, nowMs, _spentBytes);
        ToAsk.Add(KeyValuePair.Create(voter.Id, claim));
    }

    private sealed record Question(long Number, MemoryClaim Claim, long AtMs, long SpentBytes);

    private sealed class Voter(string id)
    {
        public string Id => id;

        /// <summary>The question that is under way. There is one at a time.</summary>
        public Question? Open { get; set; }

        /// <summary>The last question that has ended.</summary>
        public Question? Last { get; set; }

        public RoomReport Report { get; set; } = RoomReport.Unlimited;

        public SpendingTrail Spending { get; set; } = new();

        /// <summary>True if its report counts only a part of the log that it was asked about.</summary>
        public bool IsBehind { get; set; }

        /// <summary>True if it is behind, and has applied nothing between its last two reports.</summary>
        public bool IsStuck { get; set; }

        /// <summary>The spent bytes at which its credit ends.</summary>
        public long CreditUntilBytes { get; set; } = RoomReport.UnlimitedBytes;

        public bool IsSilent { get; set; }

        public bool IsFull { get; set; }
    }
}
