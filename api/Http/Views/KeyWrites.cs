using System.Buffers;
using System.Globalization;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Watch;
using Praetor.Core.Background;
using Praetor.Core.Views.Following;
using Praetor.Runtime;

namespace Praetor.Api.Http.Views;

/// <summary>
/// Fetches the events of watched keys. A view has only the newest value of a key, but a stream leaves out no write. So when a view has
/// changed, one call asks a server for the writes, and all streams of the view send its answer. Thread-safe.
/// </summary>
/// <param name="ask">Sends a request.</param>
internal sealed class KeyWrites(ForwardedAsk ask)
{
    /// <summary>Answers are kept for streams that are a little behind, up to this size in all.</summary>
    private const int MaxKeptBytes = 4 * 1024 * 1024;

    /// <summary>Memory of an answer besides its events.</summary>
    private const int EntryBytes = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<Start, Call> _calls = [];
    private readonly Queue<Call> _kept = new();
    private long _keptBytes;
    private long _begun;

    /// <summary>
    /// Returns <see cref="WatchLoop.SendChanges"/> for a stream. It throws <see cref="ViewUnavailableException"/> if only a server's stream
    /// can go on. It shares only calls that begin from now on: an older answer may have a value that was purged since.
    /// </summary>
    public Func<long, long, ValueTask<long?>> SenderFor(WatchEvents events, View view)
    {
        long before = Interlocked.Read(ref _begun);
        return (after, through) => SendAsync(events, new Start(view, after), through, before);
    }

    private async ValueTask<long?> SendAsync(WatchEvents events, Start start, long through, long before)
    {
        Call call = Enter(events.Request, start, through, before);
        Answer answer = await call.Answer.Task.WaitAsync(events.Request.Aborted).ConfigureAwait(false);
        // The server does not know the writes, or there are none. The latter may hold for a shorter span only.
        if (answer.Status == 410)
            return call.Through < through ? await SendAsync(events, start, through, call.Number).ConfigureAwait(false) : null;
        return answer.Status == 200 && await events.TrySendEncodedAsync(answer.Events).ConfigureAwait(false)
            ? call.Through
            : throw new ViewUnavailableException();
    }

    /// <summary>Streams that start at one index share a call wherever it ends, so they stay together.</summary>
    private Call Enter(ApiRequest request, Start start, long through, long before)
    {
        Call? call;
        lock (_gate)
        {
            if (_calls.TryGetValue(start, out call) && call.Number > before)
                return call;
            _calls[start] = call = new Call(start, through, Interlocked.Increment(ref _begun));
        }

        Duties.OfProcess.Track("key writes", RunAsync(call, Encode(request, call)));
        return call;
    }

    private static ReadOnlyMemory<byte> Encode(ApiRequest request, Call call)
    {
        var headers = ForwardedCodec.HeadersOf(call.Start.View.Token);
        headers.Set(WatchEndpoints.LastEventId, string.Create(CultureInfo.InvariantCulture, $"{call.Start.After}-{call.Through}"));
        (string type, string name) = request.Query.Get("type") == "key" ? ("key", "key") : ("keyprefix", "prefix");
        string target = $"{WatchEndpoints.Path}?type={type}&{name}={Uri.EscapeDataString(request.Query.Get(name))}";
        var encoded = new ArrayBufferWriter<byte>(512);
        ForwardedCodec.Write(encoded, request.AgentNode, request.RemoteAddress, "GET", target, headers, []);
        return encoded.WrittenMemory;
    }

    /// <summary>The call may outlast the stream that began it.</summary>
    private async Task RunAsync(Call call, ReadOnlyMemory<byte> request)
    {
        var answer = new Answer(500, default);
        try
        {
            ReadOnlyMemory<byte> encoded = await ask(request, isRead: true, TimeSpan.Zero, CancellationToken.None).ConfigureAwait(false);
            (int status, _, int body) = ForwardedCodec.ReadAnswer(encoded.Span);
            answer = new Answer(status, status == 200 ? encoded[body..] : default);
        }
        catch (Exception lost) when (lost is IOException or OverloadedException)
        {
            // Each stream asks a server by itself, and ends if that fails, too.
        }
        finally
        {
            Keep(call, answer);
            call.Answer.SetResult(answer);
        }
    }

    private void Keep(Call call, Answer answer)
    {
        lock (_gate)
        {
            call.Bytes = EntryBytes + answer.Events.Length;
            _keptBytes += call.Bytes;
            _kept.Enqueue(call);
            while (_keptBytes > MaxKeptBytes)
            {
                Call oldest = _kept.Dequeue();
                _keptBytes -= oldest.Bytes;
                if (_calls.GetValueOrDefault(oldest.Start) == oldest)
                    _calls.Remove(oldest.Start);
            }
        }
    }

    private sealed record Start(View View, long After);

    private sealed record Answer(int Status, ReadOnlyMemory<byte> Events);

    private sealed class Call(Start start, long through, long number)
    {
        public Start Start => start;

        public long Through => through;

        /// <summary>Counts the calls from 1.</summary>
        public long Number => number;

        public long Bytes { get; set; }

        public TaskCompletionSource<Answer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
