namespace Praetor.Tests.Simulation.Sickness;

/// <summary>What the parts of one run share: virtual time, chance, the sickness, and what has been committed.</summary>
internal sealed class SickWorld
{
    private readonly PriorityQueue<Action, (long AtMs, long Order)> _events = new();
    private readonly Action<string>? _trace;
    private long _order;

    public SickWorld(int seed, MissingRepair missing, Action<string>? trace)
    {
        _trace = trace;
        Missing = missing;
        Random = new Random(seed);
        Sickness = Sickness.Draw(Random);
        Network = new SickNetwork(this);
    }

    public Random Random { get; }

    public Sickness Sickness { get; }

    public MissingRepair Missing { get; }

    public SickNetwork Network { get; }

    public List<SickServer> Servers { get; } = [];

    public long NowMs { get; private set; } = 1000;

    /// <summary>Term and time of each committed entry, from index 1.</summary>
    public List<(long Term, long AtMs)> Commits { get; } = [];

    /// <summary>The leader of each term.</summary>
    public Dictionary<long, SickServer> Leaders { get; } = [];

    /// <summary>The living leader of the highest term; null without one.</summary>
    public SickServer? Leader => Servers.Where(static server => server.Leads).MaxBy(static server => server.Core.Term);

    public SickServer Find(string id) => Servers[id[^1] - '0'];

    public void After(long delayMs, Action happen) => _events.Enqueue(happen, (NowMs + delayMs, _order++));

    /// <summary>Runs a step again and again. It returns the pause until its next run.</summary>
    public void Repeat(Func<long> step) => After(step(), () => Repeat(step));

    public void Pass(long durationMs)
    {
        long endMs = NowMs + durationMs;
        while (_events.TryPeek(out _, out (long AtMs, long Order) next) && next.AtMs <= endMs)
        {
            NowMs = next.AtMs;
            _events.Dequeue()();
        }

        NowMs = endMs;
    }

    public void Trace(string line) => _trace?.Invoke($"{NowMs,6} {line}");

    /// <summary>Returns how long a server has lacked an entry that is committed.</summary>
    public long LagOf(SickServer server) => server.Applied < Commits.Count ? NowMs - Commits[(int)server.Applied].AtMs : 0;
}
