using Praetor.Runtime.Server;

namespace Praetor.Tests.Support;

internal static class ReadyLeader
{
    /// <summary>Waits until a server is a ready leader; false after the timeout.</summary>
    public static async Task<bool> WaitForLeaderAsync(this ServerRuntime server, TimeSpan timeout, CancellationToken cancellation)
    {
        using var timer = new CancellationTokenSource(timeout, server.Watches.Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, server.Consensus.Stopping, timer.Token);
        while (!server.IsReadyLeader)
        {
            Task changed = server.NextLeadershipChange;
            if (server.IsReadyLeader)
                break;
            try
            {
                await changed.WaitAsync(limit.Token);
            }
            catch (OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                server.Consensus.ThrowIfStopped();
                return server.IsReadyLeader;
            }
        }

        return true;
    }
}
