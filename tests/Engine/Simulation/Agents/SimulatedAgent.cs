using Praetor.Core.Background;
using Praetor.Core.Doctor;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Tests.Gossip;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>How an agent stops.</summary>
internal enum AgentEnd
{
    Killed,

    /// <summary>A signal, without a leave.</summary>
    Stopped,

    Left,
}

/// <summary>A host: the product's agent and gossip, a disk that outlives them, and the programs that checks look at.</summary>
internal sealed class SimulatedAgent(AgentWorld world, int number)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    private MemoryAgentStore _disk = new(isPersistent: true);
    private AgentTokens _tokens = new();
    private AgentPorts? _ports;
    private ITimer? _timer;
    private int _disks;

    public int Number => number;

    public string Name { get; set; } = $"host{number}";

    public string Id => $"0000000{number}-0000-0000-0000-{_disks:000000000000}";

    public string Address { get; set; } = $"10.1.{number}.1";

    /// <summary>The agent token, which may write this node under this spelling only.</summary>
    public string Token => _tokens.OfAgent;

    /// <summary>False if that token reads no service. The agent then cannot find what the catalog has too much.</summary>
    public bool ReadsServices { get; } = !world.OneIn(5);

    public AgentDefinitions Files { get; set; } = new();

    /// <summary>What users have asked of this host.</summary>
    public RegistrationModel Model { get; } = new();

    /// <summary>The status of each program. One with a TTL is silent while it is critical.</summary>
    public Dictionary<string, string> Programs { get; } = [];

    public bool IsUp => _ports is not null;

    public LocalAgent Agent { get; private set; } = null!;

    public VirtualMember Member { get; private set; } = null!;

    /// <summary>What the doctor says about the registrations of this host.</summary>
    public List<LocalTrouble> Troubles => Agent.Troubles().FindAll(trouble =>
        world.Sabotage != (trouble.Kind == SymptomKind.RepeatedId ? AgentSabotage.RepeatedIdUntold : AgentSabotage.RefusalUntold));

    public async Task StartAsync()
    {
        world.Tell($"{Name} starts as {Id} at {Address}");
        Member = world.Pool.Add(Name, tags => tags["id"] = Id, Address, incarnation: world.Pool.NowUs / 1000);
        _ports = new AgentPorts(world, this, _disk);
        _tokens = new AgentTokens();
        RenewToken();
        var checks = new CheckRunnerOptions { Probes = _ports.ProbeOf };
        var parts = new AgentParts(_ports, _ports, checks, world.Time, new Random(world.Random.Next()), world)
        {
            Tokens = _tokens,
            Callers = world.Catalog.Callers,
        };
        Agent = new LocalAgent(new AgentOptions { NodeName = Name, NodeId = Id, Address = Address }, parts);
        _tokens.Changed += Agent.TriggerFullSync;
        Model.SetFiles(Files);
        await ExpectNoRefusalAsync(Agent.StartAsync(Files, CancellationToken.None));
        Member.Join(world.Server);
        _timer = world.Time.CreateTimer(_ => Tick(), null, s_period * world.Random.NextDouble(), s_period);
    }

    public async Task StopAsync(AgentEnd end)
    {
        world.Tell($"{Name} ends: {end}");
        _timer?.Dispose();
        if (end == AgentEnd.Left)
        {
            Member.Do(static (pool, now, effects) => pool.Leave(now, effects));
            await world.RunAsync(1);
            Member.Do(static (pool, now, effects) => pool.FinishLeave(now, effects));
        }

        Member.Kill();
        _ports!.IsCut = end == AgentEnd.Killed;
        _ports = null;
        await world.FinishAsync(Agent.DisposeAsync().AsTask());
    }

    public async Task ReloadAsync()
    {
        world.Tell($"{Name} reloads");
        Model.SetFiles(Files);
        await ExpectNoRefusalAsync(Agent.ReloadAsync(Files, CancellationToken.None));
        if (world.Sabotage != AgentSabotage.ReloadRenewsTtls)
            return;
        foreach (LocalCheck check in Agent.Snapshot.Checks.Values.Where(static check => check.Spec is { Ttl.Ticks: > 0 }))
            await world.FinishAsync(Agent.UpdateTtlAsync(check.Record.CheckId, check.Record.Status, "", CancellationToken.None));
    }

    /// <summary>With the disk go the node id and all that was registered over HTTP.</summary>
    public void LoseDisk()
    {
        _disk = new MemoryAgentStore(isPersistent: true);
        _disks++;
        Model.ForgetRequests();
    }

    public void RenewToken() => _tokens.Set(AgentTokens.Agent, world.Catalog.NewToken(
        $$"""node "{{Name}}" { policy = "write" } service_prefix "" { policy = "{{(ReadsServices ? "read" : "deny")}}" }"""));

    public async Task ExpectNoRefusalAsync<T>(Task<T> call)
    {
        await world.FinishAsync(call);
        Assert.Null(await call);
    }

    /// <summary>Joins again if the pool has refused, and sends the signs of life of the programs.</summary>
    private void Tick()
    {
        if (Member.Pool.UpCount == 1)
            Member.Join(world.Server);
        foreach (WantedCheck check in Model.Checks.Where(static check => check.Spec is { Ttl.Ticks: > 0 }))
        {
            if (Programs[check.Program] is not CheckStatus.Critical and var status)
                Duties.OfProcess.Track("sign of life", Agent.UpdateTtlAsync(check.Id, status, "", CancellationToken.None));
        }
    }
}
