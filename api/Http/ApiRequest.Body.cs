using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Http;

/// <summary>Reads the body of a request, within the budget for requests under way.</summary>
public sealed partial class ApiRequest
{
    /// <summary>A head up to this length needs no claim.</summary>
    internal const int SmallHeadBytes = 16 * 1024;

    /// <summary>The rest of a head is kept as bytes and as characters, and again when it is decoded.</summary>
    private const int CopiesOfHead = 6;

    /// <summary>What is decoded from a body is built again when its command is applied.</summary>
    private const int CopiesOfDecoded = 2;

    private byte[]? _readBody;
    private PooledBuffer? _heldBody;
    private RequestBudget.Claim? _bodyClaim;
    private RequestBudget.Claim? _headClaim;

    /// <summary>The request body, for a handler that passes it on in pieces. Nothing is read ahead beyond one buffer.</summary>
    public PipeReader BodyReader => _exchange.Body;

    /// <summary>The body after it was read, to pass the request on; empty before. Valid until the request ends.</summary>
    internal ReadOnlyMemory<byte> AlreadyRead => _heldBody?.Memory ?? _readBody;

    /// <summary>The announced length of a body that needs no claim; otherwise 0.</summary>
    internal int SmallBodyLength => ContentLength is <= RequestBudget.SmallBodyBytes and long length ? (int)length : 0;

    /// <summary>Reads the whole body for <see cref="AlreadyRead"/>, into pooled memory. False if it is longer than the limit.</summary>
    internal async ValueTask<bool> HoldBodyAsync(int limitBytes)
    {
        const int LeastBytes = 256;
        if (ContentLength > limitBytes || AlreadyRead.Length > limitBytes)
            return false;
        if (_readBody is not null || _heldBody is not null)
            return true;
        var body = new PooledBuffer(Math.Max(SmallBodyLength, LeastBytes));
        if (await ReadBodyAsync(body, limitBytes).ConfigureAwait(false))
            _heldBody = body;
        else
            body.Release();
        return _heldBody is not null;
    }

    /// <summary>Reads the whole body; null if it is longer than the limit. Empty without a body. A second call returns the same bytes.</summary>
    public async ValueTask<byte[]?> ReadBodyAsync(int limitBytes)
    {
        if (ContentLength > limitBytes || AlreadyRead.Length > limitBytes)
            return null;
        if ((_readBody ??= _heldBody?.Span.ToArray()) is not null)
            return _readBody;
        ReadResult read = await ReadAheadAsync(limitBytes, RequestBudget.CopiesOfDocument).ConfigureAwait(false);
        _readBody = read.Buffer.Length <= limitBytes ? read.Buffer.ToArray() : null;
        Bill.ReceivedBytes = read.Buffer.Length;
        BodyReader.AdvanceTo(read.Buffer.End);
        return _readBody;
    }

    /// <summary>Reads the whole body into a writer; false if it is longer than <paramref name="limitBytes"/>.</summary>
    /// <param name="target">The writer.</param>
    /// <param name="limitBytes">The limit.</param>
    /// <param name="claimedBytes">The most of the body that is claimed. The writer must bound the rest.</param>
    public async ValueTask<bool> ReadBodyAsync(IBufferWriter<byte> target, long limitBytes, long claimedBytes = long.MaxValue)
    {
        // A wait must come before any byte is consumed, because the request may begin again after it.
        if (ContentLength is null)
            await PeekLargeBodyAsync().ConfigureAwait(false);
        if (ContentLength is > RequestBudget.SmallBodyBytes and long length)
        {
            length = Math.Min(length, claimedBytes);
            await ClaimBodyAsync(RequestBudget.CopiesOfBody * length).ConfigureAwait(false);
            // Growing step by step would copy it again and again.
            _ = target.GetMemory((int)length);
        }

        using ArrivingBody? arriving = _bodyClaim is null ? null : new(BodyReader, _bodyClaim);
        PipeReader reader = BodyReader;
        for (long total = 0; ;)
        {
            ReadResult read = arriving is null
                ? await reader.ReadAsync().ConfigureAwait(false)
                : await arriving.ReadAsync(total).ConfigureAwait(false);
            Bill.ReceivedBytes = total += read.Buffer.Length;
            bool fits = total <= limitBytes;
            try
            {
                _bodyClaim?.GrowTo(RequestBudget.CopiesOfBody * Math.Min(total, claimedBytes));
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
    internal ValueTask<bool> HasLargeBodyAsync() =>
        ContentLength is { } length ? new(length > UploadLimits.SmallValueBytes) : PeekLargeBodyAsync();

    /// <summary>Returns the claim of a body that was read ahead, once it counts for the limits of large writes.</summary>
    internal void ReleaseClaim()
    {
        _bodyClaim?.Dispose();
        _bodyClaim = null;
    }

    /// <summary>Adds memory for its work to the claim of the request. It never waits.</summary>
    /// <exception cref="RequestsFullException">Others have the room.</exception>
    /// <exception cref="RequestTooLargeException">The heap does not have it.</exception>
    internal void ClaimWork(long bytes)
    {
        _bodyClaim ??= Services.Budgets.Bodies.Take(0);
        _bodyClaim.GrowTo(_bodyClaim.Bytes + bytes);
        Services.Budgets.Memory?.PrepareFor(bytes);
    }

    /// <summary>Claims what this thread allocates while it decodes a body that has a claim, until the result is disposed.</summary>
    internal DecodingMeter MeterDecoding() => DecodingMeter.Begin(_bodyClaim is { } claim ? ChargeOf(claim, Bill.ReceivedBytes) : null);

    /// <summary>Claims a long head until the request ends. Heads have a budget of their own, because a read may wait for minutes.</summary>
    /// <exception cref="RequestsFullException">There is no room.</exception>
    internal void ClaimHead()
    {
        if (_exchange.HeadBytes is not (> SmallHeadBytes and int bytes) || _headClaim is not null)
            return;
        _headClaim = Services.Budgets.Heads.Take(CopiesOfHead * (long)(bytes - SmallHeadBytes));
        Services.Budgets.Memory?.PrepareFor(_headClaim.Bytes);
    }

    private static Action<long> ChargeOf(RequestBudget.Claim claim, long bodyBytes) =>
        bytes => claim.GrowTo((RequestBudget.CopiesOfBody * bodyBytes) + (CopiesOfDecoded * bytes));

    /// <summary>A short request can make a long command, as the clone of a token does.</summary>
    private CommandBuffer Claimed(CommandBuffer command)
    {
        if (command.Length > RequestBudget.SmallCommandBytes && Bill.ReceivedBytes <= command.Length / 2)
            ClaimWork(RequestBudget.CopiesOfDocument * (long)command.Length);
        return command;
    }

    private async ValueTask<bool> PeekLargeBodyAsync()
    {
        ReadResult read = await ReadAheadAsync(UploadLimits.SmallValueBytes, RequestBudget.CopiesOfBody).ConfigureAwait(false);
        bool isLarge = read.Buffer.Length > UploadLimits.SmallValueBytes;
        BodyReader.AdvanceTo(read.Buffer.Start);
        return isLarge;
    }

    /// <summary>Returns the whole body, or more than <paramref name="mostBytes"/> of it. The caller advances the reader.</summary>
    private async ValueTask<ReadResult> ReadAheadAsync(int mostBytes, long copies)
    {
        if (ContentLength is > RequestBudget.SmallBodyBytes and long length)
            await ClaimBodyAsync(copies * length).ConfigureAwait(false);
        PipeReader reader = BodyReader;
        while (_bodyClaim is null)
        {
            ReadResult read = await reader.ReadAsync().ConfigureAwait(false);
            bool isSmall = read.Buffer.Length <= RequestBudget.SmallBodyBytes;
            if (read.Buffer.Length > mostBytes || (isSmall && read.IsCompleted))
                return read;
            // A request can wait only now, so one of unknown length claims as much as a small value may have.
            bool isOpen = !read.IsCompleted && _exchange.MayWaitUnread;
            long bytes = isOpen ? Math.Min(mostBytes, UploadLimits.SmallValueBytes) : read.Buffer.Length;
            reader.AdvanceTo(read.Buffer.Start, isSmall ? read.Buffer.End : read.Buffer.Start);
            if (!isSmall)
                await ClaimBodyAsync(copies * bytes).ConfigureAwait(false);
        }

        using var arriving = new ArrivingBody(reader, _bodyClaim);
        for (long arrived = 0; ;)
        {
            ReadResult read = await arriving.ReadAsync(arrived).ConfigureAwait(false);
            arrived = read.Buffer.Length;
            if (read.IsCompleted || arrived > mostBytes)
            {
                _bodyClaim.ShrinkTo(copies * arrived);
                Services.Budgets.Memory?.PrepareFor(copies * arrived);
                return read;
            }

            reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            _bodyClaim.GrowTo(copies * arrived);
        }
    }

    /// <summary>Makes the first claim for a body. Only a request that has its connection to itself can wait unread.</summary>
    private async ValueTask ClaimBodyAsync(long bytes)
    {
        if (_bodyClaim is not null)
            return;
        RequestBudget budget = Services.Budgets.Bodies;
        ValueTask<RequestBudget.Claim> taking = _exchange.MayWaitUnread ? budget.TakeAsync(bytes, UnreadBytes) : new(budget.Take(bytes));
        bool waits = !taking.IsCompleted;
        _bodyClaim = await taking.ConfigureAwait(false);
        if (ContentLength is not null)
            Services.Budgets.Memory?.PrepareFor(bytes);
        if (waits)
            await ConfirmCallerAsync().ConfigureAwait(false);
    }

    /// <summary>The kernel enlarges the receive buffer only while the agent reads, so this bounds what arrives during a wait.</summary>
    private long UnreadBytes()
    {
        try
        {
            return Math.Min(ContentLength ?? long.MaxValue, _exchange.OwnSocket?.ReceiveBufferSize ?? UploadLimits.SmallValueBytes);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return 0;
        }
    }

    private void ReleaseBody()
    {
        _readBody = null;
        _heldBody?.Release();
        _heldBody = null;
        ReleaseClaim();
        _headClaim?.Dispose();
        _headClaim = null;
    }
}
