using System.Runtime.InteropServices;

namespace Praetor.Api.Cli;

/// <summary>
/// The runtime loads OpenSSL at its first use, and aborts the process if there is none. On such a system, this turns the abort into a
/// message and an exit code. Whatever needs no cryptography still works there.
/// </summary>
internal static unsafe partial class OpenSsl
{
    private const int Abort = 6;
    private const int StandardError = 2;

    /// <summary>In <c>struct sigaction</c>, the flags follow the handler and a mask of 128 bytes.</summary>
    private const int FlagsAt = 17, ActionWords = 19;

    /// <summary>SA_RESETHAND: an abort inside the handler ends the process.</summary>
    private const uint OnlyOnce = 0x80000000;

    /// <summary>The start of an agent shows it, because the first use may come much later.</summary>
    private const string Warning = "==> OpenSSL is not installed. TLS and the mesh do not work, and the agent may stop at any time.\n"
        + "    Install libssl3 (Debian, Ubuntu) or openssl-libs (RHEL, Fedora).";

    private static bool s_isMissing;

    private static ReadOnlySpan<byte> Refusal => "Error: Praetor needs OpenSSL for this, and cannot load libssl.so.3 or libssl.so.1.1.\n"u8
        + "Install libssl3 (Debian, Ubuntu) or openssl-libs (RHEL, Fedora), or name its directory in LD_LIBRARY_PATH.\n"u8;

    /// <summary>Call it once, at the start of the process.</summary>
    public static void Guard(string[] words, CliOutput error)
    {
        if (!OperatingSystem.IsLinux() || IsInUsualPlace() || CanBeLoaded())
            return;
        s_isMissing = true;
        if (words is ["agent", ..] && !Array.Exists(words, static word => word is "-h" or "-help" or "--help"))
            error.WriteLine(Warning);
        Span<nint> action = new nint[ActionWords];
        action[0] = (nint)(delegate* unmanaged<int, void>)&OnAbort;
        action[FlagsAt] = unchecked((nint)OnlyOnce);
        _ = SetAction(Abort, action, null);
        AppDomain.CurrentDomain.UnhandledException += OnUnhandled;
    }

    /// <summary>Ends the process with the same message if the lack of OpenSSL has caused this failure. Some algorithms throw.</summary>
    public static void RefuseIfCauseOf(Exception failure)
    {
        if (s_isMissing && failure.GetBaseException() is PlatformNotSupportedException)
            Refuse();
    }

    /// <summary>OpenSSL cannot be unloaded, so a look at its file saves the memory and the time of loading it.</summary>
    private static bool IsInUsualPlace()
    {
        string ofDebian = RuntimeInformation.ProcessArchitecture == Architecture.Arm64
            ? "/usr/lib/aarch64-linux-gnu/libssl.so."
            : "/usr/lib/x86_64-linux-gnu/libssl.so.";
        return Has(ofDebian) || Has("/usr/lib64/libssl.so.");

        static bool Has(string stem) => File.Exists(stem + "3") || File.Exists(stem + "1.1") || File.Exists(stem + "4");
    }

    /// <summary>Tries the names that the runtime tries.</summary>
    private static bool CanBeLoaded()
    {
        return (Environment.GetEnvironmentVariable("DOTNET_OPENSSL_VERSION_OVERRIDE") is { } chosen && Loads(chosen))
            || Loads("3") || Loads("1.1") || Loads("4");

        static bool Loads(string version) => NativeLibrary.TryLoad("libssl.so." + version, out _);
    }

    /// <summary>An exception with another cause is a crash, and must look like one.</summary>
    private static void OnUnhandled(object sender, UnhandledExceptionEventArgs unhandled)
    {
        if (unhandled.ExceptionObject is Exception thrown)
            RefuseIfCauseOf(thrown);
        _ = SetAction(Abort, new nint[ActionWords], null);
    }

    [UnmanagedCallersOnly]
    private static void OnAbort(int signal) => Refuse();

    /// <summary>May run inside the runtime's call of <c>abort</c>, so it allocates nothing and takes no lock.</summary>
    private static void Refuse()
    {
        _ = Write(StandardError, Refusal, Refusal.Length);
        Exit(ExitCode.Failure);
    }

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial int SetAction(int signal, ReadOnlySpan<nint> action, nint* before);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);
}
