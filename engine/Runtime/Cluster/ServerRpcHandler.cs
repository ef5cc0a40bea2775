using System.Diagnostics.Metrics;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Server;
using Praetor.Runtime.Telemetry;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Cluster;

/// <summary>Answers an encoded request that a client agent has forwarded.</summary>
public delegate ValueTask<ReadOnlyMemory<byte>> ForwardedAnswer(ReadOnlyMemory<byte> request, CancellationToken cancellation);

/// <summary>
/// Answers a request of any length that a client agent has forwarded. Gets the encoded request, its body, and the stream for the answer.
/// </summary>
public delegate Task StreamedAnswer(ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation);

/// <summary>Answers calls from other nodes: Raft for servers; catalog, tokens, HTTP API and DNS for client agents. Thread-safe.</summary>
/// <param name="server">The server.</param>
/// <param name="tokens">The tokens in the state; null while access control is off.</param>
/// <param name="callers">Resolves the tokens of client agents; null while access control is off.</param>
/// <param name="meter">Counts the calls. Optional.</param>
public sealed class ServerRpcHandler(ServerRuntime server, StateCallers? tokens = null, ICallerResolver? callers = null, Meter? meter = null) : IRpcHandler
{
    private readonly Counter<long>? _requests = meter?.CreateCounter<long>("rpc.request"); // Counter: Requests that a server received.
    private readonly Counter<long>? _queries = meter?.CreateCounter<long>("rpc.query"); // Counter: Reads that a server received.
    // Counter: RPC requests that ended with an error.
    private readonly Counter<long>? _errors = meter?.CreateCounter<long>("rpc.request_error");
    private readonly ServerCatalogAccess _catalog = new(server, callers);
    private readonly ForwardedAnswer?[] _served = new ForwardedAnswer?[byte.MaxValue + 1];

    /// <summary>The HTTP API; null until it is ready.</summary>
    public ForwardedAnswer? Http { get; set; }

    /// <summary>Asks the primary datacenter for a token that is not in the state. Null in the primary.</summary>
    public Func<string, Task<TokenAnswer>>? AskPrimary { get; init; }

    /// <summary>DNS; null until it is ready.</summary>
    public ForwardedAnswer? Dns { get; set; }

    /// <summary>The HTTP API for requests of any length; null until it is ready.</summary>
    public StreamedAnswer? HttpStream { get; set; }

    /// <summary>Sends large values to datacenters that copy keys; null until it is ready.</summary>
    public StreamedAnswer? KeyStream { get; set; }

    /// <summary>Sends this server's state to one that is being healed; null until it is ready.</summary>
    public StreamedAnswer? StateStream { get; set; }

    /// <summary>Answers the probes of other servers; null until it is ready.</summary>
    public LinkProbes? Probes { get; set; }

    /// <summary>Feeds the views of client agents; null until it is ready.</summary>
    public ViewPublisher? Views { get; set; }

    /// <summary>Measures this server's disk; null without one.</summary>
    public SyncTimes? Syncs { get; init; }

    /// <summary>How long the commits take that this server leads. Optional.</summary>
    public SyncTimes? Commits { get; init; }

    /// <summary>Starts to answer a method of federation, peering or enrollment. Until then, its callers try another server.</summary>
    public void Serve(ServerMethod method, ForwardedAnswer answer) => _served[(byte)method] = answer;

    /// <inheritdoc/>
    public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message) => server.Receive(from, method, message);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        // The HTTP API counts its own requests, and the watch for a lost leader is no program's.
        if (method is not (ServerMethod.Http or ServerMethod.Leader))
            _requests?.Add(1);
        if (method is ServerMethod.ReadNode or ServerMethod.Dns or ServerMethod.ReadIndex or ServerMethod.ResolveToken or ServerMethod.RunQuery)
            _queries?.Add(1);
        // These are short, or leave the loop by themselves when they are not.
        if (EventLoop.Current is not null && method is not
            (ServerMethod.ReadIndex or ServerMethod.Views or ServerMethod.Propose or ServerMethod.ProposeTraced or ServerMethod.Http))
            await Task.Yield();
        try
        {
            return await DispatchAsync(from, method, request, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            _errors?.Add(1);
            if (method is ServerMethod.Http or ServerMethod.Views && failure is NoLeaderException && server.IsLoading)
                throw Loading();
            // These are answers for another datacenter, and no faults of this server.
            if (method is ServerMethod.Replicate or ServerMethod.RunQuery or ServerMethod.Authority or ServerMethod.CopyKeys or ServerMethod.ReportGateways
                && failure is NoLeaderException or Core.Acl.PermissionDeniedException)
                throw new ServerErrorException((byte)(failure is NoLeaderException ? ServerError.NotLeader : ServerError.Other), failure.Message);
            throw;
        }
    }

    /// <inheritdoc/>
    public Task TakeStreamAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) =>
        method switch
        {
            ServerMethod.ProbeLink when Probes is { } probes => probes.AnswerAsync(header, reply, cancellation),
            ServerMethod.CopyState when StateStream is { } send => send(header, body, reply, cancellation),
            not (ServerMethod.HttpStream or ServerMethod.CopyKeys) =>
                server.TakeStreamAsync(from, method, header, body, reply, cancellation),
            _ when server.IsLoading => throw Loading(),
            _ when server.Freshness.IsAside => throw Behind(),
            _ => (method == ServerMethod.CopyKeys ? KeyStream : HttpStream)?.Invoke(header, body, reply, cancellation)
                ?? throw new ServerErrorException((byte)ServerError.NotLeader, "the server is starting"),
        };

    /// <summary>The caller tries another server.</summary>
    private static ServerErrorException Loading() => new((byte)ServerError.NotLeader, "the server is loading a snapshot");

    /// <summary>The caller goes to another server. So no request is passed from server to server more than once.</summary>
    private ServerErrorException Behind() =>
        new((byte)ServerError.NotLeader, server.Freshness.IsSetAside ? "the server is set aside" : "the server's state is behind");

    /// <summary>After a restart without a quorum. What an agent has kept is newer, and another server may be ready.</summary>
    private bool HasNoState => !server.HasHadLeader && server.LeaderId is null;

    private ValueTask<ReadOnlyMemory<byte>> DispatchAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) => method switch
    {
        _ when server.IsLoading && (method == ServerMethod.Doctor || NeedsState(method)) => throw Loading(),
        _ when server.Freshness.IsAside && NeedsState(method) => throw Behind(),
        ServerMethod.ReadNode or ServerMethod.Write => UseCatalogAsync(new TokenCall("", method, request), cancellation),
        ServerMethod.WithToken => UseCatalogAsync(TokenCall.Decode(request), cancellation),
        ServerMethod.ResolveToken => ResolveAsync(TokenQuestion.Decode(request.Span), cancellation),
        ServerMethod.Http when EventLoop.Current is not null => ForwardAsync(Http, request, cancellation),
        ServerMethod.Http => ForwardElsewhereAsync(Http, request, cancellation),
        ServerMethod.WanPacket or ServerMethod.WanExchange => ForwardElsewhereAsync(
            _served[(byte)method] ?? throw new ServerErrorException((byte)ServerError.Other, "the server is starting, or lacks connect.enable_mesh_gateway_wan_federation"), request, cancellation),
        ServerMethod.Dns when HasNoState => throw LeaderLoss.Refusal(),
        ServerMethod.Dns => ForwardAsync(Dns, request, cancellation),
        ServerMethod.Views => Views?.AnswerAsync(from, request, cancellation) ?? ForwardAsync(null, request, cancellation),
        ServerMethod.Doctor or ServerMethod.MoveReport or ServerMethod.MoveServerReport or ServerMethod.MoveControl
            or ServerMethod.Replicate or ServerMethod.CopyKeys => ForwardElsewhereAsync(_served[(byte)method], request, cancellation),
        ServerMethod.SyncTime => new(DiskTimes.Encode(Syncs, Commits, server.IsCandidate)),
        ServerMethod.Backups or ServerMethod.Leader or ServerMethod.Identify or ServerMethod.ConfirmKeyChange or ServerMethod.ReportClock
            or ServerMethod.RunQuery or ServerMethod.Authority or ServerMethod.ReportGateways or ServerMethod.PeeringStreams
            or ServerMethod.AutoEncrypt or ServerMethod.AutoConfig or ServerMethod.CatchUpCopy or ServerMethod.Comparison =>
            ForwardAsync(_served[(byte)method], request, cancellation),
        _ => server.AnswerAsync(from, method, request, cancellation),
    };

    private static bool NeedsState(ServerMethod method) => method is ServerMethod.ReadNode or ServerMethod.Write or ServerMethod.WithToken
        or ServerMethod.ResolveToken or ServerMethod.Http or ServerMethod.Dns or ServerMethod.Views or ServerMethod.Replicate
        or ServerMethod.CopyKeys or ServerMethod.RunQuery or ServerMethod.Authority or ServerMethod.ReportGateways
        or ServerMethod.AutoEncrypt or ServerMethod.AutoConfig;

    private static ValueTask<ReadOnlyMemory<byte>> ForwardAsync(ForwardedAnswer? answer, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        answer is not null ? answer(request, cancellation) : throw new ServerErrorException((byte)ServerError.NotLeader, "the server is starting");

    /// <summary>Runs on another thread, because rendering a long answer must not delay other calls of the connection.</summary>
    private static async ValueTask<ReadOnlyMemory<byte>> ForwardElsewhereAsync(ForwardedAnswer? answer, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        await Task.Yield();
        return await ForwardAsync(answer, request, cancellation).ConfigureAwait(false);
    }

    /// <summary>Answers a call about the catalog. A client agent may repeat it, whatever has become of it.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> UseCatalogAsync(TokenCall call, CancellationToken cancellation)
    {
        try
        {
            if (callers is not null)
                await server.ReadAsync(ReadConsistency.Stale, cancellation).ConfigureAwait(false);
            return call.Method switch
            {
                ServerMethod.ReadNode => await ReadNodeAsync(call, cancellation).ConfigureAwait(false),
                ServerMethod.Write => await WriteAsync(call, cancellation).ConfigureAwait(false),
                _ => throw new ServerErrorException((byte)ServerError.Other, $"method {(byte)call.Method} takes no token"),
            };
        }
        catch (Exception again) when (again is NoLeaderException or LeadershipLostException or ServerStoppedException)
        {
            throw new ServerErrorException((byte)ServerError.NotLeader, again.Message);
        }
        catch (OverloadedException refusal)
        {
            throw new ServerErrorException((byte)ServerError.Overloaded, refusal.Message);
        }
        catch (Core.Acl.UnknownTokenException refusal)
        {
            throw new ServerErrorException((byte)ServerError.Other, refusal.Message);
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadNodeAsync(TokenCall call, CancellationToken cancellation)
    {
        (string node, long afterIndex, TimeSpan limit, string? serviceId) = NodeReadingCodec.DecodeRequest(call.Request.Span);
        return NodeReadingCodec.Encode(serviceId is null
            ? await _catalog.ReadNodeAsync(node, afterIndex, limit, call.Token, cancellation).ConfigureAwait(false)
            : await _catalog.ReadInstanceAsync(node, serviceId, afterIndex, limit, call.Token, cancellation).ConfigureAwait(false));
    }

    /// <summary>Registers or deregisters. For all other writes, client agents use the HTTP API.</summary>
    private async ValueTask<ReadOnlyMemory<byte>> WriteAsync(TokenCall call, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> command = call.Request;
        var refusal = (command.IsEmpty ? default : (CommandKind)command.Span[0]) switch
        {
            CommandKind.CatalogRegister => await RegisterAsync(call, cancellation).ConfigureAwait(false),
            CommandKind.CatalogDeregister => await _catalog.DeregisterAsync(Read<DeregisterRequest>(command.Span), call.Token, cancellation).ConfigureAwait(false),
            _ => throw new ServerErrorException((byte)ServerError.Other, "client agents write to the catalog only"),
        };
        return ResultCodec.Encode(new CommandResult(0, refusal is null ? CommandOutcome.Applied : CommandOutcome.Refused, refusal?.Text));
    }

    /// <summary>
    /// One that can never fit is refused, and is no failure of the call: that would hold up the agent's other registrations.
    /// </summary>
    private async ValueTask<RequestFailure?> RegisterAsync(TokenCall call, CancellationToken cancellation)
    {
        try
        {
            using RequestBudget.Claim? claim = server.Admission?.Memory.Bodies.TakeFor(call.Request.Length, RequestBudget.CopiesOfDocument);
            return await _catalog.RegisterAsync(Read<RegisterRequest>(call.Request.Span), call.Token, cancellation).ConfigureAwait(false);
        }
        catch (RequestTooLargeException large)
        {
            return new RequestFailure(RequestFailure.LimitPrefix + large.Message, FailureKind.Limit);
        }
    }

    private static T Read<T>(ReadOnlySpan<byte> command) where T : ICommand<T>
    {
        var reader = new FieldReader(command[1..]);
        T read = T.Read(ref reader);
        reader.End();
        return read;
    }

    private async ValueTask<ReadOnlyMemory<byte>> ResolveAsync(TokenQuestion asked, CancellationToken cancellation)
    {
        (string secret, string? elsewhere) = asked;
        if (tokens is null)
            return new TokenAnswer(null, TokenAnswer.Disabled).Encode();
        // Questions from other datacenters are not passed on.
        if (AskPrimary is not null && elsewhere is null && !tokens.Has(secret))
        {
            TokenAnswer ofPrimary = await AskPrimary(secret).ConfigureAwait(false);
            if (ofPrimary.Token is null)
                await server.CatchUpAsync().ConfigureAwait(false);
            if (!tokens.Has(secret))
                return ofPrimary.Encode();
        }

        if (HasNoState)
            throw LeaderLoss.Refusal();
        await server.ReadAsync(ReadConsistency.Stale, cancellation).ConfigureAwait(false);
        TokenAnswer answer = tokens.Find(secret, elsewhere);
        if (answer.Token is null)
        {
            // The token may be new, and not applied on this server yet.
            await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
            answer = tokens.Find(secret, elsewhere);
        }

        return answer.Encode();
    }
}
