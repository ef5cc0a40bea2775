using System.Net;
using Praetor.Api.Http.Doctor;
using Praetor.Core.Memory;

namespace Praetor.Tests.Doctor;

/// <summary>A healthy machine, whatever the real one does, until a test changes a figure.</summary>
internal sealed class SetGauges : DoctorGauges
{
    public override TimeSpan ServerPatience => TimeSpan.FromSeconds(30);

    public override TimeSpan PortPatience => TimeSpan.FromSeconds(30);

    public override TimeSpan PortsKept => TimeSpan.Zero;

    public long ClockMinutes { get; set; }

    public long SyncMs { get; set; } = 1;

    public long FreeMiB { get; set; } = 50_000;

    public long HeapMiB { get; set; } = 100;

    public long ViewsMiB { get; set; }

    public long PauseMs { get; set; } = 10;

    public bool HasAddresses { get; set; } = true;

    public override bool? HasAddress(IPAddress address) => HasAddresses;

    public override TimeSpan Pause(TimeSpan measured) => TimeSpan.FromMilliseconds(PauseMs);

    public override DateTimeOffset Now(TimeProvider time) => time.GetUtcNow().AddMinutes(ClockMinutes);

    public override TimeSpan? SyncTime(TimeSpan? measured) => TimeSpan.FromMilliseconds(SyncMs);

    public override (long Size, long Free) Disk(string directory) => (100L << 30, FreeMiB << 20);

    public override (AccountKind Kind, long Bytes) LargestAccount(MemoryLedger ledger) => (AccountKind.Views, ViewsMiB << 20);

    public override (long Live, long Limit) Heap() => (HeapMiB << 20, 1000L << 20);
}
