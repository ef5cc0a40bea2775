using System.Runtime.InteropServices;

namespace Praetor.Api.Cli;

/// <summary>SIGINT and SIGTERM of this process as a cancellation, for commands that go on until they are told to stop.</summary>
internal sealed class Interrupts : IDisposable
{
    private readonly CancellationTokenSource _stop;
    private readonly PosixSignalRegistration[] _registrations;

    /// <summary>Begins to listen; <paramref name="also"/> stops too.</summary>
    public Interrupts(CancellationToken also)
    {
        _stop = CancellationTokenSource.CreateLinkedTokenSource(also);
        _registrations = [ProcessSignals.Take(PosixSignal.SIGINT, Stop), ProcessSignals.Take(PosixSignal.SIGTERM, Stop)];
        ProcessSignals.IgnoreStray();
    }

    /// <summary>Cancelled at the first signal.</summary>
    public CancellationToken Token => _stop.Token;

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
            registration.Dispose();
        _stop.Dispose();
    }

    private void Stop(PosixSignalContext context)
    {
        context.Cancel = true;
        _stop.Cancel();
    }
}
