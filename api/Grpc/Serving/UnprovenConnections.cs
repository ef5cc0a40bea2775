using Microsoft.AspNetCore.Http.Features;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Grpc.Serving;

/// <summary>
/// Bounds the connections on which no request that needs rights has succeeded. At the limit the oldest is reset, so that callers without a
/// token can neither fill the heap nor keep others out. Thread-safe.
/// </summary>
internal sealed class UnprovenConnections(int max)
{
    private readonly LinkedList<AcceptedSocket> _oldestFirst = new();

    /// <summary>Adds a connection, and returns its place. Call <see cref="Remove"/> at its end.</summary>
    /// <param name="socket">The connection.</param>
    /// <param name="dropped">The one that was reset for it; null below the limit.</param>
    public LinkedListNode<AcceptedSocket> Add(AcceptedSocket socket, out AcceptedSocket? dropped)
    {
        LinkedListNode<AcceptedSocket> place;
        lock (_oldestFirst)
        {
            dropped = _oldestFirst.Count >= max ? _oldestFirst.First?.Value : null;
            if (dropped is not null)
                _oldestFirst.RemoveFirst();
            place = _oldestFirst.AddLast(socket);
        }

        dropped?.Abort();
        return place;
    }

    /// <summary>May be called twice.</summary>
    public void Remove(LinkedListNode<AcceptedSocket> place)
    {
        lock (_oldestFirst)
            place.List?.Remove(place);
    }

    /// <summary>Removes a connection if this request succeeds. A call that is refused has its status in the head of the response.</summary>
    public void Watch(LinkedListNode<AcceptedSocket> place, IFeatureCollection stream)
    {
        if (place.List is null || NeedsNoRights(stream.GetRequiredFeature<IHttpRequestFeature>().Path))
            return;
        IHttpResponseFeature response = stream.GetRequiredFeature<IHttpResponseFeature>();
        response.OnStarting(_ =>
        {
            if (response.StatusCode == 200 && response.Headers.GrpcStatus.Count == 0)
                Remove(place);
            return Task.CompletedTask;
        }, place);
    }

    private static bool NeedsNoRights(string path) =>
        path.EndsWith("/Logout", StringComparison.Ordinal) || path.EndsWith("/ca/roots", StringComparison.Ordinal);
}
