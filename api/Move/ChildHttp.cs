using System.Text;
using Praetor.Api.Http;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Move;

/// <summary>Passes requests to Consul, and its answers back as they arrive (cli 7.5). Thread-safe.</summary>
/// <param name="connections">The way to Consul.</param>
/// <param name="publicValue">Corrects a field of <c>agent/self</c>.</param>
/// <param name="reload">Follows a reload of Consul. Returns null or the error.</param>
internal sealed class ChildHttp(ChildConnections connections, Func<string, byte[]?> publicValue, Func<string?> reload)
{
    /// <summary>Answers a request. A write that Consul may have got is never sent again.</summary>
    /// <exception cref="IOException">Consul is not there, or its answer broke off.</exception>
    public async ValueTask PassAsync(ApiRequest request)
    {
        bool isSelf = request is { EncodedPath: "/v1/agent/self", Method: "GET" };
        if (isSelf)
            request.RequestHeaders.Remove("Accept-Encoding");
        // Only Consul knows which reads wait. At a limit, such a mark frees the places of clients that have gone.
        request.IsWait = true;
        CancellationToken gone = request.ClientGone;
        while (true)
        {
            ChildConnection? idle = connections.TakeIdle();
            ChildConnection child = idle ?? await connections.OpenAsync(request.Aborted).ConfigureAwait(false);
            bool isReusable = false;
            try
            {
                // The write of a client that has gone is still sent.
                bool isSent = await ChildRequest.SendAsync(request, child.Socket).ConfigureAwait(false);
                using (gone.UnsafeRegister(static socket => ((AcceptedSocket)socket!).Abort(), child.Socket))
                {
                    if (isSent && await child.ReadHeadAsync(request.Method).ConfigureAwait(false))
                    {
                        await AnswerAsync(request, child, isSelf).ConfigureAwait(false);
                    }
                    else
                    {
                        request.Aborted.ThrowIfCancellationRequested();
                        bool isHarmless = !isSent || request is { Method: "GET" or "HEAD", ContentLength: null or 0 };
                        if (idle is not null && isHarmless)
                            continue;
                        throw new IOException("the Consul agent behind Praetor closed the connection"
                            + (isHarmless ? "" : ": the request may have been carried out"));
                    }
                }

                isReusable = child.IsReusable && !gone.IsCancellationRequested;
                return;
            }
            catch (IOException) when (gone.IsCancellationRequested)
            {
                throw new OperationCanceledException(gone);
            }
            finally
            {
                if (isReusable)
                    connections.Return(child);
                else
                    child.Dispose();
            }
        }
    }

    /// <summary>True if Consul answers a request that needs no server.</summary>
    public async Task<bool> IsAliveAsync(CancellationToken limit) => await AskAsync("/", limit).ConfigureAwait(false) is not null;

    /// <summary>True if Consul knows a leader.</summary>
    public async Task<bool> HasLeaderAsync(CancellationToken limit) =>
        await AskAsync("/v1/status/leader", limit).ConfigureAwait(false) is [(byte)'"', not (byte)'"', ..];

    /// <summary>Returns the body; null without an answer.</summary>
    private async Task<byte[]?> AskAsync(string path, CancellationToken limit)
    {
        try
        {
            using ChildConnection child = await connections.OpenAsync(limit).ConfigureAwait(false);
            using CancellationTokenRegistration ending = limit.Register(child.Socket.Abort);
            using var body = new PooledBuffer();
            byte[] question = Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
            if (!await child.Socket.SendAsync(question).ConfigureAwait(false) || !await child.ReadHeadAsync("GET").ConfigureAwait(false))
                return null;
            await child.CopyBodyAsync(body).ConfigureAwait(false);
            return body.Span.ToArray();
        }
        catch (Exception silent) when (silent is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private ValueTask AnswerAsync(ApiRequest request, ChildConnection child, bool isSelf)
    {
        request.Answer.Take(child.Head.Headers);
        if (child.Head.Status == 200 && (isSelf || request is { EncodedPath: "/v1/agent/reload", Method: "PUT" }))
            return CompleteAsync(request, child, isSelf);
        request.Answer.ContentLength = child.Head.ContentLength;
        request.StartStream(child.Head.Status);
        return child.CopyBodyAsync(request.BodyWriter);
    }

    /// <summary>Answers the two requests in which the front has a part.</summary>
    private async ValueTask CompleteAsync(ApiRequest request, ChildConnection child, bool isSelf)
    {
        using PooledBuffer body = new(), corrected = new();
        await child.CopyBodyAsync(body).ConfigureAwait(false);
        await Task.Yield();
        if (isSelf)
            SelfAnswer.Correct(body.Span, publicValue, corrected);
        else if (reload() is { } error)
            throw new IOException($"Consul has reloaded, but Praetor in front of it has not: {error}");
        await request.SendAsync(200, null, (isSelf ? corrected : body).Memory).ConfigureAwait(false);
    }
}
