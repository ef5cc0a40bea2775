using Praetor.Core.Ports;

namespace Praetor.Runtime.Views;

/// <summary>The way from a follower to the servers of one datacenter.</summary>
public interface IViewServers
{
    /// <summary>True if the server that would be asked now has views.</summary>
    bool HasViews { get; }

    /// <summary>True while a long answer of that server is arriving over a slow link.</summary>
    bool IsReceiving => false;

    /// <summary>Makes one call to that server, without a retry. After a failure, another server is next.</summary>
    /// <remarks>With a receiver, a server that can do so pushes deliveries before its answer.</remarks>
    /// <exception cref="IOException">No answer arrived.</exception>
    /// <exception cref="NotSupportedException">The server has no views.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallViewsAsync(
        ReadOnlyMemory<byte> request, PartReceiver? pushed, TimeSpan timeout, CancellationToken cancellation);
}
