using Praetor.Core.Ports;

namespace Praetor.Runtime.Views;

/// <summary>The way from a follower to the servers of one datacenter.</summary>
public interface IViewServers
{
    /// <summary>True while a long answer of the server in use is arriving over a slow link.</summary>
    bool IsReceiving => false;

    /// <summary>Makes one call to that server, without a retry. After a failure, another server is next.</summary>
    /// <remarks>With a receiver, the server pushes deliveries before its answer.</remarks>
    /// <exception cref="IOException">No answer arrived.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallViewsAsync(
        ReadOnlyMemory<byte> request, PartReceiver? pushed, TimeSpan timeout, CancellationToken cancellation);
}
