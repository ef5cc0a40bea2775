using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Praetor.Transport.Sockets;

/// <summary>The configured owner or mode of a Unix socket cannot be set.</summary>
/// <param name="message">Error text for operators.</param>
public sealed class SocketSetupException(string message) : IOException(message);

/// <summary>Owner and mode of the file of a Unix socket, from <c>unix_sockets</c> (config 5.2).</summary>
/// <param name="User">Name or number; empty for no change.</param>
/// <param name="Group">Number; empty for no change.</param>
/// <param name="Mode">Octal number; empty for no change.</param>
public sealed partial record UnixSocketFile(string User, string Group, string Mode)
{
    /// <summary>Changes nothing.</summary>
    public static readonly UnixSocketFile Unchanged = new("", "", "");

    /// <summary>Size of the buffer for a user's record.</summary>
    private const int UserBufferBytes = 16 * 1024;

    /// <summary>Sets owner and mode. A mode that the volume refuses is a warning, unless further users could then connect.</summary>
    /// <exception cref="SocketSetupException">A value is invalid or not permitted.</exception>
    public void Apply(string path, ILogger log)
    {
        if (OperatingSystem.IsWindows())
        {
            if (this != Unchanged)
                throw Refusal("Windows has no user, group or mode for unix_sockets: set the rights of the socket's directory");
            return;
        }

        int user = User.Length == 0 ? -1 : UserId();
        int group = GroupId();
        if ((user >= 0 || group >= 0) && ChangeOwner(path, user, group) != 0)
            throw Refusal($"chown {path}: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError()).ToLowerInvariant()}");
        if (Mode.Length == 0)
            return;
        UnixFileMode mode = ParseMode();
        try
        {
            File.SetUnixFileMode(path, mode);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            if ((File.GetUnixFileMode(path) & ~mode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0)
                throw Refusal($"chmod {path}: {refused.Message}");
            SocketLog.ModeNotSet(log, path, refused.Message);
        }
    }

    /// <summary>Returns why no machine could apply the group or the mode, or null.</summary>
    public string? SyntaxError()
    {
        try
        {
            _ = (GroupId(), ParseMode());
            return null;
        }
        catch (SocketSetupException invalid)
        {
            return invalid.Message;
        }
    }

    private static SocketSetupException Refusal(string detail) => new($"Failed setting up socket: {detail}");

    private UnixFileMode ParseMode()
    {
        int mode = 0;
        foreach (char digit in Mode)
            mode = digit is >= '0' and <= '7' && mode < 0x10000 ? (mode * 8) + (digit - '0') : throw Refusal($"invalid mode specified: {Mode}");
        return (UnixFileMode)(mode & Convert.ToInt32("7777", 8));
    }

    private int GroupId() => Group.Length == 0 ? -1
        : int.TryParse(Group, NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? id
        : throw Refusal($"invalid group specified: {Group}");

    private int UserId()
    {
        if (int.TryParse(User, NumberStyles.None, CultureInfo.InvariantCulture, out int id))
            return id;
        // struct passwd begins with two pointers and the id, on all systems that are supported.
        Span<byte> record = stackalloc byte[256];
        byte[] texts = new byte[UserBufferBytes];
        int error = FindUser(Encoding.UTF8.GetBytes(User + "\0"), record, texts, texts.Length, out nint found);
        return error == 0 && found != 0 ? MemoryMarshal.Read<int>(record[(2 * nint.Size)..]) : throw Refusal($"failed to look up user {User}: user: unknown user {User}");
    }

    [LibraryImport("libc", EntryPoint = "chown", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int ChangeOwner(string path, int user, int group);

    [LibraryImport("libc", EntryPoint = "getpwnam_r")]
    private static partial int FindUser(ReadOnlySpan<byte> name, Span<byte> record, Span<byte> texts, nint length, out nint found);
}
