using Praetor.Api.Http.Pipeline;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Replication;

namespace Praetor.Api.Http.Forwarding;

/// <summary>
/// Passes requests that name another datacenter on, unchanged, so that endpoints only know their own (datacenters 2). The answering server checks rights
/// and parameters. Thread-safe.
/// </summary>
/// <param name="knows">True if requests for another datacenter can be passed on.</param>
/// <param name="requestsTo">Returns the way to a datacenter.</param>
/// <param name="streamsTo">Returns the way to a datacenter for requests and answers of any length.</param>
/// <param name="isLocalToken">True for a token that is only valid in this datacenter. In others, its requests are anonymous (datacenters 2.5).</param>
/// <param name="isForeign">False on a client agent, which passes requests on to a server of its own datacenter.</param>
internal sealed class DatacenterForwarder(Func<string, bool> knows, Func<string, ForwardedAsk> requestsTo, Func<string, ForwardedStream> streamsTo, Func<string, bool> isLocalToken, bool isForeign = true)
{
    /// <summary>Answers reads of all datacenters; null if the server that gets the request does it.</summary>
    public AllDatacenters? All { get; set; }

    /// <summary>True for another datacenter with a living server, unless it is silent. Null on a client agent.</summary>
    public Func<string, bool>? IsAlive { get; init; }

    /// <summary>Limits of this server. Optional.</summary>
    public RequestLimits? Limits { get; init; }

    /// <summary>Waits until this datacenter has what the primary has written to a table. Null if there is no copy to wait for.</summary>
    public Func<ReplicatedTable, Task>? AwaitCopy { get; init; }

    /// <summary>The datacenter that a request is for, if it is another one that can be asked; otherwise null.</summary>
    public string? Find(ApiRequest request, RouteRules rules)
    {
        // What the primary owns is never written here, also while there is no way to it.
        if (rules.IsOfPrimary && !(rules.HasDatacenter && CommonParameters.OtherDatacenterOf(request).Length > 0))
            return request.Options.IsPrimary ? null : request.Options.PrimaryDatacenter;
        string datacenter = CommonParameters.DatacenterOf(request.Query);
        return (datacenter == AllDatacenters.Name && rules.HasRowsOfAll && All is not null) || IsElsewhere(request, datacenter) ? datacenter : null;
    }

    /// <summary>Answers a request for the result of <see cref="Find"/>.</summary>
    public ValueTask ForwardAsync(ApiRequest request, Route route, string datacenter)
    {
        if (route.Rules.ElsewhereByClients is { } byClients && request.IsForwarded)
            return request.RefuseAsync(byClients);
        Refusal refusal = default;
        if (route.Rules.IsLimited && Limits?.MayPass(request, route, out refusal) == false)
            return request.RespondTextAsync(refusal.Status, refusal.Text);
        if (datacenter == AllDatacenters.Name && All is not null)
            return All.AnswerAsync(request);
        if (!MayPass(request, datacenter))
            return RefuseAsync(request);
        return route.IsStream ? new StreamForwarder(streamsTo(datacenter), Sign, isForeign).ForwardAsync(request)
            : CallAsync(request, datacenter);
    }

    /// <summary>True if a name is that of another datacenter that can be asked.</summary>
    public bool IsElsewhere(ApiRequest request, string datacenter) => datacenter.Length > 0 && datacenter != request.Options.Datacenter && knows(datacenter);

    /// <summary>Passes on a request whose body has been read.</summary>
    public ValueTask ForwardReadAsync(ApiRequest request, string datacenter)
    {
        if (!MayPass(request, datacenter))
            return RefuseAsync(request);
        RemoveOwnName(request);
        return new RequestForwarder(WayOf(request, datacenter), Sign, isForeign).ForwardReadAsync(request);
    }

    /// <summary>Sends a part of a request to another datacenter, with the rights of its caller. It must be safe to repeat.</summary>
    /// <exception cref="IOException">The datacenter does not answer.</exception>
    public ValueTask<DatacenterAnswer> AskAsync(ApiRequest request, string datacenter, string method, string target, ReadOnlyMemory<byte> body, CancellationToken cancellation)
    {
        var part = new DatacenterRequest(method, target) { Datacenter = datacenter, Token = request.Token, Body = body };
        return AskAsync(part, request.AgentNode, cancellation);
    }

    /// <summary>Sends a request to its datacenter, in the name of an agent.</summary>
    public ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, string agent, CancellationToken cancellation) =>
        new OwnRequests(requestsTo(request.Datacenter), agent)
            .SendAsync(isLocalToken(request.Token) ? request with { Token = "" } : request, cancellation);

    /// <summary>A read that finds no room runs again from its start, so it must get back what <see cref="Sign"/> has changed.</summary>
    private async ValueTask CallAsync(ApiRequest request, string datacenter)
    {
        if (request.Rules.BeforePrimary is { } prepare)
            await prepare(request).ConfigureAwait(false);
        RemoveOwnName(request);
        string token = RequestToken.Peek(request);
        try
        {
            await new RequestForwarder(WayOf(request, datacenter), Sign, isForeign) { Large = streamsTo(datacenter) }
                .ForwardAsync(request).ConfigureAwait(false);
        }
        catch (NoRoomException)
        {
            request.RequestHeaders.Remove(HeaderNames.Via);
            request.RequestHeaders.Set(HeaderNames.Token, token.Length > 0 ? token : null);
            throw;
        }
    }

    /// <summary>Returns the way for a request. That of a write to the primary holds the answer until the copy here has the write.</summary>
    private ForwardedAsk WayOf(ApiRequest request, string datacenter)
    {
        ForwardedAsk ask = requestsTo(datacenter);
        if (AwaitCopy is null || request.Rules.WrittenTable is not { } table || datacenter != request.Options.PrimaryDatacenter)
            return ask;
        return async (encoded, isRead, wait, cancellation) =>
        {
            ReadOnlyMemory<byte> answer = await ask(encoded, isRead, wait, cancellation).ConfigureAwait(false);
            if (ForwardedCodec.ReadAnswer(answer.Span).Status == 200)
                await AwaitCopy(table).ConfigureAwait(false);
            return answer;
        };
    }

    /// <summary>
    /// A request of another datacenter goes on only to the primary, and only if it has named this one. It then loses that name, so two
    /// datacenters that name each other as the primary do not pass it on without end.
    /// </summary>
    private static bool MayPass(ApiRequest request, string datacenter) => request.Header(HeaderNames.Via).Length == 0
        || (datacenter == request.Options.PrimaryDatacenter && CommonParameters.DatacenterOf(request.Query) == request.Options.Datacenter);

    /// <summary>The target would send a request back that still names this datacenter.</summary>
    private void RemoveOwnName(ApiRequest request)
    {
        if (!isForeign || CommonParameters.DatacenterOf(request.Query) != request.Options.Datacenter)
            return;
        request.RemoveParameter("dc");
        request.RemoveParameter("datacenter");
    }

    private static ValueTask RefuseAsync(ApiRequest request) => request.RespondErrorAsync(500,
        $"datacenter {request.Options.Datacenter} passes no requests of others on: is primary_datacenter the same everywhere? Here it is {request.Options.PrimaryDatacenter}");

    private void Sign(ApiRequest request)
    {
        if (isForeign)
            request.RequestHeaders.Set(HeaderNames.Via, request.Options.Datacenter);
        RequestToken.AddDefault(request);
        if (isLocalToken(RequestToken.Of(request)))
            RequestToken.Remove(request);
    }
}
