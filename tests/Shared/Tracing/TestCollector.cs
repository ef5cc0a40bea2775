using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Praetor.Tests.Tracing;

/// <summary>A span as a collector receives it, with <c>node.datacenter</c> of its agent.</summary>
internal sealed record ReceivedSpan(string Agent, JsonNode Json)
{
    public string this[string member] => Json[member]?.ToString() ?? "";
}

/// <summary>Receives OTLP/HTTP in JSON from senders that know its key.</summary>
internal sealed class TestCollector : IAsyncDisposable
{
    public const string Key = "collector-key";

    private readonly WebApplication _web;

    private TestCollector(WebApplication web) => _web = web;

    public string Url => _web.Urls.Single();

    public ConcurrentQueue<ReceivedSpan> Spans { get; } = new();

    public int Status { get; set; } = 200;

    public static async Task<TestCollector> StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var collector = new TestCollector(builder.Build());
        collector._web.Run(async http =>
        {
            Assert.Equal($"POST /v1/traces application/json {Key}", $"{http.Request.Method} {http.Request.Path} {http.Request.ContentType} {http.Request.Headers["Key"]}");
            http.Response.StatusCode = collector.Status;
            if (http.Response.StatusCode == 200)
                collector.Add((await JsonNode.ParseAsync(http.Request.Body))!["resourceSpans"]![0]!);
        });
        await collector._web.StartAsync();
        return collector;
    }

    /// <summary>Waits until a text is the expected one.</summary>
    public static async Task UntilAsync(string expected, Func<string> actual)
    {
        for (DateTime end = DateTime.UtcNow.AddSeconds(30); actual() != expected && DateTime.UtcNow < end;)
            await Task.Delay(20);
        Assert.Equal(expected, actual());
    }

    /// <summary>The spans below a parent as <c>name (children)</c>, sorted by name. The span of a received request names its agent.</summary>
    public string Tree(string trace, string parent) => string.Join(", ", Spans.Where(span => span["traceId"] == trace && span["parentSpanId"] == parent)
        .Select(span => (span["kind"] == "2" ? span.Agent + " " : "") + span["name"] + (Tree(trace, span["spanId"]) is { Length: > 0 } below ? $" ({below})" : ""))
        .Order(StringComparer.Ordinal));

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    private void Add(JsonNode sent)
    {
        string agent = string.Join('.', sent["resource"]!["attributes"]!.AsArray()
            .Where(static tag => (string?)tag!["key"] is "praetor.node" or "praetor.datacenter").Select(static tag => tag!["value"]!["stringValue"]));
        foreach (JsonNode? span in sent["scopeSpans"]![0]!["spans"]!.AsArray())
            Spans.Enqueue(new ReceivedSpan(agent, span!));
    }
}
