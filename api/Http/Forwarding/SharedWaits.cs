using System.Buffers;
using System.Globalization;
using System.Text;
using Praetor.Core.Background;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>
/// Lets equal blocking queries of one agent wait in one call (http-core 2.6). A request only gets the answer of a call that began after it
/// arrived: an older call may have read the state, or checked the token, before a write that has since ended. So the end of a call only
/// wakes those who joined it, and they share one more call for the answer. Thread-safe.
/// </summary>
/// <param name="ask">Sends a request.</param>
internal sealed class SharedWaits(ForwardedAsk ask)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Call> _waiting = new(StringComparer.Ordinal);

    /// <summary>Returns the encoded answer to a blocking query that is ready to be sent.</summary>
    /// <param name="request">The request.</param>
    /// <param name="wait">How long it wants to wait, without jitter.</param>
    public async ValueTask<ReadOnlyMemory<byte>> AskAsync(ApiRequest request, TimeSpan wait)
    {
        TimeProvider time = request.Services.Time;
        long arrived = time.GetTimestamp();
        string key = KeyOf(request);
        TimeSpan limit = wait + request.Services.NextJitter(wait);
        for (TimeSpan left = wait; ;)
        {
            Call call = Enter(key, left, time.GetTimestamp(), out bool isOwn);
            if (isOwn)
                return await AnswerAsync(call, request, left == wait ? request.RawTarget : request.TargetWaiting(left))
                    .ConfigureAwait(false);
            request.Services.Meters?.SharedWaits.Add(1);
            TimeSpan patience = limit - time.GetElapsedTime(arrived);
            await ((Task)call.Answer.Task).WithinAsync(patience > TimeSpan.Zero ? patience : TimeSpan.Zero, time, request.Aborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            bool hasEnded = call.Answer.Task.IsCompleted;
            Leave(call);
            request.Aborted.ThrowIfCancellationRequested();
            left = wait - time.GetElapsedTime(arrived);
            // The wait of another request is over, but not that of this one.
            if (hasEnded && left > TimeSpan.Zero && time.GetElapsedTime(call.BegunAt) >= call.Wait)
                continue;
            Call read = hasEnded ? EnterReadAfter(call, out isOwn) : new Call(null, TimeSpan.Zero, 0);
            string? target = isOwn || !hasEnded ? request.TargetWaiting(TimeSpan.Zero) : null;
            ReadOnlyMemory<byte> answer = await AnswerAsync(read, request, target).ConfigureAwait(false);
            Task<ReadOnlyMemory<byte>> waited = call.Answer.Task;
            return waited.IsCompletedSuccessfully ? WithHigherIndex(answer, await waited.ConfigureAwait(false)) : answer;
        }
    }

    /// <summary>
    /// Returns the answer to the wait if it has the body of the read after it, and a higher index. Only the call that has waited learns
    /// of a change of rights.
    /// </summary>
    private static ReadOnlyMemory<byte> WithHigherIndex(ReadOnlyMemory<byte> read, ReadOnlyMemory<byte> waited)
    {
        static long IndexOf(HeaderList headers) =>
            long.TryParse(headers.First(HeaderNames.Index), CultureInfo.InvariantCulture, out long index) ? index : 0;

        (int status, HeaderList headers, int body) = ForwardedCodec.ReadAnswer(read.Span);
        (int waitedStatus, HeaderList waitedHeaders, int waitedBody) = ForwardedCodec.ReadAnswer(waited.Span);
        bool isHigher = status == waitedStatus && IndexOf(waitedHeaders) > IndexOf(headers);
        return isHigher && read.Span[body..].SequenceEqual(waited.Span[waitedBody..]) ? waited : read;
    }

    /// <summary>
    /// All that a server sees of a request, but for its wait and its program's name. The address is part of the client that fairness
    /// counts. A traced request has a header that no other has, so its trace reaches the server.
    /// </summary>
    private static string KeyOf(ApiRequest request)
    {
        var key = new StringBuilder();
        key.Append(CultureInfo.InvariantCulture, $"{request.RemoteAddress} {request.EncodedPath}?{request.Query.Without("wait")}");
        foreach ((string name, string value) in request.RequestHeaders.All)
        {
            if (ForwardedCodec.IsForwarded(name) && !name.Equals("User-Agent", StringComparison.OrdinalIgnoreCase))
                key.Append(CultureInfo.InvariantCulture, $"\n{name}:{value.Length}:{value}");
        }

        return key.ToString();
    }

    private Call Enter(string key, TimeSpan wait, long now, out bool isOwn)
    {
        lock (_gate)
        {
            isOwn = !_waiting.TryGetValue(key, out Call? call);
            if (call is null)
                return _waiting[key] = new Call(key, wait, now);
            call.Users++;
            return call;
        }
    }

    /// <summary>All who joined a call did so before it ended, and so before this read begins.</summary>
    private Call EnterReadAfter(Call ended, out bool isOwn)
    {
        lock (_gate)
        {
            isOwn = ended.Read is not { IsAbandoned: false };
            if (isOwn)
                return ended.Read = new Call(null, TimeSpan.Zero, 0);
            ended.Read!.Users++;
            return ended.Read;
        }
    }

    /// <summary>Waits for the answer of a call. With a target, it sends the call first.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Call call, ApiRequest request, string? target)
    {
        try
        {
            if (target is not null)
                Duties.OfProcess.Track("shared wait", RunAsync(call, request, target));
            return await call.Answer.Task.WaitAsync(request.Aborted).ConfigureAwait(false);
        }
        finally
        {
            Leave(call);
        }
    }

    /// <summary>The call may outlast the request, which is only used before the first await.</summary>
    private async Task RunAsync(Call call, ApiRequest request, string target)
    {
        try
        {
            var encoded = new ArrayBufferWriter<byte>(512);
            ForwardedCodec.Write(encoded, request.AgentNode, request.RemoteAddress, "GET", target, request.RequestHeaders, []);
            TimeSpan wait = RequestForwarder.LongestWait(call.Wait);
            ReadOnlyMemory<byte> answer = await ask(encoded.WrittenMemory, isRead: true, wait, call.Abandoned.Token).ConfigureAwait(false);
            Close(call);
            call.Answer.SetResult(answer);
        }
        catch (OperationCanceledException) when (call.Abandoned.IsCancellationRequested)
        {
            // No request waits for the answer.
        }
#pragma warning disable CA1031 // The requests that wait receive every error.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Close(call);
            call.Answer.SetException(failure);
        }
    }

    /// <summary>The last request that leaves a running call cancels it.</summary>
    private void Leave(Call call)
    {
        lock (_gate)
        {
            if (--call.Users > 0 || call.Answer.Task.IsCompleted)
                return;
            call.IsAbandoned = true;
            Close(call);
        }

        call.Abandoned.Cancel();
    }

    /// <summary>Lets no more requests join.</summary>
    private void Close(Call call)
    {
        lock (_gate)
        {
            if (call.Key is { } key && _waiting.GetValueOrDefault(key) == call)
                _waiting.Remove(key);
        }
    }

    /// <summary>A call to a server. It has no key if it does not wait.</summary>
    private sealed class Call(string? key, TimeSpan wait, long begunAt)
    {
        public string? Key => key;

        public TimeSpan Wait => wait;

        public long BegunAt => begunAt;

        public TaskCompletionSource<ReadOnlyMemory<byte>> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Never disposed: it holds neither timer nor handle.</summary>
        public CancellationTokenSource Abandoned { get; } = new();

        public int Users { get; set; } = 1;

        public bool IsAbandoned { get; set; }

        /// <summary>The call that answers those who joined this one.</summary>
        public Call? Read { get; set; }
    }
}
