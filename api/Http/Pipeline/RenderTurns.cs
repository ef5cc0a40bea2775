using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Memory;

namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// Limits the reads that decode and render at once, so that their memory follows the heap and not the number of threads. A turn ends where
/// its work first waits, so no client can keep one. Thread-safe.
/// </summary>
/// <param name="count">Number of turns.</param>
/// <param name="bytes">What one counts in the budget of reads.</param>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
internal sealed class RenderTurns(int count, long bytes)
#pragma warning restore CA1001
{
    /// <summary>Another agent's call has a time limit. After this wait, that agent must repeat it as a stream.</summary>
    private static readonly TimeSpan s_callPatience = TimeSpan.FromSeconds(20);

    private readonly SemaphoreSlim _free = new(count);

    /// <summary>True if work would have to wait now.</summary>
    public bool AreTaken => _free.CurrentCount == 0;

    /// <summary>Begins work in its turn.</summary>
    public ValueTask RunAsync(ApiRequest request, Func<ValueTask> work)
    {
        Task turn = !AreTaken ? _free.WaitAsync(CancellationToken.None)
            : request.IsCall ? WaitAsCallAsync(request)
            : _free.WaitAsync(request.Aborted);
        return turn.IsCompletedSuccessfully ? Run(request, work) : RunLaterAsync(turn, request, work);
    }

    private async Task WaitAsCallAsync(ApiRequest request)
    {
        using var patience = request.Services.Time.Deadline(s_callPatience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, request.Aborted);
        try
        {
            await _free.WaitAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!request.Aborted.IsCancellationRequested)
        {
            request.ExpectLargeAnswer();
            await _free.WaitAsync(request.Aborted).ConfigureAwait(false);
        }
    }

    private async ValueTask RunLaterAsync(Task turn, ApiRequest request, Func<ValueTask> work)
    {
        // Through the pool's common queue, so that a row of turns does not keep a thread from short requests.
        await turn.ConfigureAwait(false);
        await Task.Yield();
        ValueTask rest = Run(request, work);
        // A slow client must not keep the state that the work has read.
        work = null!;
        await rest.ConfigureAwait(false);
    }

    private ValueTask Run(ApiRequest request, Func<ValueTask> work)
    {
        try
        {
            MemoryLedger.OfProcess.Reads.Hold(bytes);
            using (request.Bill.Measure())
                return work();
        }
        finally
        {
            MemoryLedger.OfProcess.Reads.Hold(-bytes);
            _free.Release();
        }
    }
}
