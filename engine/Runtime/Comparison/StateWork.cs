using Praetor.Core.Ports;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>Runs blocking work on a server's state outside the pool.</summary>
internal static class StateWork
{
    /// <inheritdoc cref="RunAsync{T}"/>
    public static Task RunAsync(ServerRuntime server, Action work) => RunAsync(server, () =>
    {
        work();
        return true;
    });

    /// <summary>Returns the result. If the work finds the state unreadable, the server stops.</summary>
    public static async Task<T> RunAsync<T>(ServerRuntime server, Func<T> work)
    {
        try
        {
            return await Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
        }
        catch (UnreadableStateException damage)
        {
            server.Alarm.Raise(damage);
            throw;
        }
    }
}
