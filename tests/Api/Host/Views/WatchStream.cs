using System.Globalization;
using System.Net;
using System.Text.Json;

namespace Praetor.Tests.Host.Views;

/// <summary>One event of <c>/v1/watch</c>.</summary>
internal sealed record WatchEvent(long Id, string Kind, string Text)
{
    public JsonElement Data => JsonDocument.Parse(Text).RootElement;
}

/// <summary>A client of <c>/v1/watch</c>.</summary>
internal sealed class WatchStream(HttpClient http, HttpResponseMessage response, StreamReader lines) : IAsyncDisposable
{
    public static async Task<WatchStream> OpenAsync(HostedAgent agent, string path, string? lastEvent = null, string? token = null)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        var http = new HttpClient { BaseAddress = new Uri($"http://{agent.Address}:8500"), Timeout = Timeout.InfiniteTimeSpan };
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        if (lastEvent is not null)
            request.Headers.Add("Last-Event-ID", lastEvent);
        if (token is not null)
            request.Headers.Add("X-Consul-Token", token);
        HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        Assert.Equal((HttpStatusCode.OK, "text/event-stream"), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        return new WatchStream(http, response, new StreamReader(await response.Content.ReadAsStreamAsync(cancellation)));
    }

    /// <exception cref="EndOfStreamException">The agent has ended the stream.</exception>
    public async Task<WatchEvent> NextAsync()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        (long id, string kind, string data) = (-1, "", "");
        while (true)
        {
            string line = await lines.ReadLineAsync(patience.Token) ?? throw new EndOfStreamException();
            if (line.StartsWith("id: ", StringComparison.Ordinal))
                id = long.Parse(line[4..], CultureInfo.InvariantCulture);
            else if (line.StartsWith("event: ", StringComparison.Ordinal))
                kind = line[7..];
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
                data += line[6..];
            else if (line.Length == 0 && kind.Length > 0)
                return new WatchEvent(id, kind, data);
        }
    }

    public ValueTask DisposeAsync()
    {
        lines.Dispose();
        response.Dispose();
        http.Dispose();
        return ValueTask.CompletedTask;
    }
}
