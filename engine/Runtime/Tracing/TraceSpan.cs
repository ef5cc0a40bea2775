using System.Diagnostics;

namespace Praetor.Runtime.Tracing;

/// <summary>The role of a span. The values are those of OTLP.</summary>
public enum SpanKind
{
    /// <summary>Work inside this agent.</summary>
    Internal = 1,

    /// <summary>A request that this agent answers.</summary>
    Server = 2,

    /// <summary>A request to another agent.</summary>
    Client = 3,
}

/// <summary>A fact about a span: a text, or a number if <paramref name="Text"/> is null.</summary>
public sealed record SpanTag(string Key, string? Text, long Number = 0);

/// <summary>One timed step of a traced request; <see cref="Dispose"/> ends it. Any thread may begin children. All else belongs to the owner.</summary>
public sealed class TraceSpan : IDisposable
{
    /// <summary>Limit of spans below one request on one agent. A stream of events would add spans without end.</summary>
    public const int MaxChildren = 64;

    /// <summary>Null until the process traces its first request, so that <see cref="Current"/> is only a null check.</summary>
    private static AsyncLocal<TraceSpan?>? s_current;

    private readonly Tracer _tracer;
    private readonly TraceSpan _request;
    private readonly long _begun;
    private readonly List<SpanTag> _tags = [];
    private long _children;
    private volatile bool _hasEnded;

    internal TraceSpan(Tracer tracer, string name, string traceId, string parentId, DateTimeOffset start)
    {
        (_tracer, _request, _begun) = (tracer, this, Stopwatch.GetTimestamp());
        (Name, Kind, TraceId, Id, ParentId, Start) = (name, SpanKind.Server, traceId, tracer.NewSpanId(), parentId, start);
    }

    /// <summary>The start is relative to that of the parent, so a step of the wall clock cannot reorder the spans of a request.</summary>
    private TraceSpan(TraceSpan parent, string name, SpanKind kind, long begun)
        : this(parent._tracer, name, parent.TraceId, parent.Id, parent.Start + Stopwatch.GetElapsedTime(parent._begun, begun)) =>
        (_request, _begun, Kind) = (parent._request, begun, kind);

    /// <summary>The span of the traced request that the calling code serves, or null. Work that outlives its request, such as a new check, has none.</summary>
    public static TraceSpan? Current => s_current?.Value is { _hasEnded: false } span ? span : null;

    /// <summary>Name of the step.</summary>
    public string Name { get; set; }

    /// <summary>Role of the step.</summary>
    public SpanKind Kind { get; }

    /// <summary>Id of the trace, in hexadecimal.</summary>
    public string TraceId { get; }

    /// <summary>Id of the span, in hexadecimal.</summary>
    public string Id { get; }

    /// <summary>Id of the parent; empty for the first span of a trace.</summary>
    public string ParentId { get; }

    /// <summary>Time of the start.</summary>
    public DateTimeOffset Start { get; }

    /// <summary>Time of the end.</summary>
    public DateTimeOffset End { get; private set; }

    /// <summary>True if the step has failed. There is no text, because errors quote keys and values.</summary>
    public bool HasFailed { get; set; }

    /// <summary>Facts about the step.</summary>
    public IReadOnlyList<SpanTag> Tags => _tags;

    /// <summary>Makes this span <see cref="Current"/> until the calling async method returns.</summary>
    public void MakeCurrent() => LazyInitializer.EnsureInitialized(ref s_current, static () => new()).Value = this;

    /// <summary>Begins a step of <see cref="Current"/> that hides all further steps until the calling async method returns.</summary>
    public static TraceSpan? BeginLeaf(string name)
    {
        if (Current is not { } parent)
            return null;
        s_current!.Value = null;
        return parent.Child(name);
    }

    /// <summary>Begins a step of this span; null above <see cref="MaxChildren"/>.</summary>
    /// <param name="name">Name of the step.</param>
    /// <param name="kind">Role of the step.</param>
    /// <param name="begun">Timestamp of <see cref="Stopwatch"/> for a step that has begun earlier.</param>
    public TraceSpan? Child(string name, SpanKind kind = SpanKind.Internal, long? begun = null) =>
        Interlocked.Increment(ref _request._children) > MaxChildren ? null : new TraceSpan(this, name, kind, begun ?? Stopwatch.GetTimestamp());

    /// <summary>Adds a text. It must not be one that a client has chosen.</summary>
    public TraceSpan With(string key, string text)
    {
        _tags.Add(new SpanTag(key, text));
        return this;
    }

    /// <summary>Adds a number.</summary>
    public TraceSpan With(string key, long number)
    {
        _tags.Add(new SpanTag(key, null, number));
        return this;
    }

    /// <summary>Ends the span and passes it to the exporter. It must not change afterwards.</summary>
    public void Dispose()
    {
        if (_hasEnded)
            return;
        End = Start + Stopwatch.GetElapsedTime(_begun);
        _hasEnded = true;
        _tracer.Export(this);
    }
}
