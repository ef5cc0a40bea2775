using Praetor.Core;
using Praetor.Core.Import;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Restore;

namespace Praetor.Runtime.Archives;

/// <summary>The state in an archive of this program or of Consul. Both read as a snapshot of this program. Reading blocks, so do not use it on a pool thread.</summary>
public sealed class ArchiveState
{
    /// <summary>Real states are compressed up to about 100 times, and gzip reaches 1,000.</summary>
    private const int MaxExpansion = 400;

    /// <summary>A state up to this size may be compressed at any ratio.</summary>
    private const int SmallStateBytes = 16 * 1024 * 1024;

    private readonly Func<Stream> _open;

    private ArchiveState(ArchiveSummary summary, Func<Stream> open, ImportReport? import) => (Summary, _open, Import) = (summary, open, import);

    /// <summary>What the archive says of itself.</summary>
    public ArchiveSummary Summary { get; }

    /// <summary>What is taken from an archive of Consul's; null for one of this program.</summary>
    public ImportReport? Import { get; }

    /// <summary>Checks a whole archive. Its stream can seek, and must stay open. A caller that only loads the state needs no check of its records before.</summary>
    /// <exception cref="ArchiveException">It cannot be restored.</exception>
    public static ArchiveState Read(Stream archive, ImportOptions options, DateTimeOffset now, bool checksRecords = true, CancellationToken cancellation = default)
    {
        ArchiveSummary summary = ArchiveReader.Check(archive, checksRecords, cancellation);
        if (summary.IsOfConsul && summary.Size > Math.Max(SmallStateBytes, MaxExpansion * archive.Length))
            throw ArchiveException.NotImported($"it expands more than {MaxExpansion} times, to {summary.Size} bytes. If it is genuine, compress it again with gzip -1");
        return Of(summary, () => new PassingStream(ArchiveReader.OpenState(archive), hash: null, cancellation), options, now);
    }

    /// <summary>The same for a state.bin, which <paramref name="open"/> returns from its first byte each time.</summary>
    /// <exception cref="ArchiveException">It is Consul's, and cannot be imported.</exception>
    public static ArchiveState Of(ArchiveSummary summary, Func<Stream> open, ImportOptions options, DateTimeOffset now)
    {
        if (!ConsulImport.Recognizes(open()))
            return new ArchiveState(summary, open, import: null);
        try
        {
            var tables = new MemoryStream();
            ConsulImport import = Translate(open(), summary.Index, options, now, tables, keys: null);
            int level = ArchiveReader.CheckState(tables);
            Func<Stream, Stream> withKeys = import.SecondPass(tables.GetBuffer().AsMemory(0, (int)tables.Length));
            return new ArchiveState(summary with { Level = level, IsOfConsul = true }, () => withKeys(open()), import.Report);
        }
        catch (InvalidDataException unfit)
        {
            throw ArchiveException.NotImported(unfit.Message);
        }
    }

    /// <summary>Reads Consul's state.bin once. Writes a snapshot of all but its keys to <paramref name="tables"/>, rewound.</summary>
    internal static ConsulImport Translate(
        Stream state, long index, ImportOptions options, DateTimeOffset now, MemoryStream tables, KeyDifference? keys)
    {
        try
        {
            long memoryBytes = Math.Min(options.MaxMemoryBytes, HostShape.Current.ImportBytes);
            var import = new ConsulImport(state, index, options with { MaxMemoryBytes = memoryBytes }, keys);
            SnapshotPieces.WriteWithoutValues(import.Tables with { CertificateAuthority = ImportedAuthority.Of(import, now) }, tables);
            tables.Position = 0;
            return import;
        }
        catch (InvalidDataException unfit)
        {
            throw ArchiveException.NotImported(unfit.Message);
        }
    }

    /// <summary>Returns the state as a snapshot of this program. Only the last returned stream may be read.</summary>
    public Stream Open() => _open();

    /// <summary>Reads the whole state. The values of its keys go into an empty heap.</summary>
    /// <exception cref="InvalidDataException">A state.bin without an archive is malformed.</exception>
    public StateRoot Load(IRecordHeap heap)
    {
        var state = new StateMachine(heap);
        state.Restore(Open(), new ChangeSet());
        return state.Root;
    }
}
