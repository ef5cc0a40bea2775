namespace Praetor.Runtime.Views;

/// <summary>The way from a follower to the servers of one datacenter.</summary>
public interface IViewServers
{
    /// <summary>True if the server that would be asked now has views.</summary>
    bool HasViews { get; }

    /// <summary>Makes one call to that server, without a retry. After a failure, another server is next.</summary>
    /// <exception cref="IOException">No answer arrived.</exception>
    /// <exception cref="NotSupportedException">The server has no views.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallViewsAsync(ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation);
}
