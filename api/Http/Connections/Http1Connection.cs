using System.Net.Sockets;
using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Ports;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// Serves the requests of one connection of HTTP/1.1, one after the other. A client that has closed its sending side is served to the
/// end, and so are the writes of one that has gone.
/// </summary>
internal sealed class Http1Connection(AcceptedSocket socket, ApiApplication application, ExchangePools exchanges) : IClientConnection
{
    /// <summary>After so many reads and requests without a wait, the connection queues at the thread pool behind others.</summary>
    private const int TurnSteps = 16;

    /// <summary>How long a client may take to send the rest of a body that its answer did not need.</summary>
    private static readonly TimeSpan s_dropLimit = TimeSpan.FromSeconds(5);

    private readonly Http1Input _input = new(socket);
    private int _searched;
    private volatile bool _isIdle;
    private volatile bool _isDraining;

    public void Drain()
    {
        _isDraining = true;
        Interlocked.MemoryBarrier();
        if (_isIdle)
            socket.Shutdown(SocketShutdown.Both);
    }

    public async Task RunAsync()
    {
        try
        {
            // The caller accepts other connections, so its turn is over at once.
            for (int steps = TurnSteps; ; steps++)
            {
                if (!_input.IsEmpty && TryBegin() is { } exchange)
                {
                    if (!await ServeAsync(exchange).ConfigureAwait(false))
                        break;
                }
                else
                {
                    _isIdle = _input.IsEmpty;
                    Interlocked.MemoryBarrier();
                    if (_isIdle && _isDraining)
                        break;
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

        _input.Release();
    }

    private Http1Exchange? TryBegin()
    {
        Http1Exchange exchange = exchanges.Rent();
        if (exchange.TryBegin(_input, ref _searched))
            return exchange;
        exchange.Dispose();
        return null;
    }

    /// <summary>Returns false if the connection ends.</summary>
    /// <exception cref="BadMessageException">The body is malformed, and the answer has not begun.</exception>
    private async ValueTask<bool> ServeAsync(Http1Exchange exchange)
    {
        if (exchange.Arriving is not null && EventLoop.Current is not null)
            await Task.Yield();
        bool isBroken = false;
        exchange.Closes |= _isDraining;
        exchange.Request.Begin(exchange);
        try
        {
            await application.ServeAsync(exchange.Request).ConfigureAwait(false);
            exchange.Request.StartUnlessStarted();
        }
        catch (BadMessageException) when (!exchange.HasStarted)
        {
            exchange.Arriving?.EndReading();
            throw;
        }
#pragma warning disable CA1031 // The application has logged it. The client must see that the answer is cut off.
        catch (Exception) when (exchange.HasStarted)
#pragma warning restore CA1031
        {
            isBroken = true;
        }
        finally
        {
            exchange.Request.End();
        }

        await exchange.EndAsync(isBroken).ConfigureAwait(false);
        (bool closes, Http1Body? rest) = (exchange.Closes, exchange.Arriving);
        exchange.Dispose();
        return closes || rest is { IsComplete: false } ? await FinishAsync(closes, rest).ConfigureAwait(false) : true;
    }

    /// <summary>Unread bytes would turn the close into a reset, which can destroy the answer.</summary>
    private async Task<bool> FinishAsync(bool closes, Http1Body? rest)
    {
        bool isDropped = true;
        if (rest is { IsComplete: false })
        {
            if (closes)
                socket.Shutdown(SocketShutdown.Send);
            using (socket.AbortAfter(s_dropLimit, application.Services.Time))
                isDropped = await rest.DropAsync().ConfigureAwait(false);
        }

        if (!isDropped || (closes && (!_input.IsEmpty || socket.MayHaveUnread)))
            await socket.LingerAsync(application.Services.Time).ConfigureAwait(false);
        return isDropped && !closes;
    }

    private async Task RefuseAsync(BadMessageException refused)
    {
        HttpLog.MalformedRequest(application.Services.Log, socket.Client?.ToString() ?? "", refused.Status, refused.Message);
        string title = $"{refused.Status} {StatusLines.Phrase(refused.Status)}", body = $"{title}: {refused.Message}";
        string head = $"HTTP/1.1 {title}\r\nContent-Type: {ContentTypes.Text}\r\nContent-Length: {body.Length}\r\nConnection: close\r\n";
        await socket.SendAsync(Encoding.ASCII.GetBytes($"{head}\r\n{body}")).ConfigureAwait(false);
        await socket.LingerAsync(application.Services.Time).ConfigureAwait(false);
    }
}
