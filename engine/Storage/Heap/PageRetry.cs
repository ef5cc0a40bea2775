using Praetor.Core.Ports;

namespace Praetor.Storage.Heap;

/// <summary>
/// Repeats an operation of FASTER that got no page. Pages are pinned arrays, which the collector can refuse although the heap has room.
/// FASTER leaves its log as it was.
/// </summary>
internal static class PageRetry
{
    public static TResult Run<TState, TResult>(IProcessMemory? memory, TState state, Func<TState, TResult> operation)
        where TState : allows ref struct
    {
        try
        {
            return operation(state);
        }
        catch (OutOfMemoryException) when (memory is not null)
        {
            memory.ReleaseFreed();
            return operation(state);
        }
    }
}
