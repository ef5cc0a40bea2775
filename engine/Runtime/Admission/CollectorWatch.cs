using Praetor.Core.Background;

namespace Praetor.Runtime.Admission;

/// <summary>
/// Makes the owner of memory look after each run of the collector, so that an agent without writes needs no timer. The runtime has no
/// such event, but it finalizes a new object without references in its next run. Thread-safe.
/// </summary>
public sealed class CollectorWatch : IDisposable
{
    private volatile AgentMemory? _memory;

    /// <summary>Begins to watch.</summary>
    public CollectorWatch(AgentMemory memory)
    {
        _memory = memory;
        _ = new Bait(this);
    }

    /// <summary>Ends the looks.</summary>
    public void Dispose() => _memory = null;

    private sealed class Bait(CollectorWatch watch)
    {
        ~Bait()
        {
            if (watch._memory is not { } memory)
                return;
            try
            {
                memory.LeaveLimit();
                memory.Look();
                _ = new Bait(watch);
            }
            catch (Exception failure)
            {
                // An exception that leaves a finalizer ends the process.
                GC.ReRegisterForFinalize(this);
                if (failure is not OutOfMemoryException)
                    Duties.OfProcess.Report("look at the memory", failure, DutyOutcome.Dropped);
            }
        }
    }
}
