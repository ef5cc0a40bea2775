using System.Collections.Concurrent;
using Praetor.Core;
using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>
/// Delivers the results of one applied batch on pool threads, several per work item. The pool wakes a thread for each item, and this takes
/// longer than most proposers need to handle a result. Pooled.
/// </summary>
internal sealed class ResultDispatcher : IThreadPoolWorkItem
{
    /// <summary>
    /// Maximum number of results per work item. They are delivered one after the other, so this limits the delay of the last one.
    /// </summary>
    private const int Most = 16;

    private const int MaxPooled = 256;

    private static readonly ConcurrentQueue<ResultDispatcher> s_pool = new();

    private readonly Proposal[] _proposals = new Proposal[Most];
    private readonly CommandResult[] _results = new CommandResult[Most];
    private int _count;

    /// <summary>Delivers a result to each proposal that has an owner: on its event loop, or on pool threads.</summary>
    public static void Queue(ReadOnlySpan<Proposal?> owners, ReadOnlySpan<CommandResult> results)
    {
        // One item per processor, if each has enough results.
        int perItem = Math.Clamp(owners.Length / HostShape.Current.ResultWorkers, 1, Most);
        ResultDispatcher? filling = null;
        for (int i = 0; i < owners.Length; i++)
        {
            if (owners[i] is not { } owner || owner.TryCompleteOnLoop(results[i]))
                continue;
            filling ??= s_pool.TryDequeue(out ResultDispatcher? kept) ? kept : new ResultDispatcher();
            filling._proposals[filling._count] = owner;
            filling._results[filling._count++] = results[i];
            if (filling._count < perItem)
                continue;
            ThreadPool.UnsafeQueueUserWorkItem(filling, preferLocal: false);
            filling = null;
        }

        if (filling is not null)
            ThreadPool.UnsafeQueueUserWorkItem(filling, preferLocal: false);
    }

    /// <inheritdoc/>
    void IThreadPoolWorkItem.Execute()
    {
        for (int i = 0; i < _count; i++)
            _proposals[i].CompleteHere(_results[i]);
        Array.Clear(_proposals, 0, _count);
        Array.Clear(_results, 0, _count);
        _count = 0;
        if (s_pool.Count < MaxPooled)
            s_pool.Enqueue(this);
    }
}
