using Praetor.Core.Caching;
using Praetor.Core.Codec;
using Praetor.Core.Memory;
using Praetor.Core.Ports;

namespace Praetor.Core.State.Catalog.Rows;

/// <summary>
/// The nodes, services and checks of one catalog, by version id. A row can only be read through this object, and lives at least as long as
/// it does: to hold a root is to pin its rows. Ids are never 0 and never used twice in a process, so equal ids mean equal rows. Immutable.
/// </summary>
internal abstract class CatalogRows
{
    /// <summary>Counts what readers keep of these rows.</summary>
    public virtual ReadBudget Budget => MemoryLedger.OfProcess.Reads;

    /// <summary>
    /// Returns a record. A reader that will not ask again, such as a scan of a table, does not <paramref name="keep"/> it.
    /// </summary>
    public abstract object Read(long version, bool keep);

    /// <summary>Returns a record if it is at hand, otherwise its stored row as an array. It decodes nothing.</summary>
    public virtual object Peek(long version, bool keep) => Read(version, keep: false);

    /// <summary>True if <see cref="Peek"/> has room to keep so many usual rows.</summary>
    public virtual bool CanKeepBytesOf(int rows) => false;

    /// <summary>Returns the names that the rights to an instance depend on.</summary>
    public virtual (string Node, string Service) NamesOfInstance(long version)
    {
        var service = (ServiceRecord)Read(version, keep: false);
        return (service.Node, service.Name);
    }

    /// <summary>Writes a record as snapshots have it.</summary>
    public virtual void Write(long version, FieldWriter to) => RowCodec.WriteRecord(to, Read(version, keep: false));

    /// <summary>Returns the time to live of a node or service.</summary>
    public virtual int LeaseOf(long version) => RowCodec.LeaseOf(Read(version, keep: false));

    /// <summary>Estimates the memory that a record takes while it is decoded.</summary>
    public virtual int DecodedBytesOf(long version) => 0;

    /// <summary>Begins the next rows.</summary>
    /// <param name="settings">Given by the apply loop of a server only. Without them, new rows are objects, and any thread may try.</param>
    public abstract RowBatch Begin(RowSettings? settings);
}

/// <summary>The rows that one batch adds and drops. Owned by one thread.</summary>
internal abstract class RowBatch
{
    /// <summary>Returns a record, also one of this batch.</summary>
    public abstract object Read(long version);

    /// <summary>Adds a record and returns its version id.</summary>
    public abstract long Add(object record);

    /// <summary>Notes that the next catalog lacks a row; 0 is none.</summary>
    public abstract void Drop(long version);

    /// <summary>Returns the rows of the next catalog.</summary>
    public abstract CatalogRows Commit();

    /// <summary>Frees what was added. The batch must not be used afterwards.</summary>
    public virtual void Undo()
    {
    }
}
