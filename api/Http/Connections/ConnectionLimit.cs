using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// Bounds the connections of one client IP over all listeners (http-core 1.1). Connections beyond the bound get a raw 429 before anything is
/// read. Unix sockets have no IP and no such bound. Thread-safe.
/// </summary>
internal sealed class ConnectionLimit(AddressLimit limit, TimeProvider time, ILogger log)
{
    private static readonly byte[] s_tooMany =
    [
        .. "HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"u8,
        .. "Your IP is issuing too many concurrent connections, please rate limit your calls\n"u8,
    ];

    private readonly LogPace _refusals = new(1);

    /// <summary>Counts a connection. Call <see cref="Leave"/> at its end, or <see cref="RefuseAsync"/> if the result is false.</summary>
    public bool TryEnter(AcceptedSocket socket) => socket.Client is not { } client || limit.TryEnter(client.Address);

    public void Leave(AcceptedSocket socket)
    {
        if (socket.Client is { } client)
            limit.Leave(client.Address);
    }

    /// <summary>Answers and closes a connection.</summary>
    public async Task RefuseAsync(AcceptedSocket socket)
    {
        using (socket)
        {
            if (_refusals.MayWrite(0, Environment.TickCount64, out long leftOut))
                HttpLog.ConnectionRefused(log, socket.Client?.Address ?? IPAddress.None, LogPace.More(leftOut));
            await socket.SendAsync(s_tooMany).ConfigureAwait(false);
            await socket.LingerAsync(time).ConfigureAwait(false);
        }
    }
}
