using System.Net.Sockets;
using Praetor.Api.Proxy.Requests;

namespace Praetor.Api.Proxy;

/// <summary>What the process that runs a proxy decides, and not its plan.</summary>
/// <param name="TcpIdleTimeout">How long a TCP session may be without a byte. Zero for no limit.</param>
internal sealed record ProxyOptions(TimeSpan TcpIdleTimeout)
{
    /// <summary>Listening sockets of the last process. A listener takes the one with its address, under the lock of the list.</summary>
    public List<Socket> Inherited { get; init; } = [];

    /// <summary>False for the sockets of the runtime also on Linux.</summary>
    public bool UseEventLoops { get; init; } = true;

    /// <summary>Gets each response that the proxy gives itself, before it is sent. Optional.</summary>
    public Action<Answer>? OnAnswer { get; init; }
}
