using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Praetor.Api.Proxy.Links;

namespace Praetor.Api.Proxy.Http2;

/// <summary>
/// What Kestrel writes to a client, with room for the first of the two GOAWAY frames of an orderly end (RFC 9113 6.8). Kestrel closes a
/// connection without streams at once, and so loses the requests that are on their way. It flushes only after whole frames.
/// </summary>
internal sealed class GoAwayStream(Stream connection) : ReplayStream(default, connection)
{
    /// <summary>With the highest stream id and NO_ERROR: it refuses nothing.</summary>
    private static readonly byte[] s_goAway = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0x7F, 0xFF, 0xFF, 0xFF, 0, 0, 0, 0];

    /// <summary>Kestrel has it from a write to its flush, and at the start, because its settings must come first.</summary>
    [SuppressMessage("Usage", "CA2213", Justification = "A semaphore without a wait handle holds nothing.")]
    private readonly SemaphoreSlim _turn = new(0);
    private bool _hasTurn = true;

    /// <summary>Asks the client to begin no further stream.</summary>
    public async Task GoAwayAsync(CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await base.WriteAsync(s_goAway, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_hasTurn)
            await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        _hasTurn = true;
        await base.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_hasTurn)
            _turn.Release();
        _hasTurn = false;
        return base.FlushAsync(cancellationToken);
    }
}
