using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Runtime;

/// <summary>
/// A monotonic clock that takes a step only after the Raft loop of each server has had a turn. A pause of the process or of one thread
/// therefore starts no election. Timers and the time of day are those of the system.
/// </summary>
internal sealed class LockstepTime : TimeProvider, IAsyncDisposable
{
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(10);

    private long _ticks = TimeSpan.TicksPerDay;
    private volatile bool _isStopping;
    private Task _running = Task.CompletedTask;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public void Start(ServerRuntime[] servers) => _running = Task.Run(() => RunAsync(servers));

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _running;
    }

    private static async Task TurnAsync(ServerRuntime server)
    {
        try
        {
            await server.ConfigurationAsync(isStale: true, CancellationToken.None);
        }
        catch (ServerStoppedException)
        {
            // Time goes on for the others.
        }
    }

    private async Task RunAsync(ServerRuntime[] servers)
    {
        while (!_isStopping)
        {
            await Task.WhenAll([Task.Delay(s_step), .. servers.Select(TurnAsync)]);
            Interlocked.Add(ref _ticks, s_step.Ticks);
        }
    }
}
