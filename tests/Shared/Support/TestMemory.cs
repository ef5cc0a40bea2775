using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Memory;
using Praetor.Core.State.Limits;
using Praetor.Runtime.Admission;

namespace Praetor.Tests.Support;

/// <summary>Gives a heap of a test an owner, with a ledger that no other test shares.</summary>
internal static class TestMemory
{
    public static AgentMemory OwnerOf(IManagedHeap heap, TimeProvider time, MemoryLedger? ledger = null, Func<int>? percent = null) =>
        new(heap, ledger ?? new MemoryLedger(new HostShape(heap.LimitBytes)), percent ?? (static () => 75), time, NullLogger.Instance);

    public static WriteAdmission AdmissionOf(
        IManagedHeap heap, TimeProvider time, MemoryLedger? ledger = null, Func<StateLimits>? limits = null, ILogger? log = null)
    {
        limits ??= static () => StateLimits.Default;
        AgentMemory owner = OwnerOf(heap, time, ledger, () => limits().MemoryPercent);
        return new WriteAdmission(limits, owner, time, log ?? NullLogger.Instance, meter: null);
    }
}
