using Google.Protobuf;
using Grpc.Core;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Runs one call of either method. One loop reads requests, the other updates the feed, and they take turns. A turn ends when its
/// responses are written, so a client that reads nothing stops both, and nothing piles up.
/// </summary>
internal sealed class AdsPump(
    AdsWire wire, Func<AdsClient, IAdsFeed> makeFeed, ServerCallContext call, GrpcCaller callers, AnonymousStreams anonymous, AdsLog log)
{
    /// <summary>There is no event for a deleted token or changed rights. An idle stream notices them after this time.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMinutes(1);

    /// <summary>The longest that a client may take to read one response.</summary>
    public static readonly TimeSpan WriteLimit = TimeSpan.FromMinutes(1);

    /// <summary>How long a stream with an unknown token may take to list what it has. Envoy does so at once.</summary>
    private static readonly TimeSpan s_listingLimit = TimeSpan.FromSeconds(2);

    private IAdsFeed? _feed;
    private IDisposable? _noted;
    private long _anonymousBytes;
    private volatile bool _isCheckDue;

    /// <summary>Makes the silent stream of a running Envoy whose token is refused. Optional.</summary>
    public Func<AdsClient, RefusedEnvoy>? Refused { get; init; }

    /// <summary>Sees a stream once it has named itself, with true for an Envoy. The result is disposed at its end. Optional.</summary>
    public Func<AdsClient, bool, IDisposable?>? Note { get; init; }

    /// <summary>Completes when the client has ended the call.</summary>
    /// <exception cref="RpcException">The call ends with a status (dataplane 2.4).</exception>
    public async Task RunAsync(TimeProvider time)
    {
        using var client = new AdsClient(wire, GrpcCaller.TokenOf(call), time);
        client.MeshSigners = call.GetHttpContext().Features.Get<MeshSigners>()?.KeyIds ?? "";
        try
        {
            await PumpAsync(client, time).ConfigureAwait(false);
        }
        catch (Exception failure) when (!call.CancellationToken.IsCancellationRequested && StatusOf(failure) is { } status)
        {
            client.EndCode = status.StatusCode;
            client.EndCause = status.DebugException is { } cause ? $"{status.Detail}: {cause.Message}" : status.Detail;
            log.Ended(wire.Node?.Id is { Length: > 0 } id ? id : call.Peer, client.EndCause);
            throw new RpcException(new Status(status.StatusCode, status.Detail));
        }
        catch (Exception gone) when (gone is IOException || call.CancellationToken.IsCancellationRequested || client.EndCause.Length > 0)
        {
            // The stream was reset, so no status can be sent.
        }
        finally
        {
            _noted?.Dispose();
            anonymous.Resize(ref _anonymousBytes, 0);
            if (_feed is not null)
                await _feed.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static Status? StatusOf(Exception failure) => failure switch
    {
        RpcException given => given.Status,
        XdsRequestException => new Status(StatusCode.InvalidArgument, failure.Message),
        InvalidProtocolBufferException => new Status(StatusCode.InvalidArgument, "a request is no valid message of xDS"),
        NoLeaderException => new Status(StatusCode.Unavailable, failure.Message),
        UnknownTokenException => new Status(StatusCode.Unauthenticated, $"unauthenticated: {failure.Message}"),
        PermissionDeniedException => new Status(StatusCode.PermissionDenied, failure.Message),
        _ => null,
    };

    private async Task PumpAsync(AdsClient client, TimeProvider time)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(call.CancellationToken);
        using var turn = new SemaphoreSlim(1);
        try
        {
            client.Caller = await callers.RightsAsync(client.Token, ending.Token).ConfigureAwait(false);
        }
        catch (UnknownTokenException) when (Refused is not null)
        {
            if (await FirstRequestAsync(time).ConfigureAwait(false) is not { } listing || !MayHold(client, listing))
                throw;
            NoteStream(client);
            await HoldAsync(client, listing, time, ending.Token).ConfigureAwait(false);
            return;
        }

        using ITimer checks = new DutyTimer(time, "rights of an xDS stream", () => OnCheckDue(client)).Every(s_checkInterval);
        Task reading = ReadAsync(client, turn, time, ending.Token), updating = UpdateAsync(client, turn, time, ending.Token);
        Task first = await Task.WhenAny(reading, updating).ConfigureAwait(false);
        // The server reuses the objects of a call, so neither loop may outlive it.
        await ending.CancelAsync().ConfigureAwait(false);
        client.Dispose();
        await Task.WhenAll(reading, updating).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    private void NoteStream(AdsClient client) => _noted ??= wire.Node is null ? null : Note?.Invoke(client, wire is DeltaWire);

    private void OnCheckDue(AdsClient client)
    {
        _isCheckDue = true;
        client.Wake();
    }

    // A loop that fails keeps its turn, so that the other one sends nothing afterwards.
    private async Task ReadAsync(AdsClient client, SemaphoreSlim turn, TimeProvider time, CancellationToken ending)
    {
        while (await wire.ReadAsync(ending).ConfigureAwait(false))
        {
            await turn.WaitAsync(ending).ConfigureAwait(false);
            bool isFirst = _feed is null;
            XdsRequest request = wire.Request();
            if (isFirst)
                NoteStream(client);
            try
            {
                if (Receive(client, request))
                {
                    client.Caller = await callers.RightsAsync(client.Token, ending).ConfigureAwait(false);
                    await _feed!.UpdateAsync(ending).ConfigureAwait(false);
                }
            }
            catch (PermissionDeniedException) when (isFirst && request is DeltaRequest first && MayHold(client, first))
            {
                await HoldAsync(client, first, time, ending).ConfigureAwait(false);
                return;
            }

            await SendAsync(client, time, ending).ConfigureAwait(false);
            turn.Release();
        }
    }

    private async Task UpdateAsync(AdsClient client, SemaphoreSlim turn, TimeProvider time, CancellationToken ending)
    {
        while (await client.WaitAsync().ConfigureAwait(false))
        {
            await turn.WaitAsync(ending).ConfigureAwait(false);
            client.ForgetWakes();
            client.Caller = await callers.RightsAsync(client.Token, ending).ConfigureAwait(false);
            if (_isCheckDue)
            {
                _isCheckDue = false;
                _feed?.Authorize();
                client.Retry();
            }

            if (_feed is not null)
                await _feed.UpdateAsync(ending).ConfigureAwait(false);
            await SendAsync(client, time, ending).ConfigureAwait(false);
            turn.Release();
        }
    }

    /// <summary>Only an Envoy that runs has something to close. A denial by the down policy is no refusal.</summary>
    private bool MayHold(AdsClient client, DeltaRequest first) =>
        Refused is not null && client.Caller.AccessorId != Caller.Unresolved
        && first is { InitialVersions.Count: > 0, Node: { Id.Length: > 0, IsTooOld: false } };

    private async Task<DeltaRequest?> FirstRequestAsync(TimeProvider time)
    {
        using var limit = time.Deadline(s_listingLimit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, call.CancellationToken);
        Task<bool> reading = wire.ReadAsync(either.Token);
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reading.IsCompletedSuccessfully && await reading.ConfigureAwait(false) ? wire.Request() as DeltaRequest : null;
    }

    private async Task HoldAsync(AdsClient client, DeltaRequest first, TimeProvider time, CancellationToken ending)
    {
        RefusedEnvoy refused = Refused!(client);
        if (Interlocked.Exchange(ref _feed, null) is { } feed)
        {
            client.EndCode = StatusCode.PermissionDenied;
            await feed.DisposeAsync().ConfigureAwait(false);
        }

        await refused.RunAsync(first, new HeldCall(this, wire, client, time), ending).ConfigureAwait(false);
    }

    /// <summary>Returns true if the feed wants an update.</summary>
    private bool Receive(AdsClient client, XdsRequest request)
    {
        // A client has the token in its bootstrap, and can quote it.
        if (request.Error is { } words && client.Token is { Length: > 0 } token)
            request = request with { Error = words.Replace(token, "<hidden>", StringComparison.OrdinalIgnoreCase) };
        XdsType? type = XdsTypes.Of(request.TypeUrl);
        // In the state-of-the-world method, clients normally repeat old nonces.
        bool hasWrongNonce = request is DeltaRequest { Nonce.Length: > 0 } && type is { } known
            && !wire.Stream.Awaits(known, request.Nonce);
        if (request.Node is { IsTooOld: true })
            _feed = makeFeed(client);
        _feed?.Expect(request);
        if (client.Receive(request) is { } refusal)
            log.Refused(client.Node.Id, request.TypeUrl, refusal);
        if (type is null)
            log.Ignored(client.Node.Id, "a request for an unknown type", request.TypeUrl);
        else if (hasWrongNonce)
            log.Ignored(client.Node.Id, "an answer with an unknown nonce", request.Nonce);
        bool isFirst = _feed is null;
        _feed ??= makeFeed(client);
        return _feed.Receive(request) || isFirst;
    }

    private async ValueTask SendAsync(AdsClient client, TimeProvider time, CancellationToken ending)
    {
        anonymous.Resize(ref _anonymousBytes, AnonymousStreams.BytesOf(client));
        XdsResponse? response = client.TakeResponse();
        if (response is null)
            return;
        client.Caller = await callers.RightsAsync(client.Token, ending).ConfigureAwait(false);
        _feed!.Authorize();
        for (; response is not null; response = client.TakeResponse())
            await WriteAsync(client, response, time).ConfigureAwait(false);
    }

    private async ValueTask WriteAsync(AdsClient client, XdsResponse response, TimeProvider time)
    {
        Task writing = wire.WriteAsync(response);
        if (!writing.IsCompleted)
            await writing.WithinAsync(WriteLimit, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!writing.IsCompleted)
        {
            // A status would have to wait behind the response.
            log.Ended(client.Node.Id, client.EndCause = "the client does not read its responses");
            call.GetHttpContext().Abort();
        }

        await writing.ConfigureAwait(false);
    }

    private void CountAsAnonymous(long bytes) => anonymous.Resize(ref _anonymousBytes, AnonymousStreams.BytesOfAStream + bytes);

    private sealed class HeldCall(AdsPump pump, AdsWire wire, AdsClient client, TimeProvider time) : IHeldCall
    {
        public async Task<DeltaRequest?> ReadAsync(CancellationToken cancellation) =>
            await wire.ReadAsync(cancellation).ConfigureAwait(false) ? (DeltaRequest)wire.Request() : null;

        public Task WriteAsync(XdsResponse response) => pump.WriteAsync(client, response, time).AsTask();

        public void Count(long bytes) => pump.CountAsAnonymous(bytes + client.SubscriptionBytes);
    }
}
