using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Runtime.Server;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Routing;

/// <summary>No server is known. Shown as 500.</summary>
public sealed class NoServersException() : IOException("No known Consul servers");

/// <summary>The server of a stream has failed, or the agent has left it for one with a leader. Shown as 500.</summary>
public sealed class ServerGoneException() : IOException("rpc error making call: the server has failed");

/// <summary>Another cluster has taken the place of the one at which a request began to wait. Its index means nothing there.</summary>
public sealed class ClusterReplacedException() : IOException("rpc error making call: the servers have been replaced");

/// <summary>This agent has exceeded its call rate (limits.rpc_rate). Shown as 429.</summary>
public sealed class CallRateException() : IOException("RPC rate limit exceeded");

/// <summary>Returns a blocking query without the time that it has already waited.</summary>
/// <param name="request">The query as it was first sent.</param>
/// <param name="wait">How long a server may have held that.</param>
/// <param name="waited">The time since then.</param>
public delegate ReadOnlyMemory<byte> WaitShortener(ReadOnlyMemory<byte> request, TimeSpan wait, TimeSpan waited);

/// <summary>
/// Sends requests to the servers of a datacenter: those of a client agent to its own one (gossip-raft 8), those of a server to another one. Uses one server at a
/// time and moves to the next when it fails. Each agent has a random order, so that agents spread over the servers. Thread-safe.
/// </summary>
public sealed class ServerRouter(ServerDirectory directory, IRpcClient calls, TimeSpan holdTime, int seed, TimeProvider time, Meter? meter = null)
    : IViewServers
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(25), TimeSpan.FromMilliseconds(400));
    private static readonly TimeSpan s_rebalancePeriod = TimeSpan.FromSeconds(150);

    private readonly TokenBucket _rate = new(-1, 0, time);
    // Counter: Calls to servers that exceeded `limits.rpc_rate`.
    private readonly Counter<long>? _exceeded = meter?.CreateCounter<long>("client.rpc.exceeded");
    // Counter: Calls to servers; a server also counts its own HTTP requests outside `/v1/agent`.
    private readonly Counter<long>? _calls = meter?.CreateCounter<long>("client.rpc");
    // Counter [server]: Calls to a server that failed.
    private readonly Counter<long>? _failed = meter?.CreateCounter<long>("client.rpc.failed");
    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly List<string> _order = [];
    private readonly Dictionary<string, CancellationTokenSource> _reads = new(StringComparer.Ordinal);
    private readonly ChangeSignal _changed = new();
    private readonly UsedCluster _cluster = new(time);
    private volatile string? _usedId;
    private string? _proposedId;
    private (IReadOnlyList<DatacenterServer>? Known, DatacenterServer? First) _settled;
    private int _writes;
    private long _balancedAt;
    private volatile string? _feedingId;

    /// <summary>Log for the moves to other servers. Optional.</summary>
    public ILogger? Log { get; init; }

    /// <summary>Shortens a blocking query of <see cref="ServerMethod.Http"/> that is repeated. Optional.</summary>
    public WaitShortener? ShortenWait { get; set; }

    /// <summary>Round-trip times in seconds by member name. If set, near servers come first.</summary>
    public Func<IReadOnlyDictionary<string, double>>? RoundTrips { get; init; }

    /// <summary>Called when a call to a server has failed, also if another server then answers. Must not block. Optional.</summary>
    internal Action? OnFailure { get; init; }

    /// <summary>True if a <see cref="LeaderWatch"/> runs. A shuffle then only proposes a server, which may be without a leader.</summary>
    internal bool IsWatched { get; set; }

    /// <summary>Completes when another server is used or proposed. Get it before <see cref="Living"/>.</summary>
    internal Task NextChange => _changed.Next;

    /// <summary>True while a request is under way that must not be repeated.</summary>
    internal bool HasWrites => Volatile.Read(ref _writes) > 0;

    /// <summary>A read leaves a silent server only for another server, or for another connection.</summary>
    private SilencePolicy ReadWaits => field ??= (server, isRetired) => !TryAvoid(server.Id) && !isRetired;

    /// <summary>A write keeps its deadline. It cannot be repeated, so an early end would only turn a late success into a doubt.</summary>
    private SilencePolicy WriteWaits => field ??= (server, _) =>
    {
        TryAvoid(server.Id);
        return true;
    };

    /// <summary>
    /// Calls servers until one answers, or until <paramref name="wait"/> and the hold time have passed. A request that may have been
    /// executed is repeated only if <paramref name="isRead"/>.
    /// </summary>
    /// <param name="method">The method to call.</param>
    /// <param name="request">The request.</param>
    /// <param name="isRead">True if the request is safe to repeat.</param>
    /// <param name="wait">How long a server may hold the request until something changes; zero if it answers at once.</param>
    /// <param name="timeout">Additional time for the answer.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="NoServersException">No server is known from gossip.</exception>
    /// <exception cref="CallRateException">The call rate is exceeded.</exception>
    /// <exception cref="OverloadedException">The server is overloaded.</exception>
    /// <exception cref="IOException">No answer arrived. A write may or may not have been executed.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AskAsync(ServerMethod method, ReadOnlyMemory<byte> request, bool isRead, TimeSpan wait, TimeSpan timeout, CancellationToken cancellation)
    {
        long start = time.GetTimestamp();
        TimeSpan limit = wait + holdTime;
        string cluster = "";
        ReadOnlyMemory<byte> repeated = request;
        TimeSpan waitLeft = wait;
        Count();
        for (int attempt = 1; ; attempt++)
        {
            using var counted = new CountedWrite(isRead ? null : this);
            ServerAddress server = Choose() ?? throw new NoServersException();
            if (wait > TimeSpan.Zero && cluster.Length > 0 && cluster != _cluster.Id)
                throw new ClusterReplacedException();
            cluster = _cluster.Id;
            string failure;
            long sent = attempt == 1 ? start : time.GetTimestamp();
            // A write keeps its deadline even if its server is removed: autopilot also removes one that is only paused.
            CancellationToken answers = isRead ? WhileUsed(server.Id) : CancellationToken.None;
            using var either = CancellationTokenSource.CreateLinkedTokenSource(answers, cancellation);
            try
            {
                return await calls.CallAsync(server, method, repeated, waitLeft + timeout, isRead ? ReadWaits : WriteWaits, either.Token)
                    .ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (answers.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                // Continue on another thread, because cancellation runs on the gossip loop.
                await Task.Yield();
                Failed(server.Id);
                failure = "rpc error making call: the server has failed";
            }
            catch (ServerCallException lost)
            {
                Failed(server.Id);
                failure = $"rpc error making call: {lost.Message}";
                if (!isRead && lost.MayHaveRun)
                    throw new IOException(failure, lost);
            }
            catch (ServerErrorException refused) when (refused.Code == (byte)ServerError.Overloaded)
            {
                throw new OverloadedException();
            }
            catch (ServerErrorException refused) when (refused.Code == (byte)ServerError.NotLeader)
            {
                // The server in use has held the request for the whole time, and no other has had a leader meanwhile.
                bool isOver = server.Id == _usedId && time.GetElapsedTime(sent) >= holdTime;
                Failed(server.Id);
                failure = isOver ? throw new IOException(refused.Message, refused) : refused.Message;
            }
            catch (ServerErrorException refused)
            {
                throw new IOException(refused.Message, refused);
            }

            // Another datacenter may be away for long: a blocking query must not hide that for its whole wait (datacenters 2.3). A second server is always tried.
            TimeSpan elapsed = time.GetElapsedTime(start);
            TimeSpan pause = s_backoff.After(attempt);
            bool isFirstAcross = attempt == 1 && server.Datacenter.Length > 0;
            if (isFirstAcross && elapsed < wait)
                limit = elapsed + holdTime;
            bool triesSecond = attempt == 1 && directory.All.Count > 1 && (isFirstAcross || elapsed < wait + timeout);
            if (elapsed + pause >= limit && !triesSecond)
                throw new IOException(failure);
            // A cancelled Delay would continue on the pool, and runs of the simulator could not be repeated.
            await time.Delay(pause, CancellationToken.None).WaitAsync(cancellation).ConfigureAwait(false);
            if (wait > TimeSpan.Zero && method == ServerMethod.Http && ShortenWait is { } shorten)
            {
                TimeSpan waited = time.GetElapsedTime(start);
                repeated = shorten(request, wait, waited);
                waitLeft = waited < wait ? wait - waited : TimeSpan.Zero;
            }
        }
    }

    /// <summary>
    /// Sends a request with streams in both directions. Tries the next server only if one cannot be reached. Once a stream has begun, a
    /// part of the answer may already have been passed on. A request whose body is <see cref="Stream.Null"/> is a read, and ends when the
    /// agent leaves its server. A write stays there, as in <see cref="AskAsync"/>.
    /// </summary>
    /// <exception cref="NoServersException">No server is known from gossip.</exception>
    /// <exception cref="IOException">No answer arrived, or only a part of it.</exception>
    public async Task StreamAsync(ServerMethod method, ReadOnlyMemory<byte> request, Stream body, Stream reply, CancellationToken cancellation)
    {
        Count();
        bool isRead = body == Stream.Null;
        using var counted = new CountedWrite(isRead ? null : this);
        for (int left = directory.All.Count; ; left--)
        {
            ServerAddress server = Choose() ?? throw new NoServersException();
            CancellationToken answers = isRead ? WhileUsed(server.Id) : CancellationToken.None;
            using var either = CancellationTokenSource.CreateLinkedTokenSource(answers, cancellation);
            try
            {
                await calls.SendStreamAsync(server, method, request, body, reply, either.Token).ConfigureAwait(false);
                return;
            }
            catch (OperationCanceledException) when (answers.IsCancellationRequested && !cancellation.IsCancellationRequested)
            {
                await Task.Yield();
                Failed(server.Id);
                throw new ServerGoneException();
            }
            catch (ServerCallException unreached) when (!unreached.MayHaveRun && left > 1)
            {
                Failed(server.Id);
            }
            catch (ServerErrorException refused) when (refused.Code == (byte)ServerError.NotLeader && isRead && left > 1)
            {
                Failed(server.Id);
            }
            catch (Exception lost) when (lost is ServerCallException or ServerErrorException)
            {
                Failed(server.Id);
                throw new IOException($"rpc error making call: {lost.Message}", lost);
            }
        }
    }

    /// <inheritdoc/>
    public bool IsReceiving => ChooseForViews() is { } server && calls.IsReceiving(server);

    /// <inheritdoc/>
    /// <remarks>These calls do not count for the rate: they follow changes and pulses, not the requests of programs.</remarks>
    public async ValueTask<ReadOnlyMemory<byte>> CallViewsAsync(
        ReadOnlyMemory<byte> request, PartReceiver? pushed, TimeSpan timeout, CancellationToken cancellation)
    {
        ServerAddress server = ChooseForViews() ?? throw new NoServersException();
        _feedingId = server.Datacenter.Length > 0 ? server.Id : null;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(WhileUsed(server.Id), cancellation);
        try
        {
            PartReceiver? receiver = pushed is null ? null : OnPush;
            ReadOnlyMemory<byte> answer =
                await calls.CallAsync(server, ServerMethod.Views, request, receiver, timeout, either.Token).ConfigureAwait(false);
            NoteLeader(answer.Span);
            return answer;
        }
        catch (Exception lost) when (lost is ServerCallException or ServerErrorException or OperationCanceledException)
        {
            // Continue on another thread, because cancellation runs on the gossip loop.
            await Task.Yield();
            Failed(server.Id);
            _feedingId = null;
            throw new IOException($"rpc error making call: {lost.Message}", lost);
        }

        // The stream moves with the other calls.
        void OnPush(ReadOnlySpan<byte> delivery, IOpenCall call)
        {
            pushed(delivery, call);
            NoteLeader(delivery);
            if (ChooseForViews()?.Id != server.Id)
                call.TrySend([Credit.Leave]);
            else if (server.Datacenter.Length > 0)
                _feedingId = server.Id;
        }

        // A relay goes back to the server in use, which is watched.
        void NoteLeader(ReadOnlySpan<byte> delivery)
        {
            if (_feedingId == server.Id && !delivery.IsEmpty && LeaderContact.OfDelivery(delivery).IsLost)
                _feedingId = null;
        }
    }

    /// <summary>
    /// Handles a change of a member. A failed server may only be paused, so its reads are repeated only if another server can
    /// answer. One that has left ends its reads. Writes keep their deadlines.
    /// </summary>
    public void OnMember(MemberChange change)
    {
        if (change.Kind is not (MemberChangeKind.Failed or MemberChangeKind.Left or MemberChangeKind.Reaped) || DatacenterServer.Of(change.Member) is not { } gone)
            return;
        // The former name of a renamed server.
        if (directory.Find(gone.Id) is { Status: MemberStatus.Alive } current && current.Name != gone.Name)
            return;
        bool mayReturn = change.Kind == MemberChangeKind.Failed;
        // A blocking query must not hide the loss of another datacenter.
        if (!mayReturn || directory.Find(gone.Id) is not { Datacenter: "" } || HasOtherThan(gone.Id))
            EndReads(gone.Id);
        _changed.Raise();
    }

    /// <summary>Changes the limit of the call rate.</summary>
    /// <param name="perSecond">Calls per second; negative for no limit.</param>
    /// <param name="burst">Number of calls allowed at once after a pause.</param>
    public void ConfigureRate(double perSecond, int burst) => _rate.Configure(perSecond, burst);

    /// <summary>Returns the servers that are alive in gossip, in their order. The first is in use.</summary>
    internal List<DatacenterServer> Living()
    {
        IReadOnlyList<DatacenterServer> known = directory.All;
        lock (_gate)
        {
            Choose(known);
            List<DatacenterServer> living = [];
            foreach (string id in _order)
            {
                if (FindUsable(known, id) is { Status: MemberStatus.Alive } server)
                    living.Add(server);
            }

            return living;
        }
    }

    /// <summary>Returns the server that the last shuffle has proposed, once; otherwise null.</summary>
    internal string? TakeProposed() => Interlocked.Exchange(ref _proposedId, null);

    /// <summary>Sends further calls to this server.</summary>
    internal void Use(string id)
    {
        lock (_gate)
        {
            if (_order.Remove(id))
                _order.Insert(0, id);
        }
    }

    /// <summary>Puts a server last. Its reads are repeated at the next one, and its streams of answers end.</summary>
    internal void Leave(string id)
    {
        Failed(id);
        EndReads(id);
    }

    private bool HasOtherThan(string id) => Living().Exists(server => server.Id != id);

    /// <summary>Sends new calls to another server than a silent one. False if no other is alive.</summary>
    private bool TryAvoid(string id)
    {
        if (!HasOtherThan(id))
            return false;
        if (id == _usedId)
            MoveToEnd(id);
        return true;
    }

    private void Count()
    {
        _calls?.Add(1);
        if (_rate.TryTake())
            return;
        _exceeded?.Add(1);
        throw new CallRateException();
    }

    /// <summary>
    /// The stream of a client agent moves with its other calls, so that a returning server gets its share. That of a relay stays while its
    /// server is alive: there are few of them, and a move concerns all agents behind one.
    /// </summary>
    private ServerAddress? ChooseForViews() =>
        _feedingId is { } id && directory.Find(id) is { Status: MemberStatus.Alive } feeding ? feeding.Target : Choose();

    /// <summary>Returns a token that <see cref="EndReads"/> cancels.</summary>
    private CancellationToken WhileUsed(string id)
    {
        lock (_gate)
        {
            if (!_reads.TryGetValue(id, out CancellationTokenSource? source))
                _reads[id] = source = new CancellationTokenSource();
            return source.Token;
        }
    }

    private void EndReads(string id)
    {
        CancellationTokenSource? ended;
        lock (_gate)
            _reads.Remove(id, out ended);
        ended?.Cancel();
    }

    private ServerAddress? Choose()
    {
        IReadOnlyList<DatacenterServer> known = directory.All;
        lock (_gate)
            return Choose(known)?.Target;
    }

    /// <summary>
    /// Returns the first server in the order that is alive in gossip; otherwise the first failed one, because gossip may be outdated.
    /// </summary>
    private DatacenterServer? Choose(IReadOnlyList<DatacenterServer> known)
    {
        // Every call asks, and mostly nothing has changed.
        if (ReferenceEquals(known, _settled.Known) && _order[0] == _settled.First?.Id
            && time.GetElapsedTime(_balancedAt) < s_rebalancePeriod)
            return _settled.First;
        bool isShuffled = Arrange(known);
        _cluster.Choose(known);
        DatacenterServer? best = null;
        foreach (string id in _order)
        {
            DatacenterServer? server = FindUsable(known, id);
            best = server is { Status: MemberStatus.Alive } ? server : best ?? server;
            if (best is { Status: MemberStatus.Alive })
                break;
        }

        _settled = best is { Status: MemberStatus.Alive } && best.Id == _usedId ? (known, best) : default;
        if (best?.Id == _usedId)
            return best;
        if (isShuffled && IsWatched && _usedId is { } usedId && FindUsable(known, usedId) is { Status: MemberStatus.Alive } used)
        {
            (_proposedId, best) = (best?.Id, used);
            Use(usedId);
        }

        _usedId = best?.Id;
        _changed.Raise();
        return best;
    }

    private DatacenterServer? FindUsable(IReadOnlyList<DatacenterServer> known, string id) =>
        known.FirstOrDefault(each => each.Id == id) is { } server && _cluster.Includes(server) ? server : null;

    private void Failed(string id)
    {
        _failed?.Add(1, KeyValuePair.Create<string, object?>("server", directory.Find(id)?.Name ?? id));
        MoveToEnd(id);
    }

    private void MoveToEnd(string id)
    {
        OnFailure?.Invoke();
        lock (_gate)
        {
            if (_order.Remove(id))
                _order.Add(id);
        }
    }

    /// <summary>
    /// Inserts new servers at a random position. Sometimes shuffles all, so that returning servers get their share again, and then
    /// returns true.
    /// </summary>
    private bool Arrange(IReadOnlyList<DatacenterServer> known)
    {
        _order.RemoveAll(id => !known.Any(server => server.Id == id));
        foreach (DatacenterServer server in known)
        {
            if (!_order.Contains(server.Id))
                _order.Insert(_random.Next(_order.Count + 1), server.Id);
        }

        if (time.GetElapsedTime(_balancedAt) < s_rebalancePeriod)
            return false;
        _balancedAt = time.GetTimestamp();
        _random.Shuffle(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_order));
        if (RoundTrips?.Invoke() is not { } roundTrips)
            return true;
        double DistanceTo(string id) => roundTrips.GetValueOrDefault(known.First(server => server.Id == id).Name, double.PositiveInfinity);
        _order.Sort((one, other) => DistanceTo(one).CompareTo(DistanceTo(other)));
        return true;
    }

    /// <summary>Counts for <see cref="HasWrites"/> until it is disposed, unless it has no router.</summary>
    private readonly struct CountedWrite : IDisposable
    {
        private readonly ServerRouter? _router;

        public CountedWrite(ServerRouter? router)
        {
            if ((_router = router) is not null)
                Interlocked.Increment(ref _router._writes);
        }

        public void Dispose()
        {
            if (_router is not null)
                Interlocked.Decrement(ref _router._writes);
        }
    }
}

internal static partial class RouterLog
{
    [LoggerMessage(Level = LogLevel.Warning,
        Message = "a server has no leader while another has one, so requests go there: server={Server} next={Next}")]
    public static partial void Left(ILogger log, string server, string next);
}
