using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Memory;
using Praetor.Runtime.Admission;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>When an agent makes the collector release the memory that it has freed.</summary>
public sealed class FreedMemoryTests : IManagedHeap
{
    private const long MiB = 1 << 20;

    private readonly AgentMemory _memory;
    private int _releases;

    public FreedMemoryTests() =>
        _memory = new AgentMemory(this, new MemoryLedger(new(LimitBytes)), static () => 75, new ManualTime(), NullLogger.Instance);

    public long LimitBytes => 192 * MiB;

    public long UsedBytes { get; private set; }

    public long CommittedBytes { get; private set; }

    Task<long> IManagedHeap.CollectAsync() => Task.FromResult(UsedBytes);

    void IManagedHeap.Tend(Upkeep upkeep) => _releases++;

    [Theory]
    [InlineData(150, 190, 1)]
    [InlineData(150, 180, 0)]
    [InlineData(180, 190, 0)]
    public void Freed_memory_at_the_limit_is_released_once(int usedMiB, int committedMiB, int releases)
    {
        UsedBytes = usedMiB * MiB;
        CommittedBytes = committedMiB * MiB;

        _memory.LeaveLimit();
        _memory.LeaveLimit();

        Assert.Equal(releases, _releases);
    }

    [Theory]
    [InlineData(1, 190, 0)]
    [InlineData(20, 160, 0)]
    [InlineData(20, 180, 1)]
    public void Long_work_gets_it_released_if_the_limit_is_near(int workMiB, int committedMiB, int releases)
    {
        CommittedBytes = committedMiB * MiB;

        _memory.PrepareFor(workMiB * MiB);

        Assert.Equal(releases, _releases);
    }
}
