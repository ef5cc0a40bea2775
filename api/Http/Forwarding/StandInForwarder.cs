using Praetor.Api.Http.Pipeline;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Forwarding;

/// <summary>
/// While a server stands aside, passes the requests for its state to another server, as a client agent does (gossip-raft 8.2). That
/// one checks rights and parameters. Thread-safe.
/// </summary>
/// <param name="own">Tells whether this server stands aside.</param>
/// <param name="ask">Sends a request to another server.</param>
/// <param name="stream">The same for requests and answers of any length.</param>
internal sealed class StandInForwarder(Freshness own, ForwardedAsk ask, ForwardedStream stream)
{
    private readonly RequestForwarder _requests = new(ask, RequestToken.AddDefault) { Large = stream };
    private readonly StreamForwarder _streams = new(stream, RequestToken.AddDefault);

    /// <summary>True if another server must answer a request of a client of this one.</summary>
    public bool Takes(ApiRequest request) => own.IsAside && (own.IsSetAside
        ? request.Rules.IsLimited || request.Rules.ReadsState
        : request.Rules.IsLimited && !AsksForThisCopy(request));

    /// <summary>Answers a request that it <see cref="Takes"/>.</summary>
    public ValueTask ForwardAsync(ApiRequest request, Route route) =>
        route.IsStream ? _streams.ForwardAsync(request) : _requests.ForwardAsync(request);

    /// <summary>A stale read gets this server's state with its age, unless it waits for changes or limits that age.</summary>
    private static bool AsksForThisCopy(ApiRequest request) => request.Method == "GET" && request.Query.Has("stale")
        && !request.Query.Has("index") && !request.Query.Has("hash") && !request.Query.Has("max_stale");
}
