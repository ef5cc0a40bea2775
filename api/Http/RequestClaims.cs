using System.Net.Sockets;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Admission;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http;

/// <summary>What one request holds of the budgets for bodies and for heads. Not thread-safe.</summary>
internal sealed class RequestClaims(ApiRequest request)
{
    /// <summary>A head up to this length needs no claim.</summary>
    public const int SmallHeadBytes = 8 * 1024;

    /// <summary>A head is kept as bytes and as characters, and again when it is decoded.</summary>
    public const int CopiesOfHead = 6;

    /// <summary>What a handler may make of a head for a moment, such as the text of an error.</summary>
    private const long PassingCopiesOfHead = 10;

    /// <summary>A parameter besides its text: its place in the query, its strings, and its place in a set of the handler.</summary>
    private const long ParameterBytes = 160;

    /// <summary>What is decoded from a body is built again when its command is applied.</summary>
    private const int CopiesOfDecoded = 2;

    private RequestBudget.Claim? _ofHead;
    private bool _isHeadTaken;

    /// <summary>The claim for the body and the work of the request; null while it needs none.</summary>
    public RequestBudget.Claim? OfBody { get; private set; }

    private HttpBudgets Budgets => request.Services.Budgets;

    /// <summary>Takes over the claim under which a long head has arrived, so that even its refusal has memory.</summary>
    public void AdoptHead(RequestBudget.Claim? claim) => _ofHead = claim;

    /// <summary>Claims a long head until the request ends. Heads have a budget of their own, because a read may wait for minutes.</summary>
    /// <exception cref="RequestsFullException">There is no room.</exception>
    public void TakeHead()
    {
        if (request.Exchange.HeadBytes is not (> SmallHeadBytes and int bytes) || _isHeadTaken)
            return;
        long keptBytes = (CopiesOfHead * (long)bytes) + (ParameterBytes * request.Exchange.Target.Span.Count('&'));
        _ofHead ??= Budgets.Heads.Take(0);
        _ofHead.GrowTo(keptBytes + (PassingCopiesOfHead * bytes));
        _isHeadTaken = true;
        Budgets.Memory?.PrepareFor(_ofHead.Bytes);
        _ofHead.ShrinkTo(keptBytes);
    }

    /// <summary>Makes the first claim for a body. Only a request that has its connection to itself can wait unread.</summary>
    public async ValueTask TakeBodyAsync(long bytes)
    {
        if (OfBody is not null)
            return;
        ValueTask<RequestBudget.Claim> taking =
            request.Exchange.MayWaitUnread ? Budgets.Bodies.TakeAsync(bytes, UnreadBytes) : new(Budgets.Bodies.Take(bytes));
        bool waits = !taking.IsCompleted;
        OfBody = await taking.ConfigureAwait(false);
        if (request.ContentLength is not null)
            Budgets.Memory?.PrepareFor(bytes);
        if (waits)
            await request.ConfirmCallerAsync().ConfigureAwait(false);
    }

    /// <summary>Adds memory for its work to the claim of the request. It never waits.</summary>
    /// <exception cref="RequestsFullException">Others have the room.</exception>
    /// <exception cref="RequestTooLargeException">The heap does not have it.</exception>
    public void TakeWork(long bytes)
    {
        OfBody ??= Budgets.Bodies.Take(0);
        OfBody.GrowTo(OfBody.Bytes + bytes);
        Budgets.Memory?.PrepareFor(bytes);
    }

    /// <summary>
    /// Claims more for a document that has arrived. The texts of a large one are copied as often as in apply, and some characters take six
    /// bytes in its stored form or in its response.
    /// </summary>
    public void TakeForDocument(ReadOnlySpan<byte> document)
    {
        const long CopiesOfEscaped = 6 * RequestBudget.CopiesOfBody;
        if (document.Length <= RequestBudget.SmallCommandBytes)
            return;
        long bytes = document.Length > UploadLimits.SmallValueBytes ? (long)RequestBudget.CopiesOfDocument * document.Length : 0;
        if (document.CountAny("<>&"u8) is > RequestBudget.SmallBodyBytes and int count)
            bytes += CopiesOfEscaped * count;
        if (bytes > 0)
            TakeWork(bytes);
    }

    /// <summary>Claims a long command that a short request has made, as the clone of a token does. Returns the command.</summary>
    public CommandBuffer TakeFor(CommandBuffer command)
    {
        if (command.Length > RequestBudget.SmallCommandBytes && request.Bill.ReceivedBytes <= command.Length / 2)
            TakeWork(RequestBudget.CopiesOfDocument * (long)command.Length);
        return command;
    }

    /// <summary>Claims what this thread allocates while it decodes a body that has a claim, until the result is disposed.</summary>
    public DecodingMeter MeterDecoding() => DecodingMeter.Begin(OfBody is { } claim ? ChargeOf(claim, request.Bill.ReceivedBytes) : null);

    /// <summary>Runs a check that parses a text and keeps nothing of it. What it allocates is claimed only meanwhile.</summary>
    public string? MeterCheck(Func<string?> check)
    {
        long heldBytes = OfBody?.Bytes ?? 0;
        string? refusal;
        using (MeterDecoding())
            refusal = check();
        OfBody?.ShrinkTo(heldBytes);
        return refusal;
    }

    /// <summary>Lets the budget end the request if its client does not read a long response, until the result is disposed.</summary>
    public ResponseWatch WatchResponse(UnreadAnswers.Hold hold)
    {
        if (OfBody is null)
            return default;
        ITimer abort = request.Exchange.AbortAfter(Timeout.InfiniteTimeSpan, request.Services.Time);
        return new ResponseWatch(abort, Watch(OfBody, hold, request.Exchange.OwnSocket, abort));
    }

    /// <summary>Returns the claim of the body. A large write does that early, because it has limits of its own.</summary>
    public void ReleaseBody()
    {
        OfBody?.Dispose();
        OfBody = null;
    }

    /// <summary>Returns all claims.</summary>
    public void Release()
    {
        ReleaseBody();
        _ofHead?.Dispose();
        _ofHead = null;
        _isHeadTaken = false;
    }

    private static Action<long> ChargeOf(RequestBudget.Claim claim, long bodyBytes) =>
        bytes => claim.GrowTo((RequestBudget.CopiesOfBody * bodyBytes) + (CopiesOfDecoded * bytes));

    private static IDisposable Watch(RequestBudget.Claim claim, UnreadAnswers.Hold hold, Socket? socket, ITimer abort) => claim.Watch(
        () => (hold.Writes * ApiRequest.PieceBytes) + (SocketProgress.AcknowledgedBytes(socket) ?? 0),
        () => abort.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan));

    /// <summary>The kernel enlarges the receive buffer only while the agent reads, so this bounds what arrives during a wait.</summary>
    private long UnreadBytes()
    {
        try
        {
            int bufferBytes = request.Exchange.OwnSocket?.ReceiveBufferSize ?? UploadLimits.SmallValueBytes;
            return Math.Min(request.ContentLength ?? long.MaxValue, bufferBytes);
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            return 0;
        }
    }

    /// <summary>Ends the watch of a response.</summary>
    internal readonly struct ResponseWatch(ITimer? abort, IDisposable? watch) : IDisposable
    {
        public void Dispose()
        {
            watch?.Dispose();
            abort?.Dispose();
        }
    }
}
