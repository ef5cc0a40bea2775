using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Praetor.Tests.Browser;

/// <summary>A reverse proxy as companies have it, for reads: the agent is below /tools/consul and knows nothing of that.</summary>
internal sealed class PrefixProxy : IAsyncDisposable
{
    private const string Prefix = "/tools/consul";

    private readonly HttpClient _client = new(new SocketsHttpHandler { AllowAutoRedirect = false }) { Timeout = Timeout.InfiniteTimeSpan };
    private readonly WebApplication _server;
    private readonly Uri _target;
    private int _openStreams;

    private PrefixProxy(Uri target)
    {
        _target = target;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(ForwardAsync);
    }

    public string Ui => $"{_server.Urls.First()}{Prefix}/ui/";

    /// <summary>Number of streams that the UI holds.</summary>
    public int OpenStreams => Volatile.Read(ref _openStreams);

    public static async Task<PrefixProxy> StartAsync(Uri target)
    {
        var proxy = new PrefixProxy(target);
        await proxy._server.StartAsync();
        return proxy;
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
    }

    private async Task ForwardAsync(HttpContext context)
    {
        string path = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        if (!path.StartsWith($"{Prefix}/", StringComparison.Ordinal))
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        bool isStream = path.Contains("/internal/ui/live", StringComparison.Ordinal);
        using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), new Uri(_target, path[Prefix.Length..]));
        request.Headers.Add("X-Consul-Token", context.Request.Headers["X-Consul-Token"].ToString());
        if (isStream)
            Interlocked.Increment(ref _openStreams);
        try
        {
            using HttpResponseMessage answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, context.RequestAborted);
            context.Response.StatusCode = (int)answer.StatusCode;
            foreach ((string name, IEnumerable<string> values) in answer.Headers.Concat(answer.Content.Headers).Where(static header => header.Key != "Transfer-Encoding"))
                context.Response.Headers[name] = values.ToArray();
            await using Stream body = await answer.Content.ReadAsStreamAsync(context.RequestAborted);
            byte[] buffer = new byte[16 * 1024];
            while (await body.ReadAsync(buffer, context.RequestAborted) is int count and > 0)
            {
                await context.Response.Body.WriteAsync(buffer.AsMemory(0, count), context.RequestAborted);
                await context.Response.Body.FlushAsync(context.RequestAborted);
            }
        }
        catch (OperationCanceledException)
        {
            // The browser has left.
        }
        finally
        {
            if (isStream)
                Interlocked.Decrement(ref _openStreams);
        }
    }
}
