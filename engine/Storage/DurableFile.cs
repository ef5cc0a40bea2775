using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using Microsoft.Win32.SafeHandles;

namespace Praetor.Storage;

/// <summary>
/// Creates files in the data directory. They are durable, so that a crash loses nothing, and private, because they contain values, tokens
/// and keys. A failed sync throws an <see cref="IOException"/> and is never repeated on the same file: the kernel may have dropped the
/// dirty pages. Compiled into every project that writes there.
/// </summary>
internal static partial class DurableFile
{
    /// <summary>Permissions of files: owner only.</summary>
    public const UnixFileMode FileRights = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Permissions of directories: owner only.</summary>
    public const UnixFileMode DirectoryRights = FileRights | UnixFileMode.UserExecute;

    // Values of errno. Only the last one differs between Linux and macOS.
    private const int Interrupted = 4;
    private const int AccessDenied = 13;
    private const int InvalidArgument = 22;
    private const int WrongDevice = 25;
    private static readonly int s_notSupported = OperatingSystem.IsLinux() ? 95 : 45;

    /// <summary>F_FULLFSYNC of macOS, whose fsync leaves the data in the drive's cache.</summary>
    private const int FullSync = 51;

    /// <summary>
    /// Creates a directory and its parents durably, accessible only to the owner. An existing directory keeps its permissions.
    /// </summary>
    public static void CreateDirectory(string path)
    {
        if (Directory.Exists(path) || Path.GetFullPath(path) == ParentOf(path))
            return;
        // The runtime applies the permissions only to the last directory.
        CreateDirectory(ParentOf(path));
        if (OperatingSystem.IsWindows())
            Windows.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, DirectoryRights);
        SyncDirectory(ParentOf(path));
    }

    /// <summary>
    /// Creates a directory or takes it over from an earlier process. Deletes its incomplete files (<c>*.new</c>), and syncs it,
    /// because that process may have ended between a rename and its sync.
    /// </summary>
    public static void RecoverDirectory(string path)
    {
        CreateDirectory(path);
        foreach (string incomplete in Directory.EnumerateFiles(path, "*.new"))
            File.Delete(incomplete);
        SyncDirectory(path);
        SyncDirectory(ParentOf(path));
    }

    /// <summary>True if a file exists. Throws if the disk cannot tell, where <see cref="File.Exists"/> answers false.</summary>
    public static bool Exists(string path)
    {
        try
        {
            return !File.GetAttributes(path).HasFlag(FileAttributes.Directory);
        }
        catch (IOException absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <summary>
    /// Restricts an open file to its owner, if that is possible: only the owner may do it, and some volumes refuse it to everyone.
    /// </summary>
    public static void MakePrivate(SafeFileHandle file)
    {
        try
        {
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(file, FileRights);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The file can still be used. An agent warns once of its whole data directory, at its start.
        }
    }

    /// <summary>
    /// Replaces a small file and creates its directory if necessary. After a crash the file has either the old or the new content, never a
    /// part.
    /// </summary>
    /// <param name="path">Path of the file.</param>
    /// <param name="content">The complete new content.</param>
    /// <param name="isSynced">False if a power failure may lose or tear the content, so that its reader must expect damage.</param>
    public static void Replace(string path, ReadOnlySpan<byte> content, bool isSynced = true)
    {
        string directory = ParentOf(path);
        CreateDirectory(directory);
        string draft = path + ".tmp";
        try
        {
            using (SafeFileHandle file = File.OpenHandle(draft, FileMode.Create, FileAccess.Write, FileShare.None))
            {
                MakePrivate(file);
                RandomAccess.Write(file, content, 0);
                if (isSynced)
                    Sync(file, draft);
            }

            Move(draft, path, isSynced);
        }
        catch (IOException)
        {
            // On a full disk, the temporary file would take the remaining space.
            Discard(draft);
            throw;
        }

        if (isSynced)
            SyncDirectory(directory);
    }

    /// <summary>Renames a synced file durably within its directory, and replaces a file of that name.</summary>
    public static void Rename(string from, string to)
    {
        Move(from, to, isSynced: true);
        SyncDirectory(ParentOf(to));
    }

    /// <summary>Deletes a file, if it exists, so that it stays deleted after a power loss.</summary>
    public static void Delete(string path)
    {
        if (!Exists(path))
            return;
        File.Delete(path);
        SyncDirectory(ParentOf(path));
    }

    /// <summary>Deletes the temporary file of a failed write, if the disk allows it.</summary>
    public static void Discard(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The caller reports the error of the write, and this one must not replace it. The file is never read.
        }
    }

    /// <summary>
    /// Syncs a file. Every sync goes through this function, because the runtime's own calls report a failed one as a success.
    /// </summary>
    /// <param name="file">The file. Flush its stream first.</param>
    /// <param name="path">Its path, for the error.</param>
    /// <param name="isDataOnly">True for the pre-allocated files of Raft. It saves a journal write for timestamps.</param>
    public static void Sync(SafeFileHandle file, string path, bool isDataOnly = false)
    {
        int error;
        do
            error = TrySync(file, isDataOnly);
        while (error == Interrupted && !OperatingSystem.IsWindows());

        // Some file systems have no sync, above all for directories. They can hold other files, but not those of Raft.
        if (error != 0 && (isDataOnly || !IsUnsupported(error)))
            throw new IOException($"sync of {path} failed: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    /// <summary>Syncs a directory, which makes created, renamed and deleted files durable.</summary>
    public static void SyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Windows.SyncDirectory(path);
            return;
        }

        int descriptor = Open(path, 0);
        if (descriptor < 0)
        {
            // A directory that takes files but cannot be listed, such as a drop box for archives, cannot be synced.
            int error = Marshal.GetLastPInvokeError();
            if (error == AccessDenied)
                return;
            throw new IOException($"open of {path} failed: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(directory, path);
    }

    private static void Move(string from, string to, bool isSynced)
    {
        if (OperatingSystem.IsWindows() && isSynced)
            Windows.MoveThrough(from, to);
        else
            File.Move(from, to, overwrite: true);
    }

    /// <summary>Returns the system's error code; 0 for success.</summary>
    private static int TrySync(SafeFileHandle file, bool isDataOnly)
    {
        if (OperatingSystem.IsWindows())
            return ErrorOf(FlushFileBuffers(file) != 0);
        if (OperatingSystem.IsMacOS() && ErrorOf(Control(file, FullSync) != -1) is var error && !IsUnsupported(error))
            return error;
        return ErrorOf((isDataOnly && OperatingSystem.IsLinux() ? FDataSync(file) : FSync(file)) == 0);
    }

    private static int ErrorOf(bool hasSucceeded) => hasSucceeded ? 0 : Marshal.GetLastPInvokeError();

    private static bool IsUnsupported(int error) =>
        !OperatingSystem.IsWindows() && (error is InvalidArgument or WrongDevice || error == s_notSupported);

    private static string ParentOf(string path) => Path.GetFullPath(Path.Join(path, ".."));

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, int command);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial int FlushFileBuffers(SafeFileHandle file);

    [SupportedOSPlatform("windows")]
    private static partial class Windows
    {
        /// <summary>MOVEFILE_REPLACE_EXISTING and MOVEFILE_WRITE_THROUGH.</summary>
        private const int ReplaceAndWriteThrough = 0x1 | 0x8;

        private const int GenericWrite = 0x40000000;
        private const int OpenExisting = 3;

        /// <summary>FILE_FLAG_BACKUP_SEMANTICS, without which no directory can be opened.</summary>
        private const int AlsoDirectories = 0x02000000;

        private const int InvalidFunction = 1;
        private const int Denied = 5;
        private const int Shared = 32;
        private const int NotSupported = 50;
        private const int InvalidParameter = 87;

        /// <summary>Only this account, the system and administrators get access. Files inherit that.</summary>
        public static void CreateDirectory(string path)
        {
            using var account = WindowsIdentity.GetCurrent();
            var rights = new DirectorySecurity();
            rights.SetSecurityDescriptorSddlForm(
                $"D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FA;;;{account.User})", AccessControlSections.Access);
            new DirectoryInfo(path).Create(rights);
        }

        public static void MoveThrough(string from, string to)
        {
            if (MoveFileExW(OfAnyLength(from), OfAnyLength(to), ReplaceAndWriteThrough) == 0)
                throw Failure($"rename of {from}", Marshal.GetLastPInvokeError());
        }

        /// <summary>NTFS can do this. Shares and other file systems may not, and a parent may be read-only or held by others.</summary>
        public static void SyncDirectory(string path)
        {
            using SafeFileHandle directory =
                CreateFileW(OfAnyLength(path), GenericWrite, FileShare.ReadWrite | FileShare.Delete, 0, OpenExisting, AlsoDirectories, 0);
            int error = ErrorOf(!directory.IsInvalid && FlushFileBuffers(directory) != 0);
            if (error is not (0 or InvalidFunction or Denied or Shared or NotSupported or InvalidParameter))
                throw Failure($"sync of {path}", error);
        }

        private static IOException Failure(string step, int error) => new($"{step} failed: {Marshal.GetPInvokeErrorMessage(error)}", error);

        /// <summary>Without this prefix a path on a drive ends at 260 characters.</summary>
        private static string OfAnyLength(string path) => Path.GetFullPath(path) is [_, ':', ..] onDrive ? @"\\?\" + onDrive : path;

        [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
        private static partial int MoveFileExW(string from, string to, int flags);

        [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
        private static partial SafeFileHandle CreateFileW(
            string path, int access, FileShare share, nint security, int mode, int flags, nint template);
    }
}
