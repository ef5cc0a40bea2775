using System.Net;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Requests;
using Praetor.Core.Background;

namespace Praetor.Api.Proxy.Http2;

/// <summary>Sends a request's body while the response is read. Thread-safe.</summary>
internal sealed class Upload(RequestBody body, long? announced, Lane lane) : HttpContent
{
    /// <summary>An upload that takes longer to begin waits for another connection, or for status 100.</summary>
    private static readonly TimeSpan s_toBegin = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopped = new();
    private Task? _copying;

    /// <summary>Completes when the client has dealt with the end of the present try.</summary>
    private Task _reported = Task.CompletedTask;

    /// <summary>The client's cancellation of the present try.</summary>
    private CancellationToken _cancellation;

    /// <summary>True if the response has arrived or the call has ended, so that no further try begins.</summary>
    private bool _isLastTry;
    private TaskCompletionSource? _nextStep;

    public Lane.Share Share { get; } = new(lane);

    /// <summary>Notes that the head of the response has arrived.</summary>
    public void NoteResponse()
    {
        lock (_gate)
        {
            _isLastTry = true;
            TakeStep();
        }
    }

    /// <summary>Completes when the body is no longer read.</summary>
    public Task StopAsync()
    {
        _stopped.Cancel();
        lock (_gate)
        {
            _isLastTry = true;
            TakeStep();
            return _copying ?? Task.CompletedTask;
        }
    }

    /// <summary>
    /// Completes when the upload has begun and, if the client has cancelled it, the client has seen it end. An instance can answer
    /// before the client has begun the upload, or has begun to wait for it.
    /// </summary>
    public async Task SettleAsync(TimeProvider time)
    {
        Task begun, awaited, reported;
        lock (_gate)
            begun = _copying is null ? NextStep() : Task.CompletedTask;
        await begun.WithinAsync(s_toBegin, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (!_cancellation.IsCancellationRequested)
                return;
            awaited = NextStep();
            reported = _reported;
        }

        await Task.WhenAll(awaited, reported).ConfigureAwait(false);
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            TakeStep();
            _cancellation = cancellationToken;
            _copying = CopyAsync(_copying, stream, cancellationToken);
            if (_copying.IsCompletedSuccessfully)
                return _copying;
            // The client goes on inside the call that completes this, and so before the task of the report completes.
            var sent = new TaskCompletionSource();
            _reported = ReportAsync(_copying, sent, NextStep(), cancellationToken);
            return sent.Task;
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = announced ?? 0;
        return announced is not null;
    }

    /// <summary>
    /// The client cancels the upload of a stream that is reset. If the upload fails first, the client reports that in place of the
    /// reset's code, and does not repeat a refused stream. So a cancelled upload fails only at the next step. The client does not
    /// wait for that, since this content is duplex.
    /// </summary>
    private static async Task ReportAsync(Task copying, TaskCompletionSource sent, Task nextStep, CancellationToken cancellation)
    {
        await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!copying.IsCompletedSuccessfully && cancellation.IsCancellationRequested)
            await nextStep.ConfigureAwait(false);
        sent.SetFromTask(copying);
    }

    /// <summary>Completes when a try begins, the response arrives, or the call ends. The caller holds the lock.</summary>
    private Task NextStep() =>
        _isLastTry ? Task.CompletedTask : (_nextStep ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    private void TakeStep()
    {
        _nextStep?.SetResult();
        _nextStep = null;
    }

    private async Task CopyAsync(Task? earlier, Stream stream, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token, cancellation);
        // The client sends a request again if the instance has refused its stream, as one that drains does.
        await (earlier ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        either.Token.ThrowIfCancellationRequested();
        if (earlier is not null && !body.TryRewind())
            throw new UpstreamException(Failure.RefusedStream, "the stream was refused, and its body is too large to send again");
        // The client has waited for the instance's status 100.
        body.Expectation?.Grant();
        await StreamBody.CopyAsync(body, stream, Share, either.Token).ConfigureAwait(false);
    }
}
