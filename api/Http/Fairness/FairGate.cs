using System.Diagnostics.Metrics;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Core.State.Uploads;

namespace Praetor.Api.Http.Fairness;

/// <summary>Stands before all routes of an agent, and holds back the requests of slowed clients (http-core 1.8). Thread-safe.</summary>
/// <param name="clients">The clients of the agent.</param>
/// <param name="refused">Counts refusals. Optional.</param>
internal sealed class FairGate(ClientTable clients, Counter<long>? refused = null)
{
    private const string RefusalText = "rate limit exceeded: this client takes more than its share of the agent, try again later";

    /// <summary>A longer forwarded body is held by the agent that received it. Here it would take the room of that agent's other calls.</summary>
    private const int MaxHeldBodyBytes = 4096;

    /// <summary>A refusal costs as much as a read. Only its delay slows a client that repeats the request at once.</summary>
    private static readonly TimeSpan s_refusalDelay = TimeSpan.FromSeconds(1);

    public ClientTable Clients => clients;

    /// <summary>
    /// True if the answer to a forwarded request is a refusal by another gate or budget. Its headers must have been copied.
    /// </summary>
    public static bool IsRefusal(ApiRequest request, int status) =>
        status == 429 && request.Answer.First(HeaderNames.RetryAfter) is not null;

    /// <summary>Delays such a refusal, if the other gate has left that to this agent.</summary>
    public static Task DelayForwardedAsync(ApiRequest request) =>
        (request.ContentLength ?? request.Body.AlreadyRead.Length) > MaxHeldBodyBytes ? DelayAsync(request) : Task.CompletedTask;

    /// <summary>Answers a request, at once unless its client is slowed.</summary>
    public ValueTask AnswerAsync(ApiRequest request, Route route)
    {
        if (request.Bill.Open(request, route, clients).Throttle is not { } throttle)
            return RunAsync(request, route);
        // A forwarded body is in memory, unless it is large. The body of a connection is not read yet, and connections have their limit.
        int heldBytes = request.IsForwarded ? (int)Math.Min(request.ContentLength ?? 0, UploadLimits.SmallValueBytes) : 0;
        return throttle.Enter(request.Bill.Lane, heldBytes) is { } turn ? RunInTurnAsync(request, route, turn) : RefuseAsync(request);
    }

    private static ValueTask RunAsync(ApiRequest request, Route route)
    {
        using WorkTimer work = request.Bill.Measure();
        return route.RunAsync(request);
    }

    private static async ValueTask RunInTurnAsync(ApiRequest request, Route route, TaskCompletionSource<long> turn)
    {
        using (request.Aborted.UnsafeRegister(static (state, token) => ((TaskCompletionSource<long>)state!).TrySetCanceled(token), turn))
            request.Bill.PaidUs = await turn.Task.ConfigureAwait(false);
        await RunAsync(request, route).ConfigureAwait(false);
    }

    private static Task DelayAsync(ApiRequest request) =>
        request.IsForwarded && request.ContentLength > MaxHeldBodyBytes
            ? Task.CompletedTask
            : request.Services.Time.Delay(s_refusalDelay, request.Aborted);

    private async ValueTask RefuseAsync(ApiRequest request)
    {
        Task delay = DelayAsync(request);
        request.Bill.Refuse();
        refused?.Add(1);
        await delay.ConfigureAwait(false);
        await request.Bill.RecognizeAsync(request, clients).ConfigureAwait(false);
        request.SetHeader(HeaderNames.RetryAfter, "1");
        await request.RespondTextAsync(429, RefusalText).ConfigureAwait(false);
    }
}
