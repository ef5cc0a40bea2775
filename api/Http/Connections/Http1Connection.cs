using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// Serves the requests of one connection of HTTP/1.1, one after the other. A client that has closed its sending side is served to the
/// end, and so are the writes of one that has gone.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The end of its run releases a long head.")]
internal sealed class Http1Connection(
    AcceptedSocket socket, ApiApplication application, ExchangePools exchanges, RequestTimer? timer = null) : IClientConnection
{
    /// <summary>After so many reads and requests without a wait, the connection queues at the thread pool behind others.</summary>
    private const int TurnSteps = 16;

    /// <summary>How long a client may take to send the rest of a body that its answer did not need.</summary>
    private static readonly TimeSpan s_dropLimit = TimeSpan.FromSeconds(5);

    private readonly Http1Input _input = new(socket);
    private ArrivingHead? _longHead;
    private int _searched;
    private volatile bool _isIdle;
    private volatile bool _isInterrupted;
    private volatile ApiRequest? _running;

    /// <summary>Called after status 429, because waits of clients that have gone may hold the places. Optional.</summary>
    public Func<Task?>? MakeRoom { get; init; }

    public void Drain()
    {
        _input.IsDraining = true;
        Interlocked.MemoryBarrier();
        if (_isIdle)
            socket.Shutdown(SocketShutdown.Both);
    }

    public bool TryEndWait()
    {
        if (_running is not { IsWait: true, Method: "GET" })
            return false;
        (_isInterrupted, _input.IsDraining) = (true, true);
        socket.Interrupt();
        return true;
    }

    public async Task RunAsync()
    {
        try
        {
            // The caller accepts other connections. Only a loop keeps long work away from it.
            for (int steps = EventLoop.Current is null ? TurnSteps : 0; ; steps++)
            {
                if (!_input.IsEmpty && TryBegin() is { } exchange)
                {
                    timer?.BeginAnswer(exchange.Arriving is { } body ? body.HasEnded : null);
                    if (exchange.Arriving is not null && EventLoop.Current is not null)
                        await Task.Yield();
                    Task handler = application.ServeAsync(_running = exchange.Request);
                    await handler.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    _running = null;
                    if (_isInterrupted)
                    {
                        handler = AnswerNowAsync(exchange, handler);
                        await handler.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    }

                    if (exchange.Request.Answer.Status == 429)
                        Duties.OfProcess.Track("room for connections", MakeRoom?.Invoke());
                    bool isWhole = EndHandler(exchange, handler);
                    await exchange.EndAsync(isBroken: !isWhole).ConfigureAwait(false);
                    if (!await ReleaseAsync(exchange).ConfigureAwait(false))
                        break;
                }
                else
                {
                    _isIdle = _input.IsEmpty;
                    Interlocked.MemoryBarrier();
                    if (_isIdle && _input.IsDraining)
                        break;
                    if (_input.Unread.Length > RequestClaims.SmallHeadBytes)
                        (_longHead ??= new(application.Services.Budgets.Heads, socket)).Count(_input.Unread.Length);
                    timer?.AwaitHead(hasBytes: !_isIdle);
                    ValueTask arrival = socket.WaitAsync(onLoop: _input.Unread.Length < Http1Input.SmallBytes);
                    steps = arrival.IsCompleted ? steps : 0;
                    await arrival.ConfigureAwait(false);
                    _isIdle = false;
                    if (!_input.Add(await socket.ReceiveAsync(_input.Room()).ConfigureAwait(false)))
                        break;
                }

                if (steps < TurnSteps)
                    continue;
                steps = 0;
                await Task.Yield();
            }
        }
        catch (BadMessageException refused)
        {
            await RefuseAsync(refused).ConfigureAwait(false);
        }
        catch (OutOfMemoryException) when (_longHead is not null)
        {
            await RefuseAsync(LowOnMemory()).ConfigureAwait(false);
        }
        finally
        {
            EndLongHead();
        }

        _input.Release();
    }

    private static BadMessageException LowOnMemory() => new("the agent is low on memory for so long a request", 429);

    private void EndLongHead()
    {
        _longHead?.Dispose();
        _longHead = null;
    }

    private Http1Exchange? TryBegin()
    {
        Http1Exchange exchange = exchanges.Rent();
        if (!exchange.TryBegin(_input, ref _searched))
        {
            exchange.Dispose();
            return null;
        }

        exchange.Request.Begin(exchange);
        if (_longHead is not null)
            exchange.Request.Claims.AdoptHead(_longHead.Detach());
        EndLongHead();
        return exchange;
    }

    /// <summary>Follows an interrupted handler. A read is repeated without its wait, and so is answered as if its time were over.</summary>
    private async Task AnswerNowAsync(Http1Exchange exchange, Task handler)
    {
        if (handler.IsCompletedSuccessfully && exchange is { HasStarted: false, Method: "GET" })
        {
            socket.Resume();
            exchange.Request.BeginAgainWithoutWait();
            handler = application.ServeAsync(exchange.Request);
        }

        await handler.ConfigureAwait(false);
        // A cancelled handler leaves no answer, or a part of one.
        if (socket.Gone.IsCancellationRequested && !exchange.IsAnswered)
            socket.Abort();
    }

    /// <summary>Returns false if the answer is cut off.</summary>
    /// <exception cref="BadMessageException">The body is malformed, and the answer has not begun.</exception>
    private static bool EndHandler(Http1Exchange exchange, Task handler)
    {
        try
        {
            // The task has ended, so this only throws its exception.
            handler.GetAwaiter().GetResult();
            exchange.Request.StartUnlessStarted();
            return true;
        }
        catch (BadMessageException refused) when (!exchange.HasStarted)
        {
            exchange.Request.Answer.Status = refused.Status;
            exchange.Arriving?.EndReading();
            throw;
        }
        catch (OutOfMemoryException) when (exchange is { HasStarted: false, Method: "GET", Arriving: null })
        {
            // Even the usual error response has found no memory.
            throw LowOnMemory();
        }
#pragma warning disable CA1031 // The application has logged it.
        catch (Exception) when (exchange.HasStarted)
#pragma warning restore CA1031
        {
            return false;
        }
        finally
        {
            exchange.Request.End();
        }
    }

    /// <summary>Follows the answer. Returns false if the connection ends.</summary>
    private ValueTask<bool> ReleaseAsync(Http1Exchange exchange)
    {
        (bool closes, Http1Body? rest) = (exchange.Closes, exchange.Arriving);
        exchange.Dispose();
        return closes || rest is { IsComplete: false } ? new(FinishAsync(closes, rest)) : new(true);
    }

    /// <summary>Unread bytes would turn the close into a reset, which can destroy the answer.</summary>
    private async Task<bool> FinishAsync(bool closes, Http1Body? rest)
    {
        bool isDropped = true;
        if (rest is { IsComplete: false })
        {
            using ITimer limit = socket.AbortAfter(s_dropLimit, application.Services.Time);
            if (closes && rest.IsReceiving)
                socket.Shutdown(SocketShutdown.Send);
            else if (closes)
                await socket.EndSendingAsync().ConfigureAwait(false);
            isDropped = await rest.DropAsync().ConfigureAwait(false);
        }

        if (!isDropped || (closes && (!_input.IsEmpty || socket.MayHaveUnread)))
            await socket.LingerAsync(application.Services.Time).ConfigureAwait(false);
        return isDropped && !closes;
    }

    private async Task RefuseAsync(BadMessageException refused)
    {
        // Hundreds may linger at once.
        if (_longHead is not null)
            _input.Release();
        EndLongHead();
        HttpLog.MalformedRequest(application.Services.Log, socket.Client?.ToString() ?? "", refused.Status, refused.Message);
        string title = $"{refused.Status} {StatusLines.Phrase(refused.Status)}", body = $"{title}: {refused.Message}";
        string head = $"HTTP/1.1 {title}\r\nContent-Type: {ContentTypes.Text}\r\nContent-Length: {body.Length}\r\nConnection: close\r\n";
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{head}\r\n{body}")).ConfigureAwait(false);
        await socket.LingerAsync(application.Services.Time).ConfigureAwait(false);
    }
}
