using System.Net;
using Praetor.Core;
using Praetor.Core.Memory;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Doctor;

/// <summary>What the doctor takes from the machine, and how long it waits. Tests replace it to be independent of both.</summary>
internal class DoctorGauges
{
    /// <summary>With the waits for the token and the ports, an answer takes less than 5 s.</summary>
    public virtual TimeSpan ServerPatience => TimeSpan.FromSeconds(3);

    /// <summary>TCP repeats a lost first packet after a second.</summary>
    public virtual TimeSpan PortPatience => TimeSpan.FromMilliseconds(1200);

    /// <summary>Open UIs ask again and again.</summary>
    public virtual TimeSpan PortsKept => TimeSpan.FromSeconds(10);

    /// <summary>The time of day.</summary>
    public virtual DateTimeOffset Now(TimeProvider time) => time.GetUtcNow();

    /// <summary>The median time of a sync.</summary>
    public virtual TimeSpan? SyncTime(TimeSpan? measured) => measured;

    /// <summary>The longest pause of the collector.</summary>
    public virtual TimeSpan Pause(TimeSpan measured) => measured;

    /// <summary>Size and free space of the disk of a directory; zeros if the system does not tell.</summary>
    public virtual (long Size, long Free) Disk(string directory)
    {
        try
        {
            var disk = new DriveInfo(Path.GetFullPath(directory));
            return (disk.TotalSize, disk.AvailableFreeSpace);
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return (0, 0);
        }
    }

    /// <inheritdoc cref="OwnAddresses.Has"/>
    public virtual bool? HasAddress(IPAddress address) => OwnAddresses.Has(address);

    /// <summary>The kind of account with the most bytes, and those bytes.</summary>
    public virtual (AccountKind Kind, long Bytes) LargestAccount(MemoryLedger ledger) =>
        ledger.Balances().MaxBy(static account => account.Bytes);

    /// <summary>What the last full collection has left of the heap, and its limit. Asking causes no collection.</summary>
    public virtual (long Live, long Limit) Heap()
    {
        GCMemoryInfo background = GC.GetGCMemoryInfo(GCKind.Background), blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        GCMemoryInfo last = background.Index > blocking.Index ? background : blocking;
        long live = Math.Min(last.HeapSizeBytes - last.FragmentedBytes, GC.GetTotalMemory(forceFullCollection: false));
        return (live, HostShape.Current.MemoryBytes);
    }
}
