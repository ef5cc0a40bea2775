using System.Runtime.CompilerServices;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Routing;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Background;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>Takes an admitted request along its route to an instance, with retries and time-outs, and passes the response on (dataplane 12.4). One request at a time.</summary>
internal sealed class Forwarder(Exchange exchange)
{
    /// <summary>Kept of a body even without retries, for a stale connection or a refused stream.</summary>
    private const int SmallBodyBytes = 16 * 1024;

    private RequestBody? _body;

    // How the call counts at its end. Null if it does not: its caller has left or is at fault, or its cluster has refused and counted it.
    private Outcome? _outcome;
    private long? _stream;

    // What the current try holds.
    private Instance? _instance;
    private IUpstreamCall? _call;
    private bool _hasConnection;
    private bool _hasRequest;
    private Quota? _retries;

    private RequestHead Request => exchange.Request;

    private Watchdog Watchdog => exchange.Watchdog;

    private CallRecord Record => exchange.Record;

    /// <summary>Visitors of a gateway must not keep their calls out of its reports.</summary>
    private bool IsProbe => exchange.Entrance.Forwarded is null && Request.Headers.First(CallCounts.ProbeHeader) is not null;

    private TimeProvider Time => exchange.Connection.Services.Time;

    /// <summary>Returns null after it has passed a response on, otherwise the answer that the client is to get.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Answer?> ForwardAsync(IBody? body)
    {
        if (exchange.Entrance.Routes!.Find(Request, out bool isRefused) is not { } route)
            return Answer.NoRoute;
        if (isRefused
            || (exchange.Entrance.Verifiers.Length + route.Tokens.Count > 0 && !await HasTokensAsync(route).ConfigureAwait(false)))
        {
            exchange.Connection.NoteRefusedByRoute();
            return Answer.Denied;
        }

        if (route.Draw() is not { Cluster: { } cluster } share)
            return Answer.NoCluster;
        Record.Cluster = cluster.Plan.Name;
        if (!route.TryRewrite(Request, out string? originalPath))
            return Answer.Malformed(400);
        Record.OriginalPath = originalPath;
        if (exchange.Entrance.Forwarded is not null)
            ForwardedHeaders.Append(Request.Headers, exchange.Connection.Source, share.RequestRules);
        share.RequestRules.Apply(Request, Record);
        ulong? hash = RequestHash.Of(route.HashPolicies, Request, exchange.Connection.Source, out string? cookie);
        Cluster tried = cluster;
        string? askedHost = Request.Host;
        (_outcome, _stream) = (null, null);
        try
        {
            Begin(route, body);
            for (int retries = 0, unresolved = 0; ; retries++)
            {
                if (cluster.Pick(hash, exchange.Connection.OriginalDestination) is not { } instance)
                    return Answer.NoInstance;
                tried = instance.Cluster;
                if (route.Plan.RewritesHost)
                    Request.Host = instance.HostName is { } host && HttpSyntax.IsHost(host) ? host : askedHost;
                if (!await EnterAsync(instance).ConfigureAwait(false))
                    return Answer.Overflow;
                UpstreamException? failure = await TryAsync(instance).ConfigureAwait(false);
                if (failure is { IsUnresolved: true } && instance.Cluster.PassOver(instance, ++unresolved))
                {
                    // Nothing was sent, so the next instance costs no retry.
                    retries--;
                    await LeaveAsync().ConfigureAwait(false);
                    continue;
                }

                if (!route.Retries.Wants(retries, failure, _call?.Response) || _body?.CanRewind == false || !TakeRetry(instance.Cluster))
                {
                    return failure is null ? await RespondAsync(_call!, route, share, cookie).ConfigureAwait(false)
                        : Fail(Answer.Of(failure, retries > 0));
                }

                await LeaveAsync().ConfigureAwait(false);
                // The body went on arriving until the try had ended.
                if (!TryRewind())
                    return Fail(Answer.Of(failure ?? new UpstreamException(Failure.Reset, ""), retries > 0));
                await Time.Delay(RetryPolicy.PauseAfter(retries), Watchdog.Token).ConfigureAwait(false);
            }
        }
        catch (OddRequestException odd)
        {
            return Answer.Malformed(odd.Status);
        }
        catch (Exception error) when (Link.IsBreak(error) && Watchdog.Reason != Expiry.Gone)
        {
            Answer answer = JudgeBreak(error);
            if (Record.Status != 0)
                throw;
            return answer;
        }
        finally
        {
            if (Watchdog.Reason is Expiry.Deadline or Expiry.Idle)
                NoteCut(route, tried);
            if (_outcome is { } outcome && !IsProbe && (_stream is not { } tick || tried.Calls.EndStream(tick) || outcome != Outcome.Good))
                tried.Calls.Add(outcome);
            await LeaveAsync().ConfigureAwait(false);
            ReturnRetry();
            _body?.Release();
        }
    }

    /// <summary>Counts a request above the rate limit as a failed call to the cluster that it was meant for.</summary>
    public Answer RefuseForRate()
    {
        if (!IsProbe && exchange.Entrance.Routes!.Find(Request, out _)?.Draw()?.Cluster is { } cluster)
        {
            cluster.NoteError(ResponseVerdict.RateLimited, TroubleCause.RateLimit);
            cluster.Calls.Add(Outcome.Failed);
        }

        return Answer.RateLimited;
    }

    /// <summary>Open routes need this too: it removes the headers in which services expect verified claims.</summary>
    private async Task<bool> HasTokensAsync(Route route)
    {
        IReadOnlyList<VerifiedToken> tokens =
            await TokenVerifier.VerifyAsync(exchange.Entrance.Verifiers, Request, Watchdog.Token, route.Tokens).ConfigureAwait(false);
        return route.Tokens.All(required => AccessRules.Satisfies(required, tokens));
    }

    /// <summary>Starts the time-outs, and prepares the body.</summary>
    private void Begin(Route route, IBody? body)
    {
        Watchdog.Watch(route.IdleTimeout, Request.IsHttp2 ? null : exchange.Connection.Link.Socket);
        int keptBytes = route.Retries.IsOn ? ProxyLimits.MaxKeptBodyBytes : SmallBodyBytes;
        _body = body is null ? null : new RequestBody(body, exchange, route.Timeout, keptBytes)
        {
            Expectation = Request.ExpectsContinue ? new Expectation(exchange) : null,
        };
        if (body is null && Request.Upgrade is null)
            Watchdog.Limit(route.Timeout);
        // If a rule has removed the header, the service will not ask for the body.
        if (!"100-continue".Equals(Request.Headers.First("expect"), StringComparison.OrdinalIgnoreCase))
            _body?.Expectation?.Grant();
        else if (_body?.Expectation is null || !(Request.IsHttp2 || exchange.Connection.Link.Unread.IsEmpty))
            DropExpectation();
    }

    /// <summary>For a body that does not wait. A service that refuses the expectation could take it for the next request.</summary>
    private void DropExpectation()
    {
        Request.Headers.Remove("expect");
        _body?.Expectation?.Grant();
    }

    /// <summary>Prepares another try. Returns false if too much of the body was read for that.</summary>
    private bool TryRewind()
    {
        if (_body is { IsNoLongerHeldBack: true })
            DropExpectation();
        return _body?.TryRewind() != false;
    }

    /// <summary>A WebSocket always gets a connection of its own. The local service gets HTTP/2 only if the request came that way, or is gRPC (dataplane 12.1).</summary>
    private bool UsesHttp2(Cluster cluster) => Request.Upgrade is null && (cluster.IsLocal ? exchange.Entrance.Plan.Protocol : cluster.Plan.Protocol) switch
    {
        "grpc" => true,
        "http2" => !cluster.IsLocal || Request.IsHttp2,
        _ => false,
    };

    /// <summary>Takes the places that a try needs (dataplane 12.7). Returns false at a limit.</summary>
    private async ValueTask<bool> EnterAsync(Instance instance)
    {
        Cluster cluster = instance.Cluster;
        (_instance = instance).Enter();
        Record.Upstream = instance.Address;
        bool isShared = UsesHttp2(cluster);
        _hasConnection = !isShared && await cluster.Connections.TakeAsync(Watchdog.Token).ConfigureAwait(false);
        _hasRequest = (isShared || _hasConnection) && cluster.Requests.TryTake();
        if (!_hasRequest)
            cluster.NoteOverflow();
        return _hasRequest;
    }

    /// <summary>Sends the request once. Returns null if <see cref="_call"/> has a response.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<UpstreamException?> TryAsync(Instance instance)
    {
        long began = Time.GetTimestamp();
        UpstreamException? failure = null;
        try
        {
            _call = _hasConnection ? instance.Http1.Take() ?? await instance.Http1.OpenAsync(Watchdog.Token).ConfigureAwait(false)
                : instance.Http2.NewCall(Request);
            try
            {
                await _call.SendAsync(Request, _body, Watchdog.Token).ConfigureAwait(false);
            }
            catch (UpstreamException error) when (error.Failure == Failure.Reset && _call.MayBeStale && Request.Method is "GET" or "HEAD" or "OPTIONS")
            {
                // The instance may have seen the request after all, so only safe methods are sent again.
                await EndCallAsync().ConfigureAwait(false);
                if (!TryRewind())
                    throw;
                _call = await instance.Http1.OpenAsync(Watchdog.Token).ConfigureAwait(false);
                await _call.SendAsync(Request, _body, Watchdog.Token).ConfigureAwait(false);
            }

            if (!IsProbe)
                instance.Cluster.Report(instance, _call.Response.Status < 500,
                    isGatewayFailure: _call.Response.Status is >= 502 and <= 504);
        }
        catch (UpstreamException error)
        {
            instance.Cluster.Report(instance, failure = error);
            if (error.Failure is Failure.Protocol or Failure.NoHttp2)
                instance.Cluster.Stats.ProtocolErrors.Add(1);
        }

        ReturnRetry();
        (Record.UpstreamTime, Record.TlsFailure) = (Time.GetElapsedTime(began), failure?.TlsReason);
        instance.Cluster.Stats.Requests.Add(failure is null ? _call!.Response.Status : 503, Record.UpstreamTime.Value);
        return failure;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Answer?> RespondAsync(IUpstreamCall call, Route route, Share share, string? cookie)
    {
        (ResponseHead response, IBody? body) = (call.Response, call.Body);
        bool isGrpc = Request.IsGrpc;
        _outcome = ResponseVerdict.OfHead(_instance!, response, isGrpc);
        Watchdog.Touch();
        if (route.TimeoutEndsWithHead)
            Watchdog.Unlimit();
        Record.Details = "via_upstream";
        if (exchange.Entrance.Log is not null)
            Record.UpstreamSource = call.Link?.Socket.LocalEndPoint;
        share.ResponseRules.Apply(response, Record);
        if (cookie is not null)
            response.Headers.Add("set-cookie", cookie);
        if (exchange.Entrance.Plan.Protocol == "grpc" && Request is { IsHttp2: false, Method: "POST", IsGrpc: true } && response.Status == 200
            && (body = await GrpcBridge.CollectAsync(response, body, Watchdog).ConfigureAwait(false)) is null)
        {
            return Fail(Answer.TooLarge);
        }

        if (response.Upgrade is not null)
            Watchdog.ForgetClient();
        if (_body?.Expectation is { } expectation)
            await expectation.EndAsync().ConfigureAwait(false);
        ValueTask sending = exchange.RespondAsync(response, body);
        bool mayBeEndless = !sending.IsCompleted && (route.TimeoutEndsWithHead || route.Timeout == ProxyLimits.Never);
        if (_outcome == Outcome.Good && (mayBeEndless || response.Upgrade is not null) && !IsProbe)
            _stream = _instance!.Cluster.Calls.BeginStream();
        await sending.ConfigureAwait(false);
        if (isGrpc && _outcome == Outcome.Good && ResponseVerdict.FailsByGrpcStatus(_instance!, call.Body?.Trailers))
            _outcome = Outcome.Failed;
        if (response.Upgrade is not null)
            await exchange.TunnelAsync(call.Link!).ConfigureAwait(false);
        return null;
    }

    private Answer Fail(Answer answer)
    {
        _outcome = Outcome.Failed;
        return answer;
    }

    /// <summary>A call that broke off has failed, unless its caller has stopped sending or reading.</summary>
    private Answer JudgeBreak(Exception error)
    {
        bool hasBegun = Record.Status != 0;
        switch (Watchdog.Reason)
        {
            case Expiry.Deadline when !hasBegun && _hasRequest:
                _instance!.Cluster.Stats.Requests.Add(Answer.Late.Status, Record.Elapsed);
                if (!IsProbe)
                    _instance.Cluster.Report(_instance, isSuccess: false);
                return Fail(Answer.Late);
            case Expiry.Deadline:
                return Fail(Answer.Late);
            case Expiry.Idle:
                return (hasBegun ? exchange.WasReading : _body?.IsComplete != false) ? Fail(Answer.Idle) : Answer.RequestIncomplete;
            case Expiry.None when !hasBegun || exchange.WasReading:
                string reason = error.GetBaseException().Message;
                _instance?.Cluster.NoteError($"{_instance.Address}: the response broke off: {reason}", TroubleCause.Errors);
                return Fail(Answer.Of(new UpstreamException(Failure.Reset, reason), isRetried: false));
            default:
                return Answer.Malformed(400);
        }
    }

    /// <summary>Counts a call that a time-out has ended, and names the setting.</summary>
    private void NoteCut(Route route, Cluster cluster)
    {
        string what = Watchdog.Reason == Expiry.Idle ? $"no byte moved for {route.IdleLimit.Description}"
            : Record.Status == 0 ? $"no response within {route.RequestLimit.Description}"
            : $"the response was cut after {route.RequestLimit.Description}";
        cluster.NoteCut(_instance is null ? $"time-out: {what}" : $"{_instance.Address}: time-out: {what}", cluster.Stats.Timeouts);
    }

    private bool TakeRetry(Cluster cluster)
    {
        if (!cluster.Retries.TryTake())
            return false;
        _retries = cluster.Retries;
        cluster.Stats.Retries.Add(1);
        return true;
    }

    private void ReturnRetry()
    {
        _retries?.Return();
        _retries = null;
    }

    private ValueTask EndCallAsync()
    {
        (IUpstreamCall? call, _call) = (_call, null);
        return call?.EndAsync() ?? default;
    }

    private async ValueTask LeaveAsync()
    {
        await EndCallAsync().ConfigureAwait(false);
        if (_hasRequest)
            _instance!.Cluster.Requests.Return();
        if (_hasConnection)
            _instance!.Cluster.Connections.Return();
        _instance?.Leave();
        (_instance, _hasRequest, _hasConnection) = (null, false, false);
    }
}
