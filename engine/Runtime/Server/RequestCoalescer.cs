using Praetor.Core.Background;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Server;

/// <summary>
/// Combines concurrent requests into one call. A request that arrives during a call joins the next one, because its answer must be newer
/// than the request (<see cref="CoalescedRounds{TQuestion, TAnswer}"/>). Thread-safe.
/// </summary>
/// <param name="ask">Sends all questions of a round in one call.</param>
/// <param name="loop">The event loop of all requests, which then makes the calls and passes on the answers. Optional.</param>
internal sealed class RequestCoalescer<TQuestion, TAnswer>(Func<IReadOnlyList<TQuestion>, Task<TAnswer>> ask, EventLoop? loop = null)
{
    private readonly CoalescedRounds<TQuestion, TAnswer> _rounds = loop is null ? new() : new(TaskCreationOptions.None);

    /// <summary>Asks a question and returns the answer of its round.</summary>
    /// <param name="question">The question.</param>
    /// <param name="place">Position of the question in its round.</param>
    public Task<TAnswer> AskAsync(TQuestion question, out int place)
    {
        Task<TAnswer> answer = _rounds.Add(question, out place, out bool mustAsk).Answer.Task;
        if (mustAsk)
            Duties.OfProcess.Track("calls to the leader", AskWhileAnyWaitsAsync());
        return answer;
    }

    private async Task AskWhileAnyWaitsAsync()
    {
        // Return to the first caller at once. It awaits the shared answer like all others.
        if (loop is null)
            await Task.Yield();
        else
            await loop.NextTurn();
        while (_rounds.TakeNext() is { } round)
        {
            try
            {
                round.Answer.TrySetResult(await ask(round.Questions).ConfigureAwait(false));
            }
#pragma warning disable CA1031 // Every caller of the round receives this error.
            catch (Exception cause)
#pragma warning restore CA1031
            {
                round.Answer.TrySetException(cause);
            }

            if (loop is not null && loop != EventLoop.Current)
                await loop.NextTurn();
        }
    }
}
