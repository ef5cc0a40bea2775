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
internal sealed class OrderlyEnd(Stream connection, OpenUploads uploads, TimeProvider time) : ReplayStream(default, connection)
{
    private readonly AnsweredStreams _answered = new();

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

    /// <summary>Leaves a failure to the reader. A socket that fails a write also ends its reads, after the unread responses.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            if (_failure is null)
                await base.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            _failure ??= ExceptionDispatchInfo.Capture(failure);
        }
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
        await uploads.SettleAsync(time).WithinAsync(ProxyLimits.Linger, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _failure?.Throw();
        return 0;
    }
}
