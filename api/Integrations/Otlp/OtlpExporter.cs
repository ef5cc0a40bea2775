using System.Diagnostics.Metrics;
using System.Net.Http.Headers;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime;
using Praetor.Runtime.Outbound;
using Praetor.Runtime.Tracing;

namespace Praetor.Api.Integrations.Otlp;

/// <summary>Where spans go.</summary>
/// <param name="Url">URL of the collector, with its path.</param>
/// <param name="Headers">Headers of each request. Secret.</param>
/// <param name="Resource">Describes this agent.</param>
internal sealed record OtlpOptions(Uri Url, IReadOnlyDictionary<string, string> Headers, IReadOnlyList<SpanTag> Resource);

/// <summary>
/// Posts spans to a collector, one batch at a time, and repeats a post that may succeed later. Lost spans are counted. Thread-safe.
/// </summary>
internal sealed partial class OtlpExporter : IAsyncDisposable
{
    /// <summary>Limit of waiting spans, which hold about 2 MB.</summary>
    public const int MaxQueued = 4096;

    /// <summary>Posts of one batch. The pauses between them add up to about half a minute, unless the collector asks for more.</summary>
    public const int MaxAttempts = 6;

    private const int MaxBatch = 512;

    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) { Jitter = (0.75, 1.25) };
    private static readonly TimeSpan s_gathering = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>A dead collector delays the end of the agent by this time at most.</summary>
    private static readonly TimeSpan s_drainLimit = TimeSpan.FromSeconds(1);

    /// <summary>A quiet agent may not post again for long, so one lost batch must not stay a failure.</summary>
    private readonly DutyState _posting = new("traces") { Lapse = TimeSpan.FromMinutes(2) };

    private readonly Channel<TraceSpan> _queue = Channel.CreateBounded<TraceSpan>(MaxQueued);
    private readonly Duties _duties;
    private readonly LogPace _failures = new(1, pauseMs: 60_000);
    private readonly HttpMessageInvoker _http =
        new HttpClientFactory(ProxyUse.Environment) { Tune = static handler => handler.ConnectTimeout = s_timeout }.CreateInvoker();

    private readonly OtlpOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Task _sending;
    private long _dropped;

    /// <summary>Starts to send.</summary>
    public OtlpExporter(OtlpOptions options, TimeProvider time, ILogger log, Meter? meter)
    {
        _duties = new Duties(time);
        (_options, _time, _log) = (options, time, log);
        meter?.CreateObservableGauge("traces.dropped", () => Dropped); // Gauge: Spans lost since the start.
        _sending = _duties.Loop("traces", _ => SendAllAsync());
    }

    /// <summary>Number of spans lost since the start.</summary>
    public long Dropped => Volatile.Read(ref _dropped);

    /// <summary>Queues a span. Never waits.</summary>
    public void Add(TraceSpan span)
    {
        if (!_queue.Writer.TryWrite(span))
            Interlocked.Increment(ref _dropped);
    }

    /// <summary>Sends the queued spans and stops.</summary>
    public async ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        await _sending.WithinAsync(s_drainLimit, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _duties.DisposeAsync().ConfigureAwait(false);
        _http.Dispose();
    }

    private async Task SendAllAsync()
    {
        while (await _queue.Reader.WaitToReadAsync(_duties.Stopping).ConfigureAwait(false))
        {
            // No client waits for this, and a post for each span would cost more than the traced request.
            if (_queue.Reader.Count < MaxBatch)
                await _time.Delay(s_gathering, _duties.Stopping).ConfigureAwait(false);
            var batch = new List<TraceSpan>();
            while (batch.Count < MaxBatch && _queue.Reader.TryRead(out TraceSpan? span))
                batch.Add(span);
            await SendAsync(batch).ConfigureAwait(false);
        }
    }

    private async Task SendAsync(List<TraceSpan> batch)
    {
        byte[] body = OtlpJson.Encode(_options.Resource, batch);
        for (int attempt = 1; ; attempt++)
        {
            OtlpAnswer answer = await PostAsync(body).ConfigureAwait(false);
            _posting.Set(answer.Error);
            bool repeats = answer.RetryAfter is not null && attempt < MaxAttempts;
            long dropped = Interlocked.Add(ref _dropped, repeats ? 0 : Math.Min(answer.Rejected, batch.Count));
            if (answer.Error is { } error && _failures.MayWrite(0, (long)_time.GetElapsedTime(0).TotalMilliseconds, out _))
                LogFailed(_log, dropped, error);
            if (!repeats)
                return;
            TimeSpan pause = s_backoff.After(attempt, Random.Shared.NextDouble());
            long ticks = Math.Clamp(answer.RetryAfter!.Value.Ticks, pause.Ticks, s_backoff.Longest.Ticks);
            await _time.Delay(TimeSpan.FromTicks(ticks), _duties.Stopping).ConfigureAwait(false);
        }
    }

    private async Task<OtlpAnswer> PostAsync(byte[] body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _options.Url) { Content = new ByteArrayContent(body) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        foreach ((string name, string value) in _options.Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using var late = _time.Deadline(s_timeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, _duties.Stopping);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, either.Token).ConfigureAwait(false);
            return await OtlpAnswer.ReadAsync(response, _time.GetUtcNow(), either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            string error = failure is HttpRequestException ? failure.GetBaseException().Message : "no answer in time";
            return new OtlpAnswer(error, OtlpAnswer.All, RetryAfter: TimeSpan.Zero);
        }
    }

    [LoggerMessage(14600, LogLevel.Warning, "The collector does not take traces: dropped_spans={Dropped} error={Error}")]
    private static partial void LogFailed(ILogger logger, long dropped, string error);
}
