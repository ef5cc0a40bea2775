using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Move.Servers;
using Praetor.Core.Background;
using Praetor.Core.Move;

namespace Praetor.Api.Move;

/// <summary>Which requests wait at the front.</summary>
internal enum HoldKind
{
    None,

    /// <summary>All but the updates of TTL checks, which Consul takes without a leader.</summary>
    Most,

    /// <summary>Consul is about to be killed, or is dead.</summary>
    All,
}

/// <summary>Passes a request to Consul, holds it, answers it from the survivor, or gives it to Praetor (move 4). Thread-safe.</summary>
/// <param name="consul">Passes a request on. False if the token has interrupted it, and it can be sent again.</param>
/// <param name="time">Clock.</param>
internal sealed class Hold(Func<ApiRequest, CancellationToken, ValueTask<bool>> consul, TimeProvider time)
{
    private const long RetryMs = 100;

    private static readonly TimeSpan s_drainLimit = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private volatile Period _now = new(HoldKind.None, null);
    private int _writes;
    private int _ttlUpdates;
    private long _heardAt = time.GetTimestamp();

    /// <summary>True while any request waits.</summary>
    public bool IsHolding => _now.Kind != HoldKind.None;

    /// <summary>Takes a <see cref="HeldRead"/> to the leader. Optional.</summary>
    public Func<MoveRequest, CancellationToken, Task<MoveAnswer>>? Survivor { get; set; }

    /// <summary>True while Consul starts after an abort. It may ask this front about itself, and must not wait for that.</summary>
    public bool IsRestarting { get; set; }

    /// <summary>Call it when the leader of a running attempt has answered. Requests that watch no lock then wait on.</summary>
    public void NoteContact() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    /// <summary>Answers a request.</summary>
    /// <exception cref="IOException">It has waited too long, or Consul has failed.</exception>
    public async ValueTask AnswerAsync(ApiRequest request)
    {
        (bool isTtl, bool isWrite) = (IsTtlUpdate(request), request.Method is not ("GET" or "HEAD"));
        for (Held? held = null; ;)
        {
            Period now = _now;
            if (now.Praetor is { } praetor)
            {
                await praetor(request).ConfigureAwait(false);
                return;
            }

            if ((now.Kind == HoldKind.All || (now.Kind == HoldKind.Most && !isTtl))
                && !(IsRestarting && request.EncodedPath is "/v1/agent/self"))
            {
                if (await WaitAsync(request, held ??= new Held(time.GetTimestamp()), now.Ended.Token).ConfigureAwait(false))
                    return;
                continue;
            }

            if (isWrite)
                Interlocked.Increment(ref isTtl ? ref _ttlUpdates : ref _writes);
            try
            {
                // A drain that began in between has not counted this write.
                if (now == _now && await consul(request, now.Ended.Token).ConfigureAwait(false))
                    return;
            }
            finally
            {
                if (isWrite)
                    Interlocked.Decrement(ref isTtl ? ref _ttlUpdates : ref _writes);
            }
        }
    }

    /// <summary>Holds other requests from now on. Reads that wait at Consul come back.</summary>
    public void Set(HoldKind kind) => Begin(new Period(kind, null));

    /// <summary>Gives all requests to Praetor, for good.</summary>
    public void Release(ApiHandler praetor) => Begin(new Period(HoldKind.None, praetor));

    /// <summary>Waits for a moment until Consul has answered the writes of those kinds that are held now.</summary>
    public async Task DrainAsync()
    {
        bool IsBusy() => Volatile.Read(ref _writes) > 0 || (_now.Kind == HoldKind.All && Volatile.Read(ref _ttlUpdates) > 0);
        Interlocked.MemoryBarrier();
        for (long begun = time.GetTimestamp(); IsBusy() && time.GetElapsedTime(begun) < s_drainLimit;)
            await time.Delay(TimeSpan.FromMilliseconds(1)).ConfigureAwait(false);
    }

    private static bool IsTtlUpdate(ApiRequest request) =>
        request.EncodedPath is var path && path.StartsWith("/v1/agent/check/", StringComparison.Ordinal)
        && path["/v1/agent/check/".Length..] is var rest && rest.IndexOf('/') is > 0 and int slash
        && rest[..slash] is "pass" or "warn" or "fail" or "update";

    /// <summary>Returns true if the survivor has answered, and false at the end of the period.</summary>
    private async Task<bool> WaitAsync(ApiRequest request, Held held, CancellationToken ended)
    {
        long MsSince(long timestamp) => (long)time.GetElapsedTime(timestamp).TotalMilliseconds;
        HeldRead? asked = Survivor is null ? null : HeldRead.Of(request);
        CancellationToken gone = request.ClientGone;
        while (true)
        {
            // A caller that has given up may have sent a newer write.
            bool isGone = MsSince(held.Since) >= HostDuty.RequestLimitMs && gone.IsCancellationRequested;
            if (ended.IsCancellationRequested && !isGone)
                return false;
            (HeldRead? read, bool watchesLock) = held.IsTooLong ? (null, false) : (asked, HeldRead.WatchesLock(request));
            long leftMs = HostDuty.PatienceMs(watchesLock, MsSince(held.CheckedAt), MsSince(Volatile.Read(ref _heardAt)));
            if (leftMs <= 0 || isGone)
                throw new IOException("No cluster leader: the switch from Consul to Praetor is under way. The request was not carried out");
            // Most holds end before the thousands of blocking reads are due.
            long waitMs = read is null ? leftMs : read.WaitMs - MsSince(held.Since);
            long dueMs = read is not null && watchesLock ? Math.Min(waitMs, HostDuty.RecheckMs - MsSince(held.CheckedAt)) : waitMs;
            long askedAt = time.GetTimestamp();
            if (dueMs > 0 || await AskAsync(read!, leftMs, ended).ConfigureAwait(false) is not { } answer)
            {
                await time.Delay(TimeSpan.FromMilliseconds(Math.Min(dueMs > 0 ? dueMs : RetryMs, leftMs)), ended)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (answer.Status == HeldAnswer.TooLong.Status)
            {
                held.IsTooLong = true;
            }
            else if (waitMs > 0 && answer.Headers.First(HeaderNames.Index) == read!.Index)
            {
                held.CheckedAt = askedAt;
            }
            else
            {
                request.Answer.Take(answer.Headers);
                await request.SendAsync(answer.Status, null, answer.Body).ConfigureAwait(false);
                return true;
            }
        }
    }

    private async Task<HeldAnswer?> AskAsync(HeldRead read, long limitMs, CancellationToken ended)
    {
        using var timer = time.Deadline(TimeSpan.FromMilliseconds(limitMs));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, ended);
        try
        {
            MoveAnswer answer = await Survivor!(read.Question, limit.Token).ConfigureAwait(false);
            return answer.Status == 200 ? HeldAnswer.Decode(answer.Body) : null;
        }
        catch (Exception silent) when (MoveControl.IsExpected(silent))
        {
            return null;
        }
    }

    private void Begin(Period next)
    {
        Period before;
        lock (_gate)
        {
            before = _now;
            if (before.Praetor is not null || (before.Kind == next.Kind && next.Praetor is null))
                return;
            _now = next;
        }

        before.Ended.Cancel();
    }

    private sealed record Held(long Since)
    {
        public long CheckedAt { get; set; } = Since;

        public bool IsTooLong { get; set; }
    }

    private sealed class Period(HoldKind kind, ApiHandler? praetor)
    {
        public HoldKind Kind => kind;

        public ApiHandler? Praetor => praetor;

        public CancellationTokenSource Ended { get; } = new();
    }
}
