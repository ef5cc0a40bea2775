using System.Buffers;
using System.Globalization;
using Praetor.Api.Http;
using Praetor.Api.Move.Rehearsal;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Move;

/// <summary>Passes requests to Consul, and its answers back as they arrive (cli 7.5). Thread-safe.</summary>
/// <param name="connections">The way to Consul.</param>
/// <param name="publicValue">Corrects a field of <c>agent/self</c>.</param>
/// <param name="reload">Follows a reload of Consul. Returns null or the error.</param>
internal sealed class ChildHttp(ChildConnections connections, Func<string, byte[]?> publicValue, Func<string?> reload)
{
    /// <summary>Compares reads with Praetor's copy. Optional.</summary>
    public Sampler? Sampler { get; set; }

    /// <summary>Answers a request. A write that Consul may have got is never sent again.</summary>
    /// <param name="request">The request.</param>
    /// <param name="interrupted">Cancelled when a hold begins or ends. From then on, Consul's failures are hidden.</param>
    /// <returns>False if it was interrupted without an answer, and can be sent again.</returns>
    /// <exception cref="IOException">Consul is not there, or its answer broke off.</exception>
    public async ValueTask<bool> TryPassAsync(ApiRequest request, CancellationToken interrupted)
    {
        bool isSelf = request is { EncodedPath: "/v1/agent/self", Method: "GET" };
        bool isRead = request is { Method: "GET" or "HEAD", ContentLength: null or 0 };
        Sampler? sampler = Sampler is { } running && running.Wants(request) ? running : null;
        if (isSelf || sampler is not null)
            request.RequestHeaders.Remove("Accept-Encoding");
        // Only Consul knows which reads wait. At a limit, such a mark frees the places of clients that have gone.
        request.IsWait = true;
        CancellationToken gone = request.ClientGone;
        CancellationToken recalled = isRead && request.TargetChars.Length > request.PathLength ? interrupted : default;
        while (true)
        {
            ChildConnection? idle = connections.TakeIdle();
            if ((idle ?? await OpenAsync(request, isSelf, interrupted).ConfigureAwait(false)) is not { } child)
                return false;
            bool isReusable = false;
            try
            {
                // The write of a client that has gone is still sent.
                bool isSent = await ChildRequest.SendAsync(request, child.Socket).ConfigureAwait(false), isAnswered;
                using (gone.UnsafeRegister(Abort, child.Socket))
                {
                    using (recalled.UnsafeRegister(Abort, child.Socket))
                        isAnswered = isSent && await child.ReadHeadAsync(request.Method).ConfigureAwait(false);
                    bool isHarmless = !isSent || isRead;
                    if (isHarmless && interrupted.IsCancellationRequested)
                        return false;
                    if (!isAnswered)
                    {
                        request.Aborted.ThrowIfCancellationRequested();
                        if (idle is not null && isHarmless)
                            continue;
                        throw new IOException("the Consul agent behind Praetor closed the connection"
                            + (isHarmless ? "" : ": the request may have been carried out"));
                    }

                    await AnswerAsync(request, child, isSelf, sampler).ConfigureAwait(false);
                }

                isReusable = child.IsReusable && !gone.IsCancellationRequested;
                return true;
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

    private static void Abort(object? socket) => ((AcceptedSocket)socket!).Abort();

    /// <summary>Returns null if the wait for Consul is interrupted.</summary>
    private async Task<ChildConnection?> OpenAsync(ApiRequest request, bool isSelf, CancellationToken interrupted)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted, interrupted);
        try
        {
            // From 1.22 on, Consul asks for agent/self before it listens, and expects to be refused.
            return await connections.OpenAsync(awaitsStart: !isSelf, either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException && interrupted.IsCancellationRequested)
        {
            return null;
        }
    }

    private ValueTask AnswerAsync(ApiRequest request, ChildConnection child, bool isSelf, Sampler? sampler)
    {
        request.Answer.Take(child.Head.Headers);
        if (Sampler is { IsRunning: true } running)
            running.NoteStatus(request, child.Head.Status);
        if (sampler is not null)
            return SampleAsync(request, child, sampler);
        if (child.Head.Status == 200 && (isSelf || request is { EncodedPath: "/v1/agent/reload", Method: "PUT" }))
            return CompleteAsync(request, child, isSelf);
        return StreamAsync(request, child, begin: default);
    }

    private static ValueTask StreamAsync(ApiRequest request, ChildConnection child, ReadOnlySpan<byte> begin)
    {
        request.Answer.ContentLength = child.Head.ContentLength;
        request.StartStream(child.Head.Status);
        if (!begin.IsEmpty)
            request.BodyWriter.Write(begin);
        return child.CopyBodyAsync(request.BodyWriter);
    }

    private static async ValueTask SampleAsync(ApiRequest request, ChildConnection child, Sampler sampler)
    {
        using var body = new PooledBuffer();
        await child.CopyBodyAsync(body, Sampler.MaxBytes).ConfigureAwait(false);
        _ = long.TryParse(child.Head.Headers.First(HeaderNames.Index), CultureInfo.InvariantCulture, out long index);
        sampler.Compare(request, child.Head.Status, index, body.Span);
        if (body.Length > Sampler.MaxBytes)
            await StreamAsync(request, child, body.Span).ConfigureAwait(false);
        else
            await request.SendAsync(child.Head.Status, null, body.Memory).ConfigureAwait(false);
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
