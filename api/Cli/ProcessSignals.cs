using System.Runtime.InteropServices;

namespace Praetor.Api.Cli;

#pragma warning disable RS0030 // The one place that takes signals for commands.

/// <summary>Takes signals of this process, for all commands and the agent. SIGPIPE needs no handler: writing to a closed pipe is an error of its own.</summary>
internal static partial class ProcessSignals
{
    private const nint DefaultDisposition = 0;
    private const nint Ignored = 1;

    /// <summary>Room for any C library's struct sigaction, which begins with the handler.</summary>
    private const int SigActionWords = 64;

    /// <summary>Handlers for SIGUSR1, SIGUSR2 and SIGALRM, as Linux numbers them. They stay until the process ends.</summary>
    private static readonly Lazy<PosixSignalRegistration[]> s_stray = new(static () =>
        OperatingSystem.IsLinux() ? [Ignore((PosixSignal)10), Ignore((PosixSignal)12), Ignore((PosixSignal)14)] : []);

    /// <summary>Stays as well: a signal that was sent just before SIGTERM may be handled after it.</summary>
    private static readonly Lazy<PosixSignalRegistration?> s_hangUp = new(static () =>
        OperatingSystem.IsWindows() ? null : Take(PosixSignal.SIGHUP, HangUp));

    private static readonly Lock s_gate = new();
    private static bool s_hasHungUp;
    private static Action? s_onHangUp;

    /// <summary>Lets the signals pass that have no effect on a Go program, and would end this one. Log rotation often sends them.</summary>
    public static void IgnoreStray() => _ = s_stray.Value;

    /// <summary>
    /// Keeps SIGHUP, which service managers send to reload, from ending the process. Not on Windows, where it is the end of the console.
    /// </summary>
    public static void SurviveHangUp() => _ = s_hangUp.Value;

    /// <summary>
    /// The same, and passes each SIGHUP to an action, which replaces the one before. It runs at once if one has come earlier. A second
    /// registration could miss a signal, because the runtime chooses the handlers some time before it runs them.
    /// </summary>
    public static void OnHangUp(Action action)
    {
        SurviveHangUp();
        lock (s_gate)
        {
            s_onHangUp = action;
            if (s_hasHungUp)
                action();
        }
    }

    /// <summary>As <see cref="SurviveHangUp"/>, for a command that people also type: it must end with their terminal.</summary>
    public static void SurviveHangUpAsService()
    {
        if (Console.IsInputRedirected && Console.IsOutputRedirected && Console.IsErrorRedirected)
            SurviveHangUp();
    }

    /// <summary>
    /// Passes a signal to a handler until the result is disposed, however the command was started. Shells start background jobs with SIGINT ignored, and the runtime leaves ignored signals alone.
    /// </summary>
    public static PosixSignalRegistration Take(PosixSignal signal, Action<PosixSignalContext> handler)
    {
        if (!OperatingSystem.IsWindows())
        {
            // The runtime looks at SIGINT only once, when the first signal of any kind is taken.
            StopIgnoring(PosixSignal.SIGINT);
            StopIgnoring(signal);
        }

        return PosixSignalRegistration.Create(signal, handler);
    }

    /// <summary>The same for a signal that the user may have switched off: a command started by nohup outlives its terminal.</summary>
    public static PosixSignalRegistration TakeUnlessIgnored(PosixSignal signal, Action<PosixSignalContext> handler) => PosixSignalRegistration.Create(signal, handler);

    /// <summary>The number that the kernel uses; the platform's names are negative.</summary>
    public static int NumberOf(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGHUP => 1,
        PosixSignal.SIGINT => 2,
        PosixSignal.SIGQUIT => 3,
        PosixSignal.SIGTERM => 15,
        _ when signal > 0 => (int)signal,
        _ => throw new ArgumentOutOfRangeException(nameof(signal), signal, "no command takes this signal"),
    };

    private static void HangUp(PosixSignalContext context)
    {
        context.Cancel = true;
        lock (s_gate)
        {
            s_hasHungUp = true;
            s_onHangUp?.Invoke();
        }
    }

    /// <summary>Resets a signal only if it is ignored: any other disposition is a handler of the runtime.</summary>
    private static void StopIgnoring(PosixSignal signal)
    {
        int number = NumberOf(signal);
        nint[] current = new nint[SigActionWords];
        if (Look(number, 0, ref current[0]) == 0 && current[0] == Ignored)
            SetDisposition(number, DefaultDisposition);
    }

    private static PosixSignalRegistration Ignore(PosixSignal signal) =>
        TakeUnlessIgnored(signal, static context => context.Cancel = true);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetDisposition(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static partial int Look(int signal, nint change, ref nint current);
}
