using Praetor.Runtime.Tracing;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tracing;

public sealed class TracerTests
{
    private const string Trace = "0123456789abcdef0123456789abcdef";
    private const string Ids = Trace + "-00000000000000ca";
    private const string Sampled = $"00-{Ids}-01";

    private readonly ManualTime _time = new();
    private readonly List<TraceSpan> _ended = [];

    [Theory]
    [InlineData(Sampled, "continued")]
    [InlineData($"00-{Ids}-0b", "continued")]
    [InlineData($"01-{Ids}-01-more", "continued")]
    [InlineData($"00-{Ids}-02", "none")]
    [InlineData(TraceParent.NotSampled, "none")]
    [InlineData("", "new")]
    [InlineData($"00-{Ids}-1", "new")]
    [InlineData($"00-{Ids}-x1", "new")]
    [InlineData($"00-{Ids}-01-more", "new")]
    [InlineData($"ff-{Ids}-01", "new")]
    [InlineData($"00-{Trace}-0000000000000000-01", "new")]
    [InlineData($"00-{Trace}-00000000000000CA-01", "new")]
    [InlineData("00-0123456789abcdef\n123456789abcdef-00000000000000ca-01", "new")]
    public void Only_a_valid_traceparent_decides(string header, string expected) =>
        Assert.Equal(expected, NewTracer(1).Begin("a", new TraceParent(header)) switch { null => "none", { ParentId: "" } => "new", { TraceId: Trace } => "continued", _ => "wrong" });

    [Fact]
    public void The_ratio_is_the_share_of_traced_requests() => Assert.InRange(CountTraced(NewTracer(0.05), ""), 30, 70);

    [Fact]
    public void Callers_cannot_force_more_traces_than_the_limit()
    {
        Tracer tracer = NewTracer(0);
        Assert.Equal(100, CountTraced(tracer, Sampled));
        _time.Advance(TimeSpan.FromSeconds(0.5));
        Assert.Equal(50, CountTraced(tracer, Sampled));
    }

    [Fact]
    public void A_request_that_is_not_sampled_allocates_nothing()
    {
        Tracer tracer = NewTracer(0);
        long bytes = AllocatedBytes.InSteadyState(() =>
        {
            CountTraced(tracer, Sampled);
            CountTraced(tracer, "");
        });

        // Less than the smallest object for each request.
        Assert.InRange(bytes, 0, 12_000);
    }

    [Fact]
    public void A_request_has_a_limited_number_of_spans()
    {
        TraceSpan? span = NewSpan();
        for (int i = 0; i < 1000; i++)
            (span = span?.Child("step"))?.Dispose();
        Assert.Equal(TraceSpan.MaxChildren, _ended.Count);
    }

    [Fact]
    public void Work_that_outlives_its_request_is_not_traced()
    {
        TraceSpan span = NewSpan();
        span.MakeCurrent();
        Assert.Same(span, TraceSpan.Current);
        span.Dispose();
        Assert.Null(TraceSpan.Current);
    }

    [Fact]
    public void A_sync_that_ends_after_the_answer_is_still_reported()
    {
        var entries = new TracedEntries();
        TraceSpan write = NewSpan();
        entries.Add(7, write);
        entries.Synced(6, 1, 0);
        entries.Committed(7);
        entries.Applied(8, 2, 0);
        write.Dispose();
        entries.Synced(8, 2, 0);
        Assert.Equal(["commit", "apply", "write", "log append and sync"], _ended.Select(static span => span.Name));
    }

    private static int CountTraced(Tracer tracer, string header)
    {
        int traced = 0;
        for (int i = 0; i < 1000; i++)
            traced += tracer.Begin("a", new TraceParent(header)) is null ? 0 : 1;
        return traced;
    }

    private Tracer NewTracer(double ratio) => new(ratio, 100, _ended.Add, new Random(1), _time);

    private TraceSpan NewSpan() => NewTracer(1).Begin("write", default)!;
}
