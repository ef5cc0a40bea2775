using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Tests.Simulation.Views;

namespace Praetor.Tests.Simulation.Relays;

/// <summary>A bug that a run plants beside the product. The invariants must find it.</summary>
public enum RelaySabotage
{
    None,

    /// <summary>A relay confirms barriers without the other datacenter.</summary>
    BarrierStaysLocal,

    /// <summary>A change is lost between the datacenters.</summary>
    ChangeDropped,

    /// <summary>A relay follows all topics with one token.</summary>
    TokenShared,
}

/// <summary>Two datacenters in one thread: the log of the far one, and the relays and agents of the near one.</summary>
internal sealed class RelayWorld
{
    public const int TickMs = 200;

    private readonly PriorityQueue<Action, (long AtMs, long Number)> _events = new();
    private long _scheduled;

    public RelayWorld(int seed, int relays, int agents, long relayBytes = 64 << 20, int? pieceBytes = null)
    {
        PieceBytes = pieceBytes;
        Random = new Random(seed);
        Far = new FarDatacenter(this, new RandomLog(Random));
        for (int i = 0; i < relays; i++)
            Relays.Add(new RelayingServer(this, $"relay-{i}", i == 0 ? relayBytes : 64 << 20));
        for (int i = 0; i < agents; i++)
            Agents.Add(new RelayedAgent(this, $"agent-{i}"));
        After(TickMs, Tick);
    }

    public Random Random { get; }

    /// <summary>The length from which servers and relays send views in pieces.</summary>
    public int? PieceBytes { get; }

    public RelaySabotage Sabotage { get; init; }

    public Dictionary<string, int> Counts { get; init; } = [];

    public FarDatacenter Far { get; }

    public List<RelayingServer> Relays { get; } = [];

    public List<RelayedAgent> Agents { get; } = [];

    /// <summary>Tokens that are valid in the near datacenter only.</summary>
    public HashSet<string> LocalTokens { get; } = [];

    /// <summary>Both networks delay and lose.</summary>
    public bool HasFaults { get; set; }

    public long NowMs { get; private set; }

    public void After(long delayMs, Action action) => _events.Enqueue(action, (NowMs + delayMs, _scheduled++));

    public void Count(string what) => Counts[what] = Counts.GetValueOrDefault(what) + 1;

    public T AnyOf<T>(IReadOnlyList<T> all) => all[Random.Next(all.Count)];

    public void Pass(int ms)
    {
        long end = NowMs + ms;
        while (_events.TryPeek(out _, out (long AtMs, long Number) next) && next.AtMs <= end)
        {
            NowMs = next.AtMs;
            _events.Dequeue()();
        }

        NowMs = end;
    }

    /// <summary>Makes a call over a network. Its end comes exactly once, with the answer or with null.</summary>
    public void Call(
        ViewCall call, int delayMs, Func<bool> isCut, string caller, IViewServer server, Action<byte[], Action<byte>> onPush,
        Action<byte[]?> end)
    {
        (bool isOver, int pushes, var travelling) = (false, 0, new Queue<Action>());
        // Some peers are of a release that polls.
        PushDelivery? push = call.Waits && call.Stream % 4 != 0 ? Push : null;
        Watch(pushes);
        Travel(() => server.Take(caller, ViewCall.Decode(call.Encode()), answer => Return(() => End(answer)), push));

        void Watch(int seen) => After(2 * Publisher.PulseMs, () =>
        {
            if (pushes == seen)
                End(null);
        });

        void Return(Action arrive)
        {
            travelling.Enqueue(arrive);
            Travel(() => travelling.Dequeue()());
        }

        bool Push(ReadOnlySpan<byte> delivery)
        {
            byte[] sent = server.Inspected(delivery.ToArray());
            Return(() =>
            {
                if (isOver)
                    return;
                Watch(++pushes);
                onPush(sent, credit => Travel(() => server.Grant(caller, Push, credit)));
            });
            return !isOver;
        }

        void Travel(Action arrive)
        {
            if (isCut() || (HasFaults && Random.Next(80) == 0))
                After(1 + Random.Next(200), () => End(null));
            else
                After(HasFaults ? Random.Next(Random.Next(10) == 0 ? 10 * delayMs : 2 * delayMs) : delayMs, arrive);
        }

        void End(byte[]? answer)
        {
            if (isOver)
                return;
            isOver = true;
            end(answer);
        }
    }

    private void Tick()
    {
        Far.Tick();
        Relays.ForEach(static relay => relay.Tick());
        After(TickMs, Tick);
    }
}

/// <summary>The server's end of a call.</summary>
internal interface IViewServer
{
    void Take(string agent, ViewCall call, Action<byte[]> answer, PushDelivery? push);

    void Grant(string agent, PushDelivery push, byte credit);

    /// <summary>Returns a delivery as it travels.</summary>
    byte[] Inspected(byte[] delivery) => delivery;
}
