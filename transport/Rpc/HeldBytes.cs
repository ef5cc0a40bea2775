using System.Net;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>
/// Limits the memory that callers occupy on a server. Client agents and servers have separate budgets, so that client agents cannot take
/// the memory that servers need among themselves. One source address only gets a share, however many connections it opens. Thread-safe.
/// </summary>
internal sealed class HeldBytes(RpcOptions options)
{
    private readonly HeldShare[] _ofClients = Shares(options);
    private readonly HeldShare[] _ofServers = Shares(options);

    // Newcomers have proven nothing, and their requests and answers are short.
    private readonly HeldShare[] _ofNewcomers = Shares(options with
    {
        MaxHeldBytes = 8 << 20,
        MaxHeldBytesPerAddress = 1 << 20,
        MaxUnsentBytes = 8 << 20,
        MaxUnsentBytesPerAddress = 1 << 20,
    });

    /// <summary>The share of a source address.</summary>
    public HeldShare Of(CallerRole role, IPAddress address) =>
        (role == CallerRole.Server ? _ofServers : role == CallerRole.Newcomer ? _ofNewcomers : _ofClients)[address.GetHashCode() & 0xff];

    // Addresses with the same hash share one entry, which is rare. A table by address would need cleaning, and would forget what an
    // address holds when its connections end.
    private static HeldShare[] Shares(RpcOptions options)
    {
        var all = new HeldShare(new(options.MaxHeldBytes), new(options.MaxHeldBytes), new(options.MaxUnsentBytes));
        return [.. Enumerable.Range(0, 256).Select(_ => new HeldShare(
            new ByteBudget(options.MaxHeldBytesPerAddress, all.Requests),
            new ByteBudget(options.MaxHeldBytesPerAddress, all.Arriving),
            new ByteBudget(options.MaxUnsentBytesPerAddress, all.Answers)))];
    }
}

/// <summary>
/// The memory that one source address may occupy. The parts are separate: a request or an answer without room fails alone, while a frame
/// without room ends its connection.
/// </summary>
/// <param name="Requests">Requests of running calls.</param>
/// <param name="Arriving">Frames that have arrived in part.</param>
/// <param name="Answers">Long answers that the network has not accepted yet.</param>
internal sealed record HeldShare(ByteBudget Requests, ByteBudget Arriving, ByteBudget Answers);
