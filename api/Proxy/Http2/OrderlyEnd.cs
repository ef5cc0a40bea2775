using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Praetor.Api.Proxy.Links;
using Praetor.Core.Background;

namespace Praetor.Api.Proxy.Http2;

/// <summary>
/// A connection to an instance whose end does not overtake the responses that have arrived whole. At the end, the runtime's client drops
/// the unread response of each stream whose upload is still open. So it is first told to give up those uploads (RFC 9113 8.1), and learns
/// of the end only when it has.
/// </summary>
internal sealed class OrderlyEnd(Stream connection, CancelledUploads uploads, TimeProvider time) : ReplayStream(default, connection)
{
    private readonly AnsweredStreams _answered = new();

    /// <summary>Completes when the client learns of the end, or closes the connection itself.</summary>
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The frames that the client is still to read. Null until the instance has ended the connection.</summary>
    private ReadOnlyMemory<byte>? _resets;
    private ExceptionDispatchInfo? _failure;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_resets is null)
        {
            try
            {
                int count = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
                _answered.Read(buffer.Span[..count]);
                if (count > 0 || buffer.IsEmpty)
                    return count;
            }
            catch (IOException failure)
            {
                _failure = ExceptionDispatchInfo.Capture(failure);
            }

            _resets = _answered.Resets();
        }

        return _resets is { IsEmpty: false } resets ? Pass(resets, buffer) : await EndAsync().ConfigureAwait(false);
    }

    /// <summary>Holds back a failure until the reader is done: the instance may have closed after responses that are unread.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await base.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            await WithinLingerAsync(_ended.Task).ConfigureAwait(false);
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        _ended.TrySetResult();
        base.Dispose(disposing);
    }

    private int Pass(ReadOnlyMemory<byte> resets, Memory<byte> buffer)
    {
        int count = Math.Min(resets.Length, buffer.Length);
        resets[..count].CopyTo(buffer);
        _resets = resets[count..];
        return count;
    }

    private async Task<int> EndAsync()
    {
        await WithinLingerAsync(uploads.Ended).ConfigureAwait(false);
        _ended.TrySetResult();
        _failure?.Throw();
        return 0;
    }

    private async Task WithinLingerAsync(Task task) =>
        await task.WithinAsync(ProxyLimits.Linger, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
