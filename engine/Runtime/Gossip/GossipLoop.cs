using System.Diagnostics;
using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Gossip.Coordinates;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Gossip;

/// <summary>Receives the events of a pool, one at a time and in order. May wait.</summary>
public interface IPoolListener
{
    /// <summary>A member has changed.</summary>
    ValueTask OnMemberAsync(MemberChange change);

    /// <summary>A user event has arrived.</summary>
    ValueTask OnEventAsync(PoolEvent happened);
}

/// <summary>
/// The shell around one <see cref="GossipPool"/>: time, packets, log messages and the published member list. Steps run one at a time on the
/// calling thread, and never block. Thread-safe.
/// </summary>
public sealed class GossipLoop : IPacketReceiver, IAsyncDisposable
{
    // If more changes than this are queued, listeners use the member list, which is always complete.
    private const int MaxQueuedHappenings = 4096;

    private const long HeldDeadPauseUs = 1_000_000;

    private readonly Lock _gate = new();
    private readonly GossipPool _pool;
    private readonly GossipEffects _effects = new();
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly PoolLog _notes;
    private readonly long _start;
    private readonly ITimer _timer;
    private readonly Channel<object> _happenings = Channel.CreateBounded<object>(new BoundedChannelOptions(MaxQueuedHappenings) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });
    private readonly Dictionary<long, TaskCompletionSource<string?>> _joins = [];
    private readonly Dictionary<string, TaskCompletionSource> _reaching = new(StringComparer.Ordinal);
    private readonly Duties _duties;
    private readonly IKeyRing? _keyRing;
    private readonly GossipMeters? _meters;
    private IPackets _packets = null!;
    private Member[] _members = [];
    private Member[] _serverNames = [];
    private IReadOnlyList<Member> _servers = [];
    private long _armedUs = long.MaxValue;
    private long _nextHeldDeadUs;

    /// <summary>Creates a pool; start it with <see cref="Start"/>.</summary>
    /// <param name="identity">Identity of this node.</param>
    /// <param name="profile">Intervals and limits.</param>
    /// <param name="keyRing">The pool's keys, for operations from other members. Optional.</param>
    /// <param name="seed">Seed of the random numbers.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    /// <param name="meters">Metrics. Optional.</param>
    /// <exception cref="ArgumentException">The tags are too long.</exception>
    public GossipLoop(GossipIdentity identity, GossipProfile profile, IKeyRing? keyRing, int seed, TimeProvider time, ILogger log, GossipMeters? meters = null)
    {
        _duties = new Duties(time);
        _pool = new GossipPool(identity, profile, new Random(seed));
        _keyRing = keyRing;
        KeyExchange = new KeyRingExchange(keyRing, time, log);
        _time = time;
        _log = log;
        _notes = new PoolLog(log);
        _start = time.GetTimestamp();
        Kind = identity.Pool;
        Profile = profile;
        _meters = meters;
        meters?.Watch(this);
        _timer = _duties.Timer("gossip", OnTimer, isVital: true);
    }

    /// <summary>Type of the pool.</summary>
    public PoolKind Kind { get; }

    /// <summary>Intervals and limits of the pool.</summary>
    public GossipProfile Profile { get; }

    /// <summary>
    /// Called at most once a second when other members considered this node failed or left, and now learn that it is alive. Must not block.
    /// </summary>
    public Action? HeldDead { get; set; }

    /// <summary>Called when a member comes under suspicion. Must not block, nor call the pool.</summary>
    public Action<Member>? Suspected { get; set; }

    /// <summary>This node's name in the pool.</summary>
    public string Name => _pool.Name;

    /// <summary>All current members, sorted by name, including failed and left ones. Immutable.</summary>
    public IReadOnlyList<Member> Members => Volatile.Read(ref _members);

    /// <summary>
    /// The servers among <see cref="Members"/>, without their former names. It stays the same object while only client agents change.
    /// </summary>
    public IReadOnlyList<Member> Servers => Volatile.Read(ref _servers);

    /// <summary>This node's network coordinate.</summary>
    public Coordinate Coordinate
    {
        get
        {
            lock (_gate)
                return _pool.Coordinate;
        }
    }

    /// <summary>The coordinates of members, as far as this node has received them.</summary>
    public IReadOnlyList<(string Name, Coordinate Coordinate)> Coordinates
    {
        get
        {
            lock (_gate)
                return _pool.Coordinates;
        }
    }

    /// <summary>Counters for operators (agent/self, info).</summary>
    public PoolStatus Status
    {
        get
        {
            lock (_gate)
                return new PoolStatus(_pool.MemberTime, _pool.EventTime, _pool.HealthScore, _pool.QueuedRumours, _keyRing is { IsEnabled: true });
        }
    }

    /// <summary>Starts the pool; packets may arrive from now on.</summary>
    /// <param name="packets">Sends packets to other members.</param>
    /// <param name="listener">Receives changes and events.</param>
    public void Start(IPackets packets, IPoolListener listener)
    {
        _packets = packets;
        Step(static (pool, now, effects, _) => pool.Start(now, effects), 0);
        _duties.Track("gossip events", TellAsync(listener), isVital: true);
    }

    /// <inheritdoc/>
    public void OnPacket(IPEndPoint from, ReadOnlySpan<byte> packet)
    {
        _meters?.Received(Kind, packet.Length);
        lock (_gate)
        {
            _pool.ReceivePacket(NowUs, from, packet, _effects);
            CarryOut();
        }
    }

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> OnExchangeAsync(IPEndPoint from, ReadOnlyMemory<byte> request, bool isSealed, CancellationToken cancellation)
    {
        ExchangeKind kind = PoolExchange.KindOf(request.Span, out _);
        if (kind == ExchangeKind.Clock)
            return new(ClockExchange.Answer(_time.GetUtcNow()));
        if (kind == ExchangeKind.KeyRing)
            return KeyExchange.AnswerAsync(from.Address.ToString(), request, isSealed, cancellation);
        _meters?.Accepted(Kind);
        lock (_gate)
        {
            (byte[]? answer, string? refusal) = _pool.ReceiveExchange(NowUs, from, request.Span, _effects);
            CarryOut();
            return answer is not null ? ValueTask.FromResult<ReadOnlyMemory<byte>>(answer) : throw new PacketExchangeException(refusal!);
        }
    }

    /// <summary>Joins the pool of the member at an address. Returns null on success, otherwise the reason.</summary>
    public Task<string?> JoinAsync(IPEndPoint seed)
    {
        lock (_gate)
        {
            var end = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
            _joins[_pool.Join(seed, _effects)] = end;
            CarryOut();
            return end.Task;
        }
    }

    /// <inheritdoc cref="GossipPool.Recall"/>
    public void Recall(IReadOnlyList<Member> remembered) =>
        Step(static (pool, _, effects, members) => pool.Recall(members, effects), remembered);

    /// <summary>Probes a member out of turn. The task completes with its answer, and never without one.</summary>
    public Task ReachAsync(string name)
    {
        lock (_gate)
        {
            var answer = _reaching[name] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _pool.Reach(name, _effects);
            CarryOut();
            return answer.Task;
        }
    }

    /// <summary>
    /// Leaves the pool. Announces first that this node is leaving, and then that it has left. Each announcement is repeated as often as
    /// necessary, for at most <paramref name="patience"/>. Finally waits for <paramref name="propagation"/>, so that it can spread.
    /// </summary>
    public async Task LeaveAsync(TimeSpan patience, TimeSpan propagation, CancellationToken cancellation)
    {
        Step(static (pool, now, effects, _) => pool.Leave(now, effects), 0);
        await UntilToldAsync(patience, cancellation).ConfigureAwait(false);
        Step(static (pool, now, effects, _) => pool.FinishLeave(now, effects), 0);
        await UntilToldAsync(patience, cancellation).ConfigureAwait(false);
        if (Others > 0)
            await _time.Delay(propagation, cancellation).ConfigureAwait(false);
    }

    /// <summary>Marks a failed member as left; false if the name is unknown.</summary>
    public bool ForceLeave(string name, bool prune)
    {
        lock (_gate)
        {
            bool isKnown = _pool.ForceLeave(NowUs, name, prune, _effects);
            CarryOut();
            return isKnown;
        }
    }

    /// <summary>True if other members report that a member unknown to this node has left.</summary>
    public bool HasLeft(string name)
    {
        lock (_gate)
            return _pool.HasLeft(name);
    }

    /// <summary>Sends a user event. Returns null on success, otherwise the reason.</summary>
    public string? FireEvent(string name, ReadOnlyMemory<byte> payload)
    {
        lock (_gate)
        {
            string? refusal = _pool.FireEvent(name, payload.Span, _effects);
            CarryOut();
            return refusal;
        }
    }

    /// <summary>Changes this node's tags.</summary>
    /// <exception cref="ArgumentException">The tags are too long.</exception>
    public void SetTags(IReadOnlyDictionary<string, string> tags) => Step(static (pool, now, effects, own) => pool.SetTags(now, own, effects), tags);

    /// <summary>Stops without notifying other members.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_duties.Stopping.IsCancellationRequested)
            return;
        ValueTask stopped = _duties.DisposeAsync();
        _happenings.Writer.TryComplete();
        await stopped.ConfigureAwait(false);
        lock (_gate)
        {
            foreach (TaskCompletionSource<string?> join in _joins.Values)
                join.TrySetResult("the agent stops");
            _joins.Clear();
        }
    }

    /// <summary>The key that encrypts gossip, as base64; empty without one. Secret.</summary>
    public string PrimaryKey => _keyRing?.Keys is [string primary, ..] ? primary : "";

    /// <summary>Executes the operations on this node's key ring.</summary>
    public KeyRingExchange KeyExchange { get; }

    /// <summary>Executes an operation on the key ring of another member.</summary>
    internal ValueTask<ReadOnlyMemory<byte>> AskKeyRingAsync(IPEndPoint to, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        _packets.ExchangeAsync(to, request, TimeSpan.FromMilliseconds(Profile.StreamTimeoutMs), isSecret: true, cancellation);

    private long NowUs => (long)_time.GetElapsedTime(_start).TotalMicroseconds;

    private int Others => Members.Count(member => member.Name != Name && member.Status == MemberStatus.Alive);

    private void OnTimer()
    {
        if (!_duties.Stopping.IsCancellationRequested)
        {
            _armedUs = long.MaxValue;
            long begun = Stopwatch.GetTimestamp();
            Step(static (pool, now, effects, _) => pool.Tick(now, effects), 0);
            lock (_gate)
                _notes.TellOfMore(NowUs / 1000);
            _meters?.Ticked(Kind, begun);
        }
    }

    private void Step<TState>(Action<GossipPool, long, GossipEffects, TState> happening, TState state)
    {
        lock (_gate)
        {
            happening(_pool, NowUs, _effects, state);
            CarryOut();
        }
    }

    /// <summary>Executes the effects under the lock. Sending never blocks, and everything else is queued.</summary>
    private void CarryOut()
    {
        foreach (OutgoingPacket packet in _effects.Packets)
        {
            _packets.TrySend(packet.To, _effects.Bytes(packet));
            _meters?.Sent(Kind, _effects.Bytes(packet).Length);
        }

        foreach (WantedExchange exchange in _effects.Exchanges)
        {
            _meters?.Connected(Kind, exchange.Request.Length);
            _duties.Track("gossip exchange", ExchangeAsync(exchange));
        }

        foreach (JoinEnd join in _effects.Joins)
        {
            if (_joins.Remove(join.Token, out TaskCompletionSource<string?>? end))
                end.TrySetResult(join.Error);
        }

        foreach (string name in _effects.Reached)
        {
            if (_reaching.Remove(name, out TaskCompletionSource? answer))
                answer.SetResult();
        }

        if (_effects.WasHeldDead && NowUs >= _nextHeldDeadUs)
        {
            _nextHeldDeadUs = NowUs + HeldDeadPauseUs;
            HeldDead?.Invoke();
        }

        if (_effects.Touched.Count > 0)
            Publish(_effects.Touched);
        foreach (Member suspect in _effects.Suspects)
            Suspected?.Invoke(suspect);
        foreach (MemberChange change in _effects.Changes)
        {
            _meters?.Changed(Kind, change);
            _happenings.Writer.TryWrite(change);
        }

        foreach (PoolEvent happened in _effects.Events)
        {
            _meters?.Happened(Kind, happened);
            _happenings.Writer.TryWrite(happened);
        }

        foreach (GossipFigure figure in _effects.Figures)
            _meters?.Seen(Kind, figure);
        foreach (GossipNote note in _effects.Notes)
            _notes.Write(note, NowUs / 1000);
        _effects.Clear();
        Arm();
    }

    private void Publish(List<string> touched)
    {
        touched.Sort(StringComparer.Ordinal);
        Member[] serverNames = MemberList.With(_serverNames, touched, FindServer);
        if (serverNames != _serverNames)
            Volatile.Write(ref _servers, FormerNames.Without(_serverNames = serverNames));
        Volatile.Write(ref _members, MemberList.With(_members, touched, _pool.Find));
    }

    private Member? FindServer(string name) =>
        _pool.Find(name) is { } member && member.Tags.GetValueOrDefault("role") == "consul" ? member : null;

    private void Arm()
    {
        long nextUs = _pool.NextTickUs;
        if (nextUs >= _armedUs || _duties.Stopping.IsCancellationRequested)
            return;
        _armedUs = nextUs;
        long waitMs = Math.Max(0, (nextUs - NowUs + 999) / 1000);
        _timer.Change(TimeSpan.FromMilliseconds(waitMs), Timeout.InfiniteTimeSpan);
    }

    private async Task ExchangeAsync(WantedExchange wanted)
    {
        // This runs in the middle of a step, but the result must arrive in another one.
        await Task.Yield();
        try
        {
            long begun = Stopwatch.GetTimestamp();
            TimeSpan limit = TimeSpan.FromMilliseconds(wanted.TimeoutMs);
            ReadOnlyMemory<byte> answer =
                await _packets.ExchangeAsync(wanted.To, wanted.Request, limit, isSecret: false, _duties.Stopping).ConfigureAwait(false);
            _meters?.Exchanged(Kind, begun, answer.Length);
            Step(static (pool, now, effects, end) => pool.ExchangeAnswered(now, end.Token, end.Answer.Span, effects), (wanted.Token, Answer: answer));
        }
        catch (Exception) when (_duties.Stopping.IsCancellationRequested)
        {
            // DisposeAsync ends all waiting joins.
        }
        catch (Exception failed)
        {
            Step(static (pool, _, effects, end) => pool.ExchangeFailed(end.Token, end.Message, effects), (wanted.Token, failed.Message));
            if (failed is not PacketExchangeException)
                throw;
        }
    }

    private async Task UntilToldAsync(TimeSpan patience, CancellationToken cancellation)
    {
        long start = _time.GetTimestamp();
        TimeSpan pause = TimeSpan.FromMilliseconds(Math.Min(Profile.GossipIntervalMs, patience.TotalMilliseconds));
        while (Others > 0 && Status.QueuedRumours > 0 && _time.GetElapsedTime(start) < patience)
            await _time.Delay(pause, cancellation).ConfigureAwait(false);
    }

    private async Task TellAsync(IPoolListener listener)
    {
        await foreach (object happening in _happenings.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            try
            {
                if (happening is MemberChange change)
                    await listener.OnMemberAsync(change).ConfigureAwait(false);
                else
                    await listener.OnEventAsync((PoolEvent)happening).ConfigureAwait(false);
            }
#pragma warning disable CA1031 // A failing listener must not stop the pool; the error is logged.
            catch (Exception fault)
#pragma warning restore CA1031
            {
                GossipLog.ListenerFailed(_log, fault);
            }
        }
    }
}

/// <summary>Counters of a pool.</summary>
/// <param name="MemberTime">Logical clock of membership.</param>
/// <param name="EventTime">Logical clock of user events.</param>
/// <param name="HealthScore">Local health score; 0 is healthy.</param>
/// <param name="QueuedRumours">Number of rumours in the broadcast queue.</param>
/// <param name="IsEncrypted">True if the pool has a key.</param>
public readonly record struct PoolStatus(ulong MemberTime, ulong EventTime, int HealthScore, int QueuedRumours, bool IsEncrypted);
