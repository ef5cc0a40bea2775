using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Runtime.Views;

/// <summary>What tells the views of an agent apart.</summary>
internal readonly record struct ViewKey(string Datacenter, string Token, ViewTopic Topic)
{
    public static ViewKey Of(View view) => new(view.Follower.Datacenter, view.Token, view.Topic);

    /// <summary>Without the token.</summary>
    public override string ToString() => $"{Topic} {Datacenter}";
}

/// <summary>
/// Remembers which topics were asked for lately, and which have been refused, in a table of a fixed size. A question that another has
/// replaced only counts as new. Not thread-safe.
/// </summary>
internal sealed class RecentQuestions
{
    private const int Slots = 4096;

    /// <summary>Number of slots that a question may use. With one, two that take turns would always replace each other.</summary>
    private const int Probes = 16;

    /// <summary>A question that comes again within this time is worth a view.</summary>
    private const int RepeatMs = 120_000;

    private Slot[]? _slots;

    /// <summary>Notes a question. True if it should have a view: it is not refused, and came before or will come again.</summary>
    public bool Admits(ViewKey question, bool willRepeat, bool waits, long nowMs)
    {
        if (question.Datacenter.Length > 0 && IsUnreachable(question.Datacenter, nowMs))
            return false;
        ref Slot slot = ref SlotOf(question, nowMs, out int hash);
        Slot known = slot.Hash == hash ? slot : default;
        // What does not exist may still be waited for.
        if (nowMs < known.UntilMs && known.End != ViewEnd.None && !(waits && known.End == ViewEnd.Unknown))
            return false;
        slot = new Slot(hash, ViewEnd.None, known.WasLate, nowMs + RepeatMs);
        return willRepeat || waits || nowMs < known.UntilMs;
    }

    /// <summary>Notes the end of a view. For a time, questions about it are forwarded without another attempt.</summary>
    public void Ended(View view, long nowMs)
    {
        ViewKey question = view.End == ViewEnd.Unreachable ? AllOf(view.Follower.Datacenter) : ViewKey.Of(view);
        ref Slot slot = ref SlotOf(question, nowMs, out int hash);
        bool wasLate = slot.Hash == hash && slot.WasLate;
        int pauseMs = view.End switch
        {
            ViewEnd.Idle or ViewEnd.Replaced => 0,
            ViewEnd.Rights or ViewEnd.Unknown or ViewEnd.Unreachable => 5_000,
            // A view that is always late breaks the stream of the others at each attempt, so only its first pause is short.
            ViewEnd.Late when !wasLate => 5_000,
            _ => 60_000,
        };
        slot = new Slot(hash, view.End, WasLate: view.End == ViewEnd.Late, nowMs + pauseMs);
    }

    /// <summary>Ends the pause after a view that has ended for its rights.</summary>
    public void Forget(ViewKey question, long nowMs)
    {
        ref Slot slot = ref SlotOf(question, nowMs, out int hash);
        if (slot.Hash == hash && slot.End == ViewEnd.Rights)
            slot = default;
    }

    private static ViewKey AllOf(string datacenter) => new(datacenter, "", default);

    private bool IsUnreachable(string datacenter, long nowMs)
    {
        Slot slot = SlotOf(AllOf(datacenter), nowMs, out int hash);
        return slot.Hash == hash && slot.End == ViewEnd.Unreachable && nowMs < slot.UntilMs;
    }

    /// <summary>Returns the slot that has the question; otherwise an expired one, or its first.</summary>
    private ref Slot SlotOf(ViewKey question, long nowMs, out int hash)
    {
        hash = HashCode.Combine(question.Datacenter, question.Token, question.Topic);
        Span<Slot> choice = (_slots ??= new Slot[Slots + Probes]).AsSpan(hash & (Slots - 1), Probes);
        int free = 0;
        for (int i = Probes - 1; i >= 0; i--)
        {
            if (choice[i].Hash == hash)
                return ref choice[i];
            if (choice[i].UntilMs <= nowMs)
                free = i;
        }

        return ref choice[free];
    }

    private readonly record struct Slot(int Hash, ViewEnd End, bool WasLate, long UntilMs);
}
