using Praetor.Core.Comparison;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>
/// Makes a server's digests, one at a time. Of the markers that arrive meanwhile only the last waits, so all servers end with the same
/// one. Thread-safe.
/// </summary>
internal sealed class Digests(ServerRuntime server)
{
    /// <summary>A slow server asks for a digest when the others have made later ones.</summary>
    private const int KeptDigests = 8;

    private readonly Lock _gate = new();
    private StateDigest[] _made = [];
    private PinnedState? _waiting;
    private long? _runningIndex;
    private CancellationTokenSource? _running;

    /// <summary>True if a marker waits for <see cref="MakeAsync"/>.</summary>
    public bool IsDue => Volatile.Read(ref _waiting) is not null;

    /// <summary>Returns the last digests, and the index up to which no further one will come.</summary>
    public (long SettledIndex, StateDigest[] Digests) Report()
    {
        // First: a marker up to this index is already among those below.
        long reported = server.Custody.ReportedIndex;
        lock (_gate)
        {
            long? firstOpen = _runningIndex ?? _waiting?.Root.Index;
            return (firstOpen is null ? reported : firstOpen.Value - 1, _made);
        }
    }

    /// <summary>Takes over the state at a marker.</summary>
    public void Add(PinnedState state)
    {
        lock (_gate)
        {
            _waiting?.Dispose();
            _waiting = state;
        }
    }

    /// <summary>Gives up the states that it has, because they would stay in memory beside a new one. False if it has none.</summary>
    public bool Abandon()
    {
        lock (_gate)
        {
            bool hadState = _waiting is not null || _running is not null;
            _waiting?.Dispose();
            _waiting = null;
            _running?.Cancel();
            return hadState;
        }
    }

    /// <summary>Returns the digest of the waiting state; null if there is none, or it was abandoned.</summary>
    public async Task<StateDigest?> MakeAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using PinnedState? state = Begin(ended);
        StateDigest? digest = null;
        try
        {
            if (state is not null)
                digest = await StateWork.RunAsync(server, () => StateHasher.DigestOf(state.Root, server.Heap, ended.Token))
                    .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // It was abandoned.
        }
        finally
        {
            End(digest);
        }

        return digest;
    }

    private PinnedState? Begin(CancellationTokenSource running)
    {
        lock (_gate)
        {
            PinnedState? state = _waiting;
            _waiting = null;
            _runningIndex = state?.Root.Index;
            _running = running;
            return state;
        }
    }

    private void End(StateDigest? digest)
    {
        lock (_gate)
        {
            if (digest is not null)
                _made = [.. _made.TakeLast(KeptDigests - 1), digest];
            _runningIndex = null;
            _running = null;
        }
    }
}
