using Praetor.Runtime.Admission;
using Praetor.Transport.Http1;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>Claims what a long head will take while it arrives. The budget may end a connection on which it stalls.</summary>
internal sealed class ArrivingHead(RequestBudget budget, AcceptedSocket socket) : IDisposable
{
    private RequestBudget.Claim? _claim;
    private IDisposable? _watch;
    private volatile int _bytes;

    /// <summary>Notes what has arrived, before the buffer doubles.</summary>
    /// <exception cref="BadMessageException">There is no room.</exception>
    public void Count(int bytes)
    {
        _bytes = bytes;
        try
        {
            _claim ??= budget.Take(0);
            _watch ??= _claim.Watch(() => _bytes, socket.Abort);
            _claim.GrowTo((long)RequestClaims.CopiesOfHead * bytes);
        }
        catch (Exception full) when (full is RequestsFullException or RequestTooLargeException)
        {
            throw new BadMessageException(full.Message, 429);
        }
    }

    /// <summary>Returns the claim, which the caller must then dispose.</summary>
    public RequestBudget.Claim? Detach() => Interlocked.Exchange(ref _claim, null);

    public void Dispose()
    {
        _watch?.Dispose();
        _claim?.Dispose();
    }
}
