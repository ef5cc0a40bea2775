using Praetor.Api.Http.Connections;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Host.Sharing;

/// <summary>Finds the locks that a read takes on each of two loops, and the objects that it changes on each.</summary>
internal static class SharedMemory
{
    /// <summary>Only what happens in all rounds counts. That tells a read from the agent's timers.</summary>
    private const int Rounds = 24;

    /// <summary>Enough for a thread to get its stripes, also across the end of a period.</summary>
    private const int WarmingReads = 2100;

    /// <summary>Keeps the stripes alive, and regains lost ones within the rounds.</summary>
    private const int ReadsBetween = 150;

    public static async Task<List<string>> FindAsync(object[] roots, Func<ReadingLoop, Action> prepare)
    {
        using ReadingLoop one = new(prepare), other = new(prepare);
        ReadingLoop[] turns = [.. Enumerable.Range(0, Rounds).Select(round => round % 2 == 0 ? one : other)];
        await one.ReadAsync(WarmingReads);
        await other.ReadAsync(WarmingReads);
        // A socket belongs to one loop. A pool belongs to one processor, which the two loops may share.
        Dictionary<object, string> names = ObjectGraph.From(roots, static each => each is MemorySocket or ExchangePools or Http1Exchange);
        object[] written = await WrittenAsync([.. names.Keys], turns);
        Assert.False(await AlwaysWaitsAsync([], turns), "the read waits for another thread");
        // A search among the few objects that are meant as locks is short.
        List<object> locked = [];
        foreach (IGrouping<bool, object> kind in names.Keys.GroupBy(static each => each is Lock || each.GetType() == typeof(object)))
            locked.AddRange(await LockedAsync([.. kind], turns));
        return [.. locked.Select(each => $"lock {names[each]}"), .. written.Select(each => $"write {names[each]}")];
    }

    private static async Task<object[]> WrittenAsync(object[] suspects, ReadingLoop[] turns)
    {
        foreach (ReadingLoop loop in turns.TakeWhile(_ => suspects.Length > 0))
        {
            await loop.ReadAsync(ReadsBetween);
            int[] before = Array.ConvertAll(suspects, ObjectGraph.HashOf);
            await loop.ReadAsync(1);
            suspects = [.. suspects.Where((each, at) => ObjectGraph.HashOf(each) != before[at])];
        }

        return suspects;
    }

    /// <summary>Halves the suspects until single ones are left.</summary>
    private static async Task<object[]> LockedAsync(object[] suspects, ReadingLoop[] turns)
    {
        if (!await AlwaysWaitsAsync(suspects, turns))
            return [];
        int half = suspects.Length / 2;
        return half == 0 ? suspects : [.. await LockedAsync(suspects[..half], turns), .. await LockedAsync(suspects[half..], turns)];
    }

    private static async Task<bool> AlwaysWaitsAsync(object[] suspects, ReadingLoop[] turns)
    {
        // The search needs no certainty until it has a single suspect.
        foreach (ReadingLoop loop in suspects.Length > 1 ? turns[..2] : turns)
        {
            await loop.ReadAsync(ReadsBetween);
            object[] held = Array.FindAll(suspects, static each => (each as Lock)?.TryEnter(100) ?? Monitor.TryEnter(each, 100));
            Task read = loop.ReadAsync(1);
            bool waits = false;
            SpinWait.SpinUntil(() => read.IsCompleted || (waits = loop.IsBlocked));
            Array.ForEach(held, Release);
            await read;
            if (!waits)
                return false;
        }

        return true;
    }

    private static void Release(object held)
    {
        if (held is Lock gate)
            gate.Exit();
        else
            Monitor.Exit(held);
    }
}
