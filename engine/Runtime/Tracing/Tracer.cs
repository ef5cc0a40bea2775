namespace Praetor.Runtime.Tracing;

/// <summary>Decides which requests an agent traces, and begins their first span. An agent without traces has no tracer. Thread-safe.</summary>
/// <param name="sampleRatio">Share of the requests without a <see cref="TraceParent"/> that are traced, from 0 to 1.</param>
/// <param name="maxPerSecond">Limit of traced requests, including those whose callers ask for a trace.</param>
/// <param name="export">Receives each span at its end, also on the threads of consensus. Must not block.</param>
/// <param name="random">Source of samples and ids. Must be thread-safe.</param>
/// <param name="time">Clock.</param>
public sealed class Tracer(double sampleRatio, int maxPerSecond, Action<TraceSpan> export, Random random, TimeProvider time)
{
    private const int TraceIdDigits = 32;
    private const int SpanIdDigits = 16;

    private readonly TokenBucket _limit = new(maxPerSecond, maxPerSecond, time);

    /// <summary>Begins the span of a request that this agent has received; null if the request is not traced.</summary>
    public TraceSpan? Begin(string name, TraceParent parent)
    {
        bool hasParent = parent.IsValid;
        if (!(hasParent ? parent.IsSampled : random.NextDouble() < sampleRatio) || !_limit.TryTake())
            return null;
        return hasParent
            ? new TraceSpan(this, name, parent.TraceId.ToString(), parent.SpanId.ToString(), time.GetUtcNow())
            : new TraceSpan(this, name, random.GetHexString(TraceIdDigits, lowercase: true), "", time.GetUtcNow());
    }

    internal string NewSpanId() => random.GetHexString(SpanIdDigits, lowercase: true);

    internal void Export(TraceSpan span) => export(span);
}
