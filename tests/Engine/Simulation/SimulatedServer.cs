using Praetor.Core.Consensus;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Deduplication;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;
using Praetor.Runtime.Sessions;

namespace Praetor.Tests.Simulation;

/// <summary>A command of a client: writes or compares-and-sets a key.</summary>
/// <param name="Number">What recognises it when it comes again, from the product's <see cref="RequestIds"/>; 0 for one that is sent only once.</param>
/// <param name="Settled">Below this number the client has all answers.</param>
/// <param name="Product">For the real state machine instead; null for the keys.</param>
internal sealed record SimulatedCommand(
    long Id, int Key, long Value, long? Expected, byte[]? Product = null, long Number = 0, long Settled = 0)
{
    /// <summary>Its size in the log and on the network.</summary>
    public int Bytes { get; init; } = SimulatedCluster.EntryBytes;
}

/// <summary>A log entry with what the core does not look at.</summary>
/// <param name="IsProposed">A client of this server waits for its result.</param>
internal sealed record SimulatedEntry(long Term, LogEntryKind Kind, SimulatedCommand? Command, ClusterConfiguration? Servers,
    bool IsProposed = false)
{
    public int Bytes => Command?.Bytes ?? SimulatedCluster.EntryBytes;
}

/// <summary>The state machine: keys, with the product's memory of commands that may come again; and the real one, for sessions, locks and access control.</summary>
internal sealed class SimulatedState
{
    private static readonly byte[] s_origin = new byte[DeduplicationTable.OriginBytes];

    private readonly Dictionary<int, long> _keys;
    private DeduplicationTable _forwarded;

    public SimulatedState()
        : this([], DeduplicationTable.Empty, new ProductState())
    {
    }

    private SimulatedState(Dictionary<int, long> keys, DeduplicationTable forwarded, ProductState product)
    {
        _keys = keys;
        _forwarded = forwarded;
        Product = product;
    }

    /// <summary>Sessions, locks and access control.</summary>
    public ProductState Product { get; }

    public long Get(int key) => _keys.GetValueOrDefault(key);

    public SimulatedState Copy() => new(new(_keys), _forwarded, Product.Copy());

    public bool Same(SimulatedState other) => _keys.Count == other._keys.Count && _keys.All(pair => other.Get(pair.Key) == pair.Value) && Product.Same(other.Product);

    public bool Apply(SimulatedCommand command, long index, bool recognisesRetries = true)
    {
        if (command.Product is { } bytes)
            return Product.Apply(bytes);
        if (command.Number == 0 || !recognisesRetries)
            return Write(command);
        var batch = new ForwardedBatch(_forwarded);
        if (!batch.TryAnswer(s_origin, command.Number, index, out CommandResult result))
        {
            result = new CommandResult(index, Write(command) ? CommandOutcome.Applied : CommandOutcome.NotApplied);
            batch.Keep(s_origin, command.Number, command.Settled, result);
            _forwarded = batch.Commit();
        }

        return result.IsApplied;
    }

    private bool Write(SimulatedCommand command)
    {
        if (command.Expected is { } expected && Get(command.Key) != expected)
            return false;
        _keys[command.Key] = command.Value;
        return true;
    }
}

/// <summary>What survives a crash: log from a base on, term and vote, the newest snapshot.</summary>
internal sealed class SimulatedDisk
{
    private Snapshot _newest = new(0, 0, ClusterConfiguration.Empty, new());
    private Snapshot? _older;

    private sealed record Snapshot(long Index, long Term, ClusterConfiguration Servers, SimulatedState State);

    public HardState HardState { get; set; }

    public List<SimulatedEntry> Log { get; private set; } = [];

    public long Base { get; set; }

    public long BaseTerm { get; set; }

    public bool HasLostWrites { get; set; }

    public bool IsSnapshotDamaged { get; set; }

    public long SnapshotIndex => _newest.Index;

    public long SnapshotTerm => _newest.Term;

    public ClusterConfiguration SnapshotServers => _newest.Servers;

    public SimulatedState SnapshotState => _newest.State;

    public long LastIndex => Base + Log.Count;

    public long TermOf(long index) => index == Base ? BaseTerm : index > Base && index <= LastIndex ? Log[(int)(index - Base - 1)].Term : -1;

    /// <summary>An entry that the state reads back.</summary>
    public SimulatedEntry At(long index) => index > Base && index <= LastIndex ? Log[(int)(index - Base - 1)] : throw new InvalidOperationException($"log entry {index} is missing");

    public SimulatedDisk Copy()
    {
        var copy = (SimulatedDisk)MemberwiseClone();
        copy.Log = [.. Log];
        return copy;
    }

    /// <summary>Stores a snapshot, unless a newer one is there.</summary>
    public void Store(long index, long term, ClusterConfiguration servers, SimulatedState state)
    {
        if (index > SnapshotIndex)
            _older = IsSnapshotDamaged ? null : _newest;
        if (index >= SnapshotIndex)
            (_newest, IsSnapshotDamaged) = (new Snapshot(index, term, servers, state), false);
    }

    /// <summary>Goes back to the older snapshot; false if the log does not lead from it to the damaged one.</summary>
    public bool TrySetAsideSnapshot()
    {
        if (_older is null || _older.Index < Base)
            return false;
        (_newest, _older, IsSnapshotDamaged) = (_older, null, false);
        return true;
    }

    public void StartAfter(long index, long term)
    {
        Log.Clear();
        Base = index;
        BaseTerm = term;
    }

    public void DropPrefix(long through)
    {
        BaseTerm = TermOf(through);
        Log.RemoveRange(0, (int)(through - Base));
        Base = through;
    }
}

/// <summary>A server: the real core, a disk that is slow, a log in memory, an applied state, and a clock of its own.</summary>
internal sealed class SimulatedServer(string id, double drift, Sabotage sabotage)
{
    private readonly Task<long>?[] _underWay = new Task<long>?[2];

    public string Id { get; } = id;

    public SimulatedDisk Disk { get; set; } = new();

    public Raft Core { get; set; } = null!;

    public RaftEffects Effects { get; } = new();

    public bool IsUp { get; set; }

    public long PausedUntilMs { get; set; }

    /// <summary>The parts of the last turn that are not done yet, in the order of <see cref="TurnOrder"/>; meanwhile reads and the state go on.</summary>
    public Queue<TurnPart> TurnLeft { get; } = new();

    public long TurnHeldUntilMs { get; set; }

    /// <summary>What the product decides reads with.</summary>
    public ReadGate Reads { get; private set; } = null!;

    public ReadIndexQueue Confirmations { get; private set; } = null!;

    /// <summary>Questions for the leader, by <see cref="ReadConsistency"/>.</summary>
    public CoalescedRounds<ReadConsistency, long>[] Asks { get; private set; } = [];

    /// <summary>Where the next round is to be asked.</summary>
    public HashSet<ReadConsistency> MustAsk { get; } = [];

    /// <summary>What the product decides with what is applied next.</summary>
    public ApplyQueue<SimulatedCommand> Committed { get; private set; } = null!;

    /// <summary>The log as the running server knows it, from <see cref="MemoryBase"/> on.</summary>
    public List<SimulatedEntry> Memory { get; set; } = [];

    public long MemoryBase { get; set; }

    /// <summary>Entries of this turn.</summary>
    public List<SimulatedEntry> New { get; } = [];

    /// <summary>Writes that the disk has not done yet.</summary>
    public Queue<(LogWrite Write, List<SimulatedEntry> Entries)> Unsynced { get; } = new();

    /// <summary>Newest write that a lying disk has reported.</summary>
    public long ReportedEarly { get; set; }

    public bool IsTakingSnapshot { get; set; }

    /// <summary>What the product decides with when a snapshot is due.</summary>
    public SnapshotSchedule Schedule { get; private set; } = new();

    /// <summary>A leader's snapshot is being loaded until then; null if none is.</summary>
    public long? LoadsUntilMs { get; set; }

    /// <summary>True while it has two states in memory.</summary>
    public bool KeepsOldState { get; set; }

    public bool MustReplaceSnapshot { get; set; }

    /// <summary>What the log may forget since the last snapshot.</summary>
    public long CompactThrough { get; set; }

    public SimulatedState State { get; set; } = new();

    /// <summary>When sessions and lock-delays end, as this server counts while it leads.</summary>
    public SessionClock Sessions { get; private set; } = new();

    /// <summary>What the product finds the callers behind tokens with.</summary>
    public StateCallers Callers { get; private set; } = null!;

    public ServerTime Time { get; } = new();

    public long Applied { get; set; }

    /// <summary>Highest index that it has said to be committed.</summary>
    public long Seen { get; set; }

    public bool Leads => IsUp && Core.Role == RaftRole.Leader;

    /// <summary>The term in which it leads and knows all that was committed before; null if it does not.</summary>
    public long? ReadyTerm => Leads && Applied >= Core.TermStartIndex ? Core.Term : null;

    public SimulatedEntry At(long index) => Memory[(int)(index - MemoryBase - 1)];

    /// <summary>The server's own clock: it runs a little too fast or too slow.</summary>
    public long ClockOf(long nowMs) => (long)(nowMs * drift) + 1000;

    /// <summary>Reads the disk as a start does; what its snapshot has made superfluous is forgotten.</summary>
    public RaftStart Recover()
    {
        bool endsBeforeSnapshot = Disk.IsSnapshotDamaged && Disk.TermOf(Disk.SnapshotIndex) != Disk.SnapshotTerm;
        // The server refuses to start, and an operator empties its directory.
        if (Disk.IsSnapshotDamaged && (endsBeforeSnapshot || !Disk.TrySetAsideSnapshot()))
            Disk = new SimulatedDisk();
        SimulatedDisk disk = Disk;
        if (disk.SnapshotIndex > 0 && (disk.LastIndex < disk.SnapshotIndex || disk.TermOf(disk.SnapshotIndex) != disk.SnapshotTerm))
            disk.StartAfter(disk.SnapshotIndex, disk.SnapshotTerm);
        Memory = [.. disk.Log];
        MemoryBase = disk.Base;
        Unsynced.Clear();
        Array.Clear(_underWay);
        ReportedEarly = 0;
        Effects.Clear();
        State = disk.SnapshotState.Copy();
        Sessions = new SessionClock();
        Callers = new StateCallers(() => (sabotage == Sabotage.OlderRightsChecked ? Disk.SnapshotState : State).Product.Root, "dc1", allowsByDefault: false, Time);
        Applied = disk.SnapshotIndex;
        Seen = Applied;
        IsTakingSnapshot = MustReplaceSnapshot = false;
        (Schedule, LoadsUntilMs, KeepsOldState) = (new(), null, false);
        CompactThrough = 0;
        New.Clear();
        TurnLeft.Clear();
        TurnHeldUntilMs = 0;
        Committed = new ApplyQueue<SimulatedCommand>(Applied);
        Confirmations = new ReadIndexQueue(static () => { });
        Reads = new ReadGate(Confirmations.ConfirmAsync, AskLeader);
        Asks = [new CoalescedRounds<ReadConsistency, long>(), new CoalescedRounds<ReadConsistency, long>()];
        MustAsk.Clear();
        var shape = new LogMetadata(disk.Base, disk.BaseTerm);
        var configurations = new List<(long, ClusterConfiguration)>();
        long index = disk.Base;
        foreach (SimulatedEntry entry in disk.Log)
        {
            index++;
            shape.Append(entry.Term, entry.Bytes);
            if (entry.Servers is { } servers && index > disk.SnapshotIndex)
                configurations.Add((index, servers));
        }

        var start = new RaftStart(Id, disk.SnapshotServers, configurations, disk.HardState, shape, disk.SnapshotIndex);
        if (disk.HasLostWrites || (disk.HardState.Term < shape.LastTerm && sabotage != Sabotage.VoteNotPersisted))
            (disk.HardState, disk.HasLostWrites) = (start.AfterLoss(), false);
        return start with { HardState = disk.HardState };
    }

    /// <summary>Takes the next round of questions for the leader.</summary>
    public CoalescedRounds<ReadConsistency, long>.Round? TakeRound(ReadConsistency consistency)
    {
        CoalescedRounds<ReadConsistency, long>.Round? round = Asks[(int)consistency].TakeNext();
        _underWay[(int)consistency] = round?.Answer.Task;
        return round;
    }

    private Task<long> AskLeader(ReadConsistency consistency)
    {
        if (sabotage == Sabotage.AnswerOlderThanQuestion && _underWay[(int)consistency] is { } early)
            return early;
        Task<long> answer = Asks[(int)consistency].Add(consistency, out _, out bool mustAsk).Answer.Task;
        if (mustAsk)
            MustAsk.Add(consistency);
        return answer;
    }

    /// <summary>The disk does one write.</summary>
    public void Sync((LogWrite Write, List<SimulatedEntry> Entries) write)
    {
        if (write.Write.ResetTo is { } reset)
            Disk.StartAfter(reset, Disk.SnapshotTerm);
        if (write.Write.HardState is { } hardState && sabotage != Sabotage.VoteNotPersisted)
            Disk.HardState = hardState;
        if (write.Write.TruncateFrom is { } from && sabotage != Sabotage.TruncationLost)
            Disk.Log.RemoveRange((int)(from - Disk.Base - 1), (int)(Disk.LastIndex - from + 1));
        Disk.Log.AddRange(write.Entries);
    }
}

/// <summary>The time of day on a server.</summary>
internal sealed class ServerTime : TimeProvider
{
    public DateTimeOffset Now { get; set; }

    public override DateTimeOffset GetUtcNow() => Now;
}
