using System.Runtime.InteropServices;
using System.Threading.Channels;

namespace Praetor.Api.Cli.Agent;

/// <summary>
/// Turns the signals of the process into a queue that the agent reads (cli 7.4).
/// </summary>
internal sealed class AgentSignals : IDisposable
{
    private const int SigUsr1 = 10;

    private readonly Channel<PosixSignal> _arrived = Channel.CreateUnbounded<PosixSignal>();
    private readonly PosixSignalRegistration[] _registrations;

    /// <summary>Starts to listen.</summary>
    public AgentSignals()
    {
        if (OperatingSystem.IsWindows() && WindowsService.Orders is { } orders)
        {
            (_arrived, _registrations) = (orders, []);
            return;
        }

        _registrations =
        [
            ProcessSignals.Take(PosixSignal.SIGINT, Arrive),
            ProcessSignals.Take(PosixSignal.SIGTERM, Arrive),
            .. OperatingSystem.IsLinux() ? [ProcessSignals.Take((PosixSignal)SigUsr1, Arrive)] : Array.Empty<PosixSignalRegistration>(),
            .. OperatingSystem.IsWindows() ? [ProcessSignals.Take(PosixSignal.SIGHUP, Arrive)] : Array.Empty<PosixSignalRegistration>(),
            .. OperatingSystem.IsWindows() ? [ProcessSignals.Take(PosixSignal.SIGQUIT, Arrive)] : Array.Empty<PosixSignalRegistration>(),
        ];
        ProcessSignals.IgnoreStray();
        // An earlier one counts, too: the files may have changed since they were read.
        ProcessSignals.OnHangUp(() => Repeat(PosixSignal.SIGHUP));
    }

    /// <summary>The signals in order of arrival.</summary>
    public ChannelReader<PosixSignal> Arrived => _arrived.Reader;

    /// <summary>Name as log lines show it.</summary>
    public static string NameOf(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGINT => "interrupt",
        PosixSignal.SIGTERM => "terminated",
        PosixSignal.SIGHUP => "hangup",
        _ => "user defined signal 1",
    };

    /// <summary>Operators ask for the metrics.</summary>
    public static bool AsksForMetrics(PosixSignal signal) => (int)signal == SigUsr1;

    /// <summary>Puts back a signal that was read but not obeyed.</summary>
    public void Repeat(PosixSignal signal) => _arrived.Writer.TryWrite(signal);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
    }

    private void Arrive(PosixSignalContext context)
    {
        // What to do is for the agent to decide; the runtime must not end the process.
        context.Cancel = true;
        _arrived.Writer.TryWrite(OperatingSystem.IsWindows() ? MeaningOnWindows(context.Signal) : context.Signal);
    }

    /// <summary>The runtime reports Ctrl-Break as SIGQUIT, and a console that is being closed as SIGHUP.</summary>
    private static PosixSignal MeaningOnWindows(PosixSignal signal) =>
        signal is PosixSignal.SIGINT or PosixSignal.SIGQUIT ? PosixSignal.SIGINT : PosixSignal.SIGTERM;
}
