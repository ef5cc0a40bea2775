using Praetor.Runtime.Tracing;

namespace Praetor.Api.Http.Pipeline;

/// <summary>The spans of HTTP requests, with the names of OpenTelemetry's conventions. They hold the route and never the path, which can be a secret. Stateless.</summary>
internal static class RequestTraces
{
    /// <summary>Begins the span of a request; null if it is not traced.</summary>
    public static TraceSpan? Begin(Tracer tracer, ApiRequest request)
    {
        string? parent = OnlyParent(request);
        // The background reads of agents start no traces.
        if (parent is null && request.IsOfAgent)
            return null;
        string? method = request.Method is "GET" or "PUT" or "POST" or "DELETE" or "HEAD" or "OPTIONS" or "PATCH" ? request.Method : null;
        return tracer.Begin(method ?? "HTTP", new TraceParent(parent))?.With("http.request.method", method ?? "_OTHER");
    }

    /// <summary>Names the span of a request after its route.</summary>
    public static void SetRoute(this TraceSpan span, Route route)
    {
        string template = route.Path.EndsWith('/') ? route.Path + "*" : route.Path;
        span.With("http.route", template).Name += " " + template;
    }

    /// <summary>Answers a request within its span.</summary>
    public static async Task RunAsync(ApiRequest request, TraceSpan span, Func<ApiRequest, Task> answer)
    {
        request.Trace = span;
        span.MakeCurrent();
        span.HasFailed = true;
        try
        {
            await answer(request).ConfigureAwait(false);
            span.HasFailed = request.AnsweredStatus >= 500;
            if (request.HasResponseStarted || !request.Aborted.IsCancellationRequested)
                span.With("http.response.status_code", request.AnsweredStatus);
        }
        finally
        {
            request.Trace = null;
            span.Dispose();
        }
    }

    /// <summary>Begins the span of forwarding a request, and names it in the header. An agent without traces leaves the header of the client.</summary>
    public static TraceSpan? BeginForward(ApiRequest request, bool isForeign)
    {
        if (request.Services.Tracer is null)
            return null;
        TraceSpan? span = request.Trace?.Child(isForeign ? "forward to datacenter" : "forward to server", SpanKind.Client);
        request.RequestHeaders.Set(HeaderNames.TraceParent, span is null ? TraceParent.NotSampled : TraceParent.Of(span));
        return span;
    }

    /// <summary>A repeated header is invalid.</summary>
    private static string? OnlyParent(ApiRequest request) =>
        request.RequestHeaders.Find(HeaderNames.TraceParent, "\n") is { } all && !all.Contains('\n') ? all : null;
}
