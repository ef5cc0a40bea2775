using System.Buffers;
using System.IO.Pipelines;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Http;

/// <summary>Reads the body of a request, within the budget for requests under way. Not thread-safe.</summary>
public sealed class ApiBody(ApiRequest request)
{
    private byte[]? _read;
    private PooledBuffer? _held;

    /// <summary>The body after it was read, to pass the request on; empty before. Valid until the request ends.</summary>
    internal ReadOnlyMemory<byte> AlreadyRead => _held?.Memory ?? _read;

    /// <summary>The announced length of a body that needs no claim; otherwise 0.</summary>
    internal int SmallLength => request.ContentLength is <= RequestBudget.SmallBodyBytes and long length ? (int)length : 0;

    private RequestBudget.Claim? Claim => request.Claims.OfBody;

    /// <summary>Reads the whole body for <see cref="AlreadyRead"/>, into pooled memory. False if it is longer than the limit.</summary>
    internal async ValueTask<bool> HoldAsync(int limitBytes)
    {
        const int LeastBytes = 256;
        if (request.ContentLength > limitBytes || AlreadyRead.Length > limitBytes)
            return false;
        if (_read is not null || _held is not null)
            return true;
        var body = new PooledBuffer(Math.Max(SmallLength, LeastBytes));
        if (await ReadAsync(body, limitBytes).ConfigureAwait(false))
            _held = body;
        else
            body.Release();
        return _held is not null;
    }

    /// <summary>Reads the whole body; null if it is longer than the limit. A second call returns the same bytes.</summary>
    public async ValueTask<byte[]?> ReadAsync(int limitBytes)
    {
        if (request.ContentLength > limitBytes || AlreadyRead.Length > limitBytes)
            return null;
        if ((_read ??= _held?.Span.ToArray()) is not null)
            return _read;
        ReadResult read = await ReadAheadAsync(limitBytes, RequestBudget.CopiesOfDocument).ConfigureAwait(false);
        _read = read.Buffer.Length <= limitBytes ? read.Buffer.ToArray() : null;
        request.Bill.ReceivedBytes = read.Buffer.Length;
        request.BodyReader.AdvanceTo(read.Buffer.End);
        request.Claims.TakeForDocument(_read);
        return _read;
    }

    /// <summary>Reads the whole body into a writer; false if it is longer than <paramref name="limitBytes"/>.</summary>
    /// <param name="target">The writer.</param>
    /// <param name="limitBytes">The limit.</param>
    /// <param name="claimedBytes">The most of the body that is claimed. The writer must bound the rest.</param>
    public async ValueTask<bool> ReadAsync(IBufferWriter<byte> target, long limitBytes, long claimedBytes = long.MaxValue)
    {
        // A wait must come before any byte is consumed, because the request may begin again after it.
        if (request.ContentLength is null)
            await PeekLargeAsync().ConfigureAwait(false);
        if (request.ContentLength is > RequestBudget.SmallBodyBytes and long length)
        {
            length = Math.Min(length, claimedBytes);
            await request.Claims.TakeBodyAsync(RequestBudget.CopiesOfBody * length).ConfigureAwait(false);
            // Growing step by step would copy it again and again.
            _ = target.GetMemory((int)length);
        }

        using ArrivingBody? arriving = Claim is null ? null : new(request.BodyReader, Claim);
        PipeReader reader = request.BodyReader;
        for (long total = 0; ;)
        {
            ReadResult read = arriving is null
                ? await reader.ReadAsync().ConfigureAwait(false)
                : await arriving.ReadAsync(total).ConfigureAwait(false);
            request.Bill.ReceivedBytes = total += read.Buffer.Length;
            bool fits = total <= limitBytes;
            try
            {
                Claim?.GrowTo(RequestBudget.CopiesOfBody * Math.Min(total, claimedBytes));
                foreach (ReadOnlyMemory<byte> segment in fits ? read.Buffer : default)
                    target.Write(segment.Span);
            }
            finally
            {
                // The budget or the writer may refuse the bytes. The connection must stay readable for the response.
                reader.AdvanceTo(read.Buffer.End);
            }

            if (!fits || read.IsCompleted)
                return fits;
        }
    }

    /// <summary>True if the body is longer than a small value. Waits for so much of a chunked body, and leaves it unread.</summary>
    internal ValueTask<bool> IsLargeAsync() =>
        request.ContentLength is { } length ? new(length > UploadLimits.SmallValueBytes) : PeekLargeAsync();

    /// <summary>Lets go of what was read.</summary>
    internal void Release()
    {
        _read = null;
        _held?.Release();
        _held = null;
    }

    private async ValueTask<bool> PeekLargeAsync()
    {
        ReadResult read = await ReadAheadAsync(UploadLimits.SmallValueBytes, RequestBudget.CopiesOfBody).ConfigureAwait(false);
        bool isLarge = read.Buffer.Length > UploadLimits.SmallValueBytes;
        request.BodyReader.AdvanceTo(read.Buffer.Start);
        return isLarge;
    }

    /// <summary>Returns the whole body, or more than <paramref name="mostBytes"/> of it. The caller advances the reader.</summary>
    private async ValueTask<ReadResult> ReadAheadAsync(int mostBytes, long copies)
    {
        if (request.ContentLength is > RequestBudget.SmallBodyBytes and long length)
            await request.Claims.TakeBodyAsync(copies * length).ConfigureAwait(false);
        PipeReader reader = request.BodyReader;
        while (Claim is null)
        {
            ReadResult read = await reader.ReadAsync().ConfigureAwait(false);
            bool isSmall = read.Buffer.Length <= RequestBudget.SmallBodyBytes;
            if (read.Buffer.Length > mostBytes || (isSmall && read.IsCompleted))
                return read;
            // A request can wait only now, so one of unknown length claims as much as a small value may have.
            bool isOpen = !read.IsCompleted && request.Exchange.MayWaitUnread;
            long bytes = isOpen ? Math.Min(mostBytes, UploadLimits.SmallValueBytes) : read.Buffer.Length;
            reader.AdvanceTo(read.Buffer.Start, isSmall ? read.Buffer.End : read.Buffer.Start);
            if (!isSmall)
                await request.Claims.TakeBodyAsync(copies * bytes).ConfigureAwait(false);
        }

        using var arriving = new ArrivingBody(reader, Claim);
        for (long arrived = 0; ;)
        {
            ReadResult read = await arriving.ReadAsync(arrived).ConfigureAwait(false);
            arrived = read.Buffer.Length;
            if (read.IsCompleted || arrived > mostBytes)
            {
                Claim.ShrinkTo(copies * arrived);
                request.Services.Budgets.Memory?.PrepareFor(copies * arrived);
                return read;
            }

            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            Claim.GrowTo(copies * arrived);
        }
    }
}
