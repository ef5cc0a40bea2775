using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Runtime.Views;

/// <summary>
/// Remembers which topics were asked for lately, and which have been refused, in a table of a fixed size. A question that another has
/// replaced only counts as new. Not thread-safe.
/// </summary>
internal sealed class RecentQuestions
{
    private const int Slots = 4096;

    /// <summary>A question that comes again within this time is worth a view.</summary>
    private const int RepeatMs = 120_000;

    private Slot[]? _slots;

    /// <summary>Notes a question. True if it should have a view: it is not refused, and came before or will come again.</summary>
    public bool Admits(string token, ViewTopic topic, bool willRepeat, bool waits, long nowMs)
    {
        ref Slot slot = ref SlotOf(token, topic, out int hash);
        Slot known = slot.Hash == hash ? slot : default;
        // What does not exist may still be waited for.
        if (nowMs < known.UntilMs && known.End != ViewEnd.None && !(waits && known.End == ViewEnd.Unknown))
            return false;
        slot = new Slot(hash, ViewEnd.None, nowMs + RepeatMs);
        return willRepeat || waits || nowMs < known.UntilMs;
    }

    /// <summary>Notes the end of a view. For a time, questions about it are forwarded without another attempt.</summary>
    public void Ended(View view, long nowMs)
    {
        int pauseMs = view.End switch
        {
            ViewEnd.Idle or ViewEnd.Replaced => 0,
            ViewEnd.Rights or ViewEnd.Unknown => 5_000,
            _ => 60_000,
        };
        ref Slot slot = ref SlotOf(view.Token, view.Topic, out int hash);
        slot = new Slot(hash, view.End, nowMs + pauseMs);
    }

    private ref Slot SlotOf(string token, ViewTopic topic, out int hash)
    {
        hash = HashCode.Combine(token, topic);
        return ref (_slots ??= new Slot[Slots])[(uint)hash % Slots];
    }

    private readonly record struct Slot(int Hash, ViewEnd End, long UntilMs);
}
