using System.Net;

namespace Praetor.Transport.Rpc;

/// <summary>Returns the addresses of a host, without blocking a thread of the shared pool.</summary>
/// <exception cref="System.Net.Sockets.SocketException">It has none.</exception>
public delegate Task<IPAddress[]> NameLookup(string host, CancellationToken cancellation);
