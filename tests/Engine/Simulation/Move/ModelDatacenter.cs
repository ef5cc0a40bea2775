using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Move;

/// <summary>The size and the speeds of a datacenter.</summary>
/// <param name="Voters">Consul's voters.</param>
/// <param name="NonVoters">Its other servers.</param>
/// <param name="Clients">Client agents.</param>
/// <param name="LeaseMs">How long a leader of Consul goes on without a majority.</param>
/// <param name="CopyMs">Time to take and stage a snapshot.</param>
internal sealed record MoveLayout(int Voters, int NonVoters, int Clients, long LeaseMs, long CopyMs);

/// <summary>A write on its way into Praetor's log.</summary>
internal sealed record MoveWrite(ModelLeader Sender, MoveState Next, ModelEntry? Copy, long DueMs)
{
    /// <summary>Null until its sender has an answer.</summary>
    public bool? IsApplied { get; set; }
}

/// <summary>
/// Hosts, and a model of Praetor's log before the real state machine. It commits while its leader reaches a majority. A deposed leader
/// goes on for a while with its old state, and its writes are lost or arrive late.
/// </summary>
internal sealed class ModelDatacenter
{
    public const int MaxServers = 6;

    private readonly MoveScenario _world;
    private readonly StateHarness _log = new();
    private readonly List<MoveWrite> _writes = [];
    private readonly ModelHolders _holders;

    public ModelDatacenter(MoveScenario world, int number, MoveLayout layout)
    {
        (_world, Number, Name, Layout) = (world, number, $"dc{number}", layout);
        int count = layout.Voters + layout.NonVoters + layout.Clients;
        Hosts = [.. Enumerable.Range(0, count).Select(host => new ModelHost(world, this, host))];
        Servers = Hosts[..^layout.Clients];
        State = new ModelEntry(Servers[..layout.Voters], Servers[layout.Voters..]);
        Clients = new ModelClients(world, this, State);
        _holders = new ModelHolders(world, this);
        foreach (ModelHost server in Servers)
            server.Consul = new ModelConsul(world, this, server, State);
        _log.Apply(new SetMove(new MoveState { Revision = 1 }).Encode());
        Revisions.Add(Move);
    }

    public int Number { get; }

    public string Name { get; }

    public MoveLayout Layout { get; }

    public ModelHost[] Hosts { get; }

    public ModelHost[] Servers { get; }

    public ModelClients Clients { get; }

    public MoveState Move => _log.Root.Move!;

    public List<MoveState> Revisions { get; } = [];

    /// <summary>Praetor's data: the last import, and the writes since.</summary>
    public ModelEntry State { get; set; }

    public ModelLeader? Leader { get; private set; }

    /// <summary>All that hold themselves for the leader.</summary>
    public List<ModelLeader> Leaders { get; } = [];

    public long WanCutUntilMs { get; set; }

    public bool IsSettled => Leaders.Count == 1 && Leader is { Request: null } && _writes.Count == 0 && !Move.IsSwitching
        && Array.TrueForAll(Hosts, host => !host.Duty.Holds && host.Duty.IsSwitched != Move.IsCopy)
        && (Move.IsCopy ? Servers.Any(static server => server.Consul!.IsSettled) : Clients.HasWrittenToPraetor);

    public bool Reaches(ModelDatacenter other) => _world.NowMs >= Math.Max(WanCutUntilMs, other.WanCutUntilMs);

    public void Tick()
    {
        if (Leader is not null && !HasMajority(Leader.Host))
            Depose();
        if (Leader is null && _world.OneIn(5))
            Elect(_world.Pick(Servers));
        for (int i = Leaders.Count - 1; i >= 0; i--)
        {
            if (!Leaders[i].Host.IsUp || _world.NowMs >= Leaders[i].EndsMs)
                Leaders.RemoveAt(i);
        }

        for (int i = _writes.Count - 1; i >= 0 && Leader is not null; i--)
        {
            MoveWrite write = _writes[i];
            if (_world.NowMs < write.DueMs)
                continue;
            _writes.RemoveAt(i);
            if (write.Sender == Leader || _world.OneIn(2))
                Apply(write);
        }

        foreach (ModelLeader leader in Leaders)
            leader.Tick();
        foreach (ModelHost host in Hosts)
            host.Tick();
        Clients.Tick();
        _holders.Tick();
    }

    /// <summary>Gives the leadership to a server whose Consul holds itself for the leader, and the request to that server.</summary>
    public void Ask(SwitchRequest request)
    {
        ModelHost[] leading = Array.FindAll(Servers, static server => server.Consul!.IsLeader);
        if (!Move.IsSwitching && leading.Length > 0 && _world.Pick(leading) is var host && host != Leader?.Host)
            Elect(host);
        if (Leader is { Request: null } leader && Move.Phase == MovePhase.Copying)
            leader.Request = request;
        else
            request.IsTaken = false;
    }

    public void Elect(ModelHost host)
    {
        if (!HasMajority(host))
            return;
        Depose();
        Leaders.RemoveAll(leader => leader.Host == host);
        Leaders.Add(Leader = new ModelLeader(_world, this, host));
    }

    public MoveWrite Propose(ModelLeader sender, MoveState next, ModelEntry? copy, long delayMs)
    {
        _writes.Add(new MoveWrite(sender, next, copy, _world.NowMs + delayMs));
        return _writes[^1];
    }

    private void Apply(MoveWrite write)
    {
        bool isApplied = _log.Apply(new SetMove(write.Next).Encode()).IsApplied;
        write.IsApplied = write.Sender == Leader ? isApplied : null;
        if (!isApplied)
            return;
        State = write.Copy ?? State;
        Revisions.Add(Move);
        Leader!.Learn(Move);
        _world.OnRevision(this);
    }

    private void Depose()
    {
        if (Leader is not null)
            Leader.EndsMs = _world.NowMs + _world.Random.Next(2_000);
        Leader = null;
    }

    private bool HasMajority(ModelHost host)
    {
        int reached = 0;
        for (int i = 0; i < Layout.Voters; i++)
            reached += host.Reaches(Servers[i]) ? 1 : 0;
        return host.Number < Layout.Voters && reached * 2 > Layout.Voters;
    }
}
