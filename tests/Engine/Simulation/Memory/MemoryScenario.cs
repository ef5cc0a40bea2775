using Praetor.Core.Memory;

namespace Praetor.Tests.Simulation.Memory;

/// <summary>A repair that a run goes without.</summary>
public enum MemorySabotage
{
    None,

    /// <summary>The leader asks no other voter.</summary>
    OnlyLeaderAdmits,

    /// <summary>The leader needs room at every voter.</summary>
    AllMustAdmit,

    /// <summary>A voter that does not answer counts as one with room.</summary>
    SilenceIsRoom,

    /// <summary>The leader asks no other voter about a large delete.</summary>
    WorkOnlyAtLeader,

    /// <summary>The runs of the collector cause no step.</summary>
    OnlyWritesLook,

    /// <summary>The ledger is never told its room.</summary>
    FixedBounds,

    /// <summary>Caches are neither counted nor emptied for a write.</summary>
    CachesStay,

    /// <summary>Old roots are never forgotten.</summary>
    OldRootsStay,

    /// <summary>A delete outdates no measurement and no report.</summary>
    DeletesUnnoticed,
}

/// <summary>
/// Servers with unequal heaps, of which the first leads. Clients fill them until a write is refused, delete, and write again. One
/// follower may be dead, and all apply late.
/// </summary>
internal sealed class MemoryScenario
{
    private const int MiB = 1 << 20;
    private const int TickMs = 10;
    private const int CatchUpMs = 500;

    private static readonly int[] s_heapsMiB = [96, 128, 192, 256, 768];

    private readonly int _seed;
    private readonly MemorySabotage _sabotage;
    private readonly Random _random;
    private readonly Server[] _servers;
    private readonly MajorityRoom _room;
    private readonly List<Write> _log = [];
    private readonly List<Write> _writes = [];
    private readonly int _mostKeptBytes;
    private long _nowMs;
    private int _committed;

    public MemoryScenario(int seed, MemorySabotage sabotage = MemorySabotage.None)
    {
        _seed = seed;
        _sabotage = sabotage;
        _random = new Random(seed);
        _mostKeptBytes = _random.Next(1, 400_000);
        _servers = [.. Enumerable.Range(0, _random.Next(3) == 0 ? 5 : 3).Select(number => new Server($"s{number}",
            new SimulatedHeap((long)s_heapsMiB[_random.Next(s_heapsMiB.Length)] * MiB, _random, sabotage), _random.Next(1, 800)))];
        _servers[^1].Heap.IsDead = _random.Next(4) == 0;
        int needed = sabotage switch
        {
            MemorySabotage.OnlyLeaderAdmits => 0,
            MemorySabotage.AllMustAdmit => _servers.Length - 1,
            _ => Majority - 1,
        };
        _room = new MajorityRoom(() => Leader.Marks);
        _room.SetVoters(_servers.Skip(1).Select(static server => server.Id), needed);
    }

    private int Majority => (_servers.Length / 2) + 1;

    private SimulatedHeap Leader => _servers[0].Heap;

    private IEnumerable<SimulatedHeap> Living => _servers.Select(static server => server.Heap).Where(static heap => !heap.IsDead);

    public void Run()
    {
        try
        {
            long smallestBytes = _servers.Min(static server => server.Heap.Marks.LimitBytes);
            Array.ForEach(_servers, server => server.Heap.StateBytes = smallestBytes / 3);
            Pass(_random.Next(5000));
            for (int round = 0; round < 2; round++)
            {
                FillUntilRefused(clients: _random.Next(1, 9), mostBytes: _random.Next(100_000, 1_000_000));
                DeleteMuch();
                Demand(Admits(new Write(MemoryClaim.Ordinary, 1000)), "stuck: a write is refused after a delete");
            }
        }
        catch (InvalidOperationException violation)
        {
            throw new SimulationException($"memory, seed {_seed}: {violation.Message}", violation);
        }
    }

    private static void Demand(bool holds, string what)
    {
        if (!holds)
            throw new InvalidOperationException(what);
    }

    private void FillUntilRefused(int clients, int mostBytes)
    {
        bool isRefused = false;
        while (!isRefused || _writes.Count > 0)
        {
            if (!isRefused && _writes.Count < clients)
                Begin(new Write(MemoryClaim.Ordinary, _random.Next(mostBytes / 2, mostBytes)));
            isRefused |= Tick();
        }
    }

    /// <summary>Deletes a fifth of the state, in smaller parts whenever one is refused. A part takes its size before it frees it.</summary>
    private void DeleteMuch()
    {
        long leftBytes = Leader.StateBytes / 5;
        for (long partBytes = leftBytes; leftBytes > 0;)
        {
            // A small delete is never refused.
            bool isApplied = Admits(new Write(partBytes > MiB ? MemoryClaim.OfWork(2 * partBytes) : null, -partBytes));
            leftBytes -= isApplied ? partBytes : 0;
            partBytes = isApplied ? Math.Min(partBytes, leftBytes) : partBytes / 2;
        }
    }

    private bool Admits(Write write)
    {
        Begin(write);
        while (!Tick())
        {
            if (_writes.Count == 0)
                return true;
        }

        return false;
    }

    private void Begin(Write write)
    {
        write.Arrival = Leader.Pressure.Arrival;
        write.BegunAtMs = _nowMs;
        _writes.Add(write);
    }

    private void Pass(int durationMs)
    {
        for (int passedMs = 0; passedMs < durationMs; passedMs += TickMs)
            Tick();
    }

    /// <summary>Returns true if a write was refused.</summary>
    private bool Tick()
    {
        _nowMs += TickMs;
        foreach (Server server in _servers)
        {
            if (!server.Heap.IsDead)
                Advance(server);
            Answer(server);
        }

        if (Leader.IsDead || Living.Count() < Majority)
            throw new InvalidOperationException($"dead: {string.Join("; ", _servers.Select(static server => server.Heap))}");
        Demand(_writes.TrueForAll(write => _nowMs - write.BegunAtMs < 15_000), "stuck: a write has no outcome");
        Commit();
        bool isRefused = _writes.RemoveAll(write => !write.IsInLog && IsRefused(write)) > 0;
        foreach ((string id, MemoryClaim claim) in _room.ToAsk)
            Array.Find(_servers, server => server.Id == id)!.Asked = new Asked(new RoomQuestion(claim, _log.Count), _nowMs);
        _room.ToAsk.Clear();
        return isRefused;
    }

    private void Advance(Server server)
    {
        server.Heap.Advance(_nowMs, _mostKeptBytes);
        int lagMs = server == _servers[0] ? 0 : server.LagMs;
        for (; server.Applied < _committed && _log[server.Applied].CommittedAtMs + lagMs <= _nowMs; server.Applied++)
        {
            Write write = _log[server.Applied];
            server.Heap.Apply(write.GrowthBytes, write.Claim?.WorkBytes ?? 0);
            if (server != _servers[0])
                continue;
            _writes.Remove(write);
            if (write.GrowthBytes < 0 && _sabotage != MemorySabotage.DeletesUnnoticed)
                _room.Outdate();
        }
    }

    private void Commit()
    {
        for (; _committed < _log.Count; _committed++)
            _log[_committed].CommittedAtMs = _nowMs;
    }

    /// <summary>As a voter does: it applies the leader's log, and then judges the claim as one of its own.</summary>
    private void Answer(Server server)
    {
        if (server.Asked is not { } asked)
            return;
        RoomReport? report = _sabotage == MemorySabotage.SilenceIsRoom ? RoomReport.Unlimited : null;
        if (!server.Heap.IsDead)
        {
            if (server.Applied < asked.Question.Index && _nowMs - asked.AtMs < CatchUpMs)
                return;
            MemoryVerdict verdict = Judge(server.Heap, asked.Question.Claim, asked.Arrival ??= server.Heap.Pressure.Arrival);
            if (verdict == MemoryVerdict.Waits)
                return;
            report = RoomReport.Of(asked.Question.Claim, verdict == MemoryVerdict.Fits, server.Heap.UsedBytes, server.Heap.Marks);
            report = report with { Index = server.Applied };
        }
        else if (_seed % 2 == 0 && _nowMs - asked.AtMs < MajorityRoom.PatienceMs)
        {
            // Its host does not even refuse the connection.
            return;
        }

        server.Asked = null;
        _room.Answer(server.Id, report, asked.Question.Index);
    }

    private bool IsRefused(Write write)
    {
        MemoryVerdict verdict = write.Claim is { } claim ? VerdictOn(write, claim) : MemoryVerdict.Fits;
        write.IsInLog = verdict == MemoryVerdict.Fits;
        if (write.IsInLog)
            _log.Add(write);
        return verdict == MemoryVerdict.Lacks;
    }

    private MemoryVerdict VerdictOn(Write write, MemoryClaim claim)
    {
        if (write.Inquiry is null && Judge(Leader, claim, write.Arrival) is not MemoryVerdict.Fits and var own)
            return own;
        if (claim.WorkBytes > 0 && _sabotage == MemorySabotage.WorkOnlyAtLeader)
            return MemoryVerdict.Fits;
        long costBytes = Math.Max(write.GrowthBytes, 0);
        if (write.Inquiry is null && claim.WorkBytes == 0 && costBytes < _room.FiguresAt(_nowMs).CreditBytes)
        {
            _room.Spend(costBytes, _nowMs);
            return MemoryVerdict.Fits;
        }

        MemoryVerdict verdict = _room.Judge(write.Inquiry ??= _room.Inquire(claim, costBytes, _nowMs), _nowMs);
        Demand(verdict != MemoryVerdict.Lacks || claim.WorkBytes > 0 || Living.Count(HasRoom) < Majority
            || Living.Any(heap => !IsSmall(heap) && !HasRoom(heap)),
            "needless: a write is refused although only a small server lacks room");
        return verdict;
    }

    private MemoryVerdict Judge(SimulatedHeap heap, MemoryClaim claim, ClaimArrival arrival)
    {
        MemoryVerdict verdict = heap.Judge(claim, arrival);
        bool isOlderThanDelete = arrival.FirstCurrent != heap.Pressure.Arrival.FirstCurrent;
        if (verdict == MemoryVerdict.Lacks && claim.WorkBytes == 0 && !isOlderThanDelete)
            Demand(!HasRoom(heap), $"needless: a heap refuses what would fit: {heap}");
        return verdict;
    }

    private bool IsSmall(SimulatedHeap heap) =>
        _servers.Count(other => other.Heap.IsDead || other.Heap.Marks.LimitBytes > heap.Marks.LimitBytes) >= Majority;

    /// <summary>True if a heap is clearly below its mark without all that can go, when it has applied the whole log.</summary>
    private bool HasRoom(SimulatedHeap heap)
    {
        Server server = Array.Find(_servers, each => each.Heap == heap)!;
        long comingBytes = _log.Skip(server.Applied).Sum(static write => Math.Max(write.GrowthBytes, 0));
        return heap.NeededBytes + comingBytes + (2 * heap.Marks.SmallBytes) < heap.Marks.FullBytes;
    }

    private sealed class Server(string id, SimulatedHeap heap, int lagMs)
    {
        public string Id => id;

        public SimulatedHeap Heap => heap;

        public int LagMs => lagMs;

        public int Applied { get; set; }

        public Asked? Asked { get; set; }
    }

    private sealed record Asked(RoomQuestion Question, long AtMs)
    {
        public ClaimArrival? Arrival { get; set; }
    }

    /// <summary>A write. Without a claim it is admitted at once.</summary>
    private sealed class Write(MemoryClaim? claim, long growthBytes)
    {
        public MemoryClaim? Claim => claim;

        public long GrowthBytes => growthBytes;

        public long BegunAtMs { get; set; }

        public ClaimArrival Arrival { get; set; }

        public RoomInquiry? Inquiry { get; set; }

        public bool IsInLog { get; set; }

        public long CommittedAtMs { get; set; }
    }
}
