using Praetor.Core.Import;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Archives;

namespace Praetor.Api.Cli.Commands.Snapshot;

/// <summary>An archive in a file, or the files of one that was taken apart: <c>state.bin</c> with <c>meta.json</c> beside it (cli 12).</summary>
internal sealed class SnapshotFile : IDisposable
{
    private const string StateName = "state.bin";
    private const int PieceBytes = 256 * 1024;

    private readonly FileStream _file;

    private SnapshotFile(FileStream file, ArchiveState state) => (_file, State) = (file, state);

    /// <summary>Its state, whether this program or Consul wrote it.</summary>
    public ArchiveState State { get; }

    /// <summary>What it says of itself.</summary>
    public ArchiveSummary Summary => State.Summary;

    /// <summary>Opens and checks it.</summary>
    /// <returns>Null with the file, or why it is none.</returns>
    public static string? Open(string path, out SnapshotFile opened)
    {
        opened = null!;
        FileStream? file = null;
        try
        {
            file = File.OpenRead(path);
            opened = new SnapshotFile(file, Read(path, file, TimeProvider.System.GetUtcNow()));
            file = null;
            return null;
        }
        catch (ArchiveException broken)
        {
            return broken.Message;
        }
        catch (Exception e) when (GoFile.IsFailure(e))
        {
            return GoFile.Explain(path, e);
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>The state's records.</summary>
    public SnapshotPieces OpenPieces() => new(State.Open(), PieceBytes);

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private static ArchiveState Read(string path, FileStream file, DateTimeOffset now)
    {
        return Path.GetFileName(path) == StateName
            ? ArchiveState.Of(ArchiveMeta.Read(File.ReadAllBytes(Path.Join(Path.GetDirectoryName(path), "meta.json"))), Rewound, new ImportOptions(), now)
            : ArchiveState.Read(file, new ImportOptions(), now);

        Stream Rewound()
        {
            file.Position = 0;
            return file;
        }
    }
}
