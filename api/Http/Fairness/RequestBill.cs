using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Fairness;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Http.Fairness;

/// <summary>
/// The client, the lane and the cost of a request. It remembers the client, which mostly sends the next one, too. Not thread-safe.
/// </summary>
internal sealed class RequestBill
{
    private const int MaxSmallBodyBytes = 4096;

    /// <summary>One request in so many is measured. After an expensive one, as many in a row are.</summary>
    private const int Sample = 128;

    /// <summary>The prices of <see cref="RequestCost"/> cover shorter work.</summary>
    private const long ExpensiveUs = 200;

    private ClientAccount? _client;
    private ClientKey _key;
    private string _token = "";
    private bool _isForwarded;
    private bool _isMeasured;
    private Route? _route;
    private long _measuredUs;
    private long? _timedSince;

    public Lane Lane { get; private set; }

    /// <summary>What the request has paid to a <see cref="Throttle"/>; 0 if it met none.</summary>
    public long PaidUs { get; set; }

    /// <summary>Bytes of the body that were read.</summary>
    public long ReceivedBytes { get; set; }

    /// <summary>Bytes of an answer that is rendered in pieces.</summary>
    public long StreamedBytes { get; set; }

    /// <summary>Starts a request and returns its client.</summary>
    public ClientAccount Open(ApiRequest request, Route route, ClientTable table)
    {
        // Without access control a token proves nothing.
        string token = request.Services.Callers is null ? "" : RequestToken.Peek(request);
        if (_client is not { IsListed: true, Key.Token: not ClientKey.UnknownToken } || token != _token
            || !Equals(request.RemoteAddress, _key.Address))
            _client = Identify(request, token, table);
        (_route, Lane, _isMeasured) = (route, LaneOf(request, route.Rules), _client.ToMeasure > 0);
        PaidUs = ReceivedBytes = StreamedBytes = _measuredUs = 0;
        _timedSince = _client.HasTimedWrites && IsSmallLocalWrite(request) ? request.Services.Time.GetTimestamp() : null;
        if (_isMeasured)
            _client.ToMeasure--;
        else if (_client.IsBusy)
            _isMeasured = Random.Shared.Next(Sample) == 0;
        return _client;
    }

    /// <summary>Measures work without an await, if the request belongs to the sample.</summary>
    public WorkTimer Measure() => _isMeasured ? new WorkTimer(this) : default;

    /// <summary>Thread-safe: a handler may continue on another thread before its first part has returned.</summary>
    public void AddMeasured(long workUs) => Interlocked.Add(ref _measuredUs, workUs);

    /// <summary>Ends a request that does not run.</summary>
    public void Refuse()
    {
        _client!.UsageOf(_route!, Lane).AddRefused();
        _route = null;
    }

    /// <summary>Gives a valid token its account after a refusal. Otherwise a flood of invented tokens would lock out all new ones of its address.</summary>
    public async Task RecognizeAsync(ApiRequest request, ClientTable table)
    {
        if (_client!.Key.Token != ClientKey.UnknownToken)
            return;
        try
        {
            if (IsResolved(await request.Services.Callers.CallerAsync(_token, request.Aborted).ConfigureAwait(false)))
                table.FindOrAdd(_key, request.AgentNode);
        }
        catch (PermissionDeniedException)
        {
            // It stays with the other unknown tokens.
        }
    }

    /// <summary>Books the cost of a request that has ended, if it was opened.</summary>
    public void Close(ApiRequest request, ClientTable table)
    {
        if (_route is not { } route || _client is not { } client)
            return;
        _route = null;
        bool isExpensive = _measuredUs >= ExpensiveUs;
        long bodiesUs = RequestCost.BodiesUs(ReceivedBytes, request.Answer.ContentLength ?? 0, StreamedBytes);
        long costUs = RequestCost.BaseUs(request.Method != "GET", _isForwarded) + Math.Max(bodiesUs, isExpensive ? _measuredUs : 0);
        // A request from before the slowing owes nothing, but tells what the next ones will cost.
        client.Throttle?.Settle(Lane, PaidUs > 0 ? PaidUs : costUs, costUs);
        if (_timedSince is { } since)
            client.AddTimedWrite(request.Services.Time.GetElapsedTime(since));
        // A long wait may outlast the account.
        if (!client.IsListed || client.Key.Token == ClientKey.UnknownToken)
            client = table.FindOrAdd(HasValidToken(request, route) ? _key : client.Key with { Address = _key.Address, Agent = _key.Agent }, request.AgentNode);
        if (request.Caller.AccessorId is { Length: > 0 } accessor && !ReferenceEquals(accessor, client.Accessor) && client.IsListed)
            client.Accessor = accessor;
        long number = client.UsageOf(route, Lane).Add(costUs);
        if (isExpensive)
            client.ToMeasure = Sample;
        else if ((client.IsBusy ? number : number % Sample) == 1)
            client.ToMeasure = Math.Max(client.ToMeasure, 1);
    }

    /// <summary>An agent that forwards a request does not resolve its token. The answer shows whether the server accepted it.</summary>
    private static bool HasValidToken(ApiRequest request, Route route) =>
        ReferenceEquals(request.Caller, Caller.Unrestricted) || ReferenceEquals(request.Caller, Caller.None)
        ? route.Rules is { IsLimited: true } and ({ IsPublic: false } or { IsCheckedByServer: true }) && request.HasResponseStarted && request.AnsweredStatus is 200 or 404
        : IsResolved(request.Caller);

    private static bool IsResolved(Caller caller) => caller.AccessorId is not ("" or Caller.Unresolved);

    /// <summary>The time of other writes is mostly that of their body, or of the way to another datacenter.</summary>
    private static bool IsSmallLocalWrite(ApiRequest request) =>
        request.Method is "PUT" or "DELETE" && request.ContentLength is null or <= MaxSmallBodyBytes
        && (request.Query.Get("dc") is not { Length: > 0 } datacenter || datacenter == request.Options.Datacenter);

    private static Lane LaneOf(ApiRequest request, RouteRules rules) => rules.Lane switch
    {
        Lane.Lease when request.ContentLength is null or > MaxSmallBodyBytes => Lane.Ordinary,
        Lane.Lease when rules.LeaseParameter is { } name && !request.Query.HasValue(name) => Lane.Ordinary,
        Lane.Ordinary when request.Query.Count > 0 && request.Method == "GET" && (request.Query.HasValue("index") || request.Query.HasValue("hash")) => Lane.Blocking,
        var lane => lane,
    };

    private ClientAccount Identify(ApiRequest request, string token, ClientTable table)
    {
        string agent = request.AgentNode;
        (_token, _isForwarded) = (token, request.IsForwarded);
        _key = new ClientKey(request.RemoteAddress, agent.GetHashCode(StringComparison.Ordinal), token.Length == 0 ? ClientKey.NoToken : token.GetHashCode(StringComparison.Ordinal));
        return table.Find(_key) ?? table.FindOrAdd(token.Length == 0 ? _key : _key with { Token = ClientKey.UnknownToken }, agent);
    }
}
