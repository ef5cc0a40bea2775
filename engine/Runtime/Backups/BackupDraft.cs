using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Praetor.Core;
using Praetor.Runtime.Archives;
using Praetor.Storage;

namespace Praetor.Runtime.Backups;

/// <summary>
/// An archive while it is written. It is synced in small parts, because the log's syncs would wait behind one large flush. The file is
/// locked while it is open, and deleted at the end unless it was renamed.
/// </summary>
internal sealed partial class BackupDraft : SequentialStream
{
    private const int SyncBytes = 512 * 1024;

    /// <summary>POSIX_FADV_DONTNEED.</summary>
    private const int DropCache = 4;

    private readonly string _path;
    private readonly Action _checkRoom;
    private readonly FileStream _file;
    private long _unsynced;

    /// <summary>Creates the file, for its owner only. <paramref name="checkRoom"/> is called after each part, and may throw.</summary>
    public BackupDraft(string path, Action checkRoom)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.None };
        // Without a buffer, closing the file cannot fail on a full disk.
        options.BufferSize = 0;
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = DurableFile.FileRights;
        (_path, _checkRoom, _file) = (path, checkRoom, new FileStream(path, options));
    }

    /// <summary>The file, to be read after <see cref="Verify"/>.</summary>
    public Stream Content => _file;

    public override bool CanWrite => true;

    /// <summary>Syncs the rest, and checks what the disk returns as a restore would.</summary>
    /// <exception cref="ArchiveException">It could not be restored.</exception>
    public ArchiveSummary Verify(Pace? pace, CancellationToken cancellation)
    {
        DurableFile.Sync(_file.SafeFileHandle, _path);
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
            _ = Advise(_file.SafeFileHandle, 0, 0, DropCache);
        return ArchiveReader.Check(_file, checksRecords: true, cancellation, pace);
    }

    /// <summary>Gives the file its final name.</summary>
    public void KeepAs(string path)
    {
        _file.Dispose();
        DurableFile.Rename(_path, path);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _file.Write(buffer);
        if ((_unsynced += buffer.Length) < SyncBytes)
            return;
        _unsynced = 0;
        DurableFile.Sync(_file.SafeFileHandle, _path);
        _checkRoom();
    }

    public override void Flush() => _file.Flush();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _file.Dispose();
            DurableFile.Discard(_path);
        }

        base.Dispose(disposing);
    }

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
