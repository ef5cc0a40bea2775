using Microsoft.Extensions.Logging;
using Praetor.Core.Gossip;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Gossip;
using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>The clock, the gossip pool, the catalog and its leader, around some hosts. It is their log, too.</summary>
internal sealed class AgentWorld : ILogger
{
    public const string ServerName = "server";

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(500);

    private readonly Action<string>? _trace;
    private readonly LeaderDuties[] _leaders;
    private long _steps;
    private long _term;

    public AgentWorld(int seed, AgentSabotage sabotage, Action<string>? trace)
    {
        (Random, Sabotage, _trace) = (new Random(seed), sabotage, trace);
        Catalog = new SimulatedCatalog(new Random(Random.Next()), Time) { Demotes = seed % 4 != 0 };
        // Former names are reaped within a run.
        Pool = new VirtualPool(Random.Next(), GossipProfile.Lan with { TombstoneTimeoutMs = 500_000, ReconnectTimeoutMs = 600_000 });
        Server = Pool.Add(ServerName);
        Pool.OnStep = OnGossip;
        var parts = new LeaderDutyDependencies
        {
            Catalog = Catalog,
            Members = () => Server.Pool.Members,
            Term = () => Catalog.HasLeader ? _term : null,
            Self = ServerName,
            HasLeft = Server.Pool.HasLeft,
            Registered = () => MemberReconciliation.NeedingMembers(Catalog.Root.Catalog, Time.GetUtcNow()),
        };
        _leaders = [new LeaderDuties(parts, Time, this)];
        if (sabotage == AgentSabotage.GoneNamesakeDecides)
        {
            parts = parts with { Members = () => [.. Server.Pool.Members.Where(static each => !each.IsUp)], Registered = static () => [] };
            _leaders = [.. _leaders, new LeaderDuties(parts, Time, this)];
        }

        Array.ForEach(_leaders, static leader => leader.Start());
    }

    public Random Random { get; }

    public AgentSabotage Sabotage { get; }

    public ManualTime Time { get; } = new();

    public VirtualPool Pool { get; }

    public VirtualMember Server { get; }

    public SimulatedCatalog Catalog { get; }

    public List<SimulatedAgent> Hosts { get; } = [];

    public T Pick<T>(IReadOnlyList<T> some) => some[Random.Next(some.Count)];

    public bool OneIn(int chances) => Random.Next(chances) == 0;

    public void Tell(string text) => _trace?.Invoke($"{(s_step * _steps).TotalSeconds,7:0.0} {text}");

    public void SetLeader(bool exists)
    {
        Catalog.HasLeader = exists;
        _term++;
        Array.ForEach(_leaders, static leader => leader.Trigger());
    }

    public async Task RunAsync(double seconds)
    {
        await OneThread.SettleAsync();
        for (long end = _steps + (long)(seconds / s_step.TotalSeconds); _steps < end;)
        {
            _steps++;
            Pool.Run(s_step);
            Time.Advance(s_step);
            await OneThread.SettleAsync();
        }
    }

    /// <summary>Lets time pass until a call into the product has ended.</summary>
    public async Task FinishAsync(Task call)
    {
        await OneThread.SettleAsync();
        for (int steps = 0; !call.IsCompleted; steps++)
        {
            Assert.True(steps < 200, "hanging call");
            await RunAsync(s_step.TotalSeconds);
        }

        await call;
    }

    public async Task EndAsync()
    {
        Catalog.Written = null;
        foreach (SimulatedAgent host in Hosts.Where(static host => host.IsUp))
            await host.StopAsync(AgentEnd.Killed);
        foreach (LeaderDuties leader in _leaders)
            await FinishAsync(leader.DisposeAsync().AsTask());
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => _trace is not null && logLevel >= LogLevel.Information;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? failure, Func<TState, Exception?, string> text) =>
        Tell($"    {text(state, failure)} {failure}");

    private void OnGossip(VirtualMember member, GossipEffects effects)
    {
        if (member == Server)
            effects.Changes.ForEach(change => Array.ForEach(_leaders, leader => leader.OnMember(change)));
        else if (effects.WasHeldDead
            || effects.Changes.Exists(static each => each is { Kind: MemberChangeKind.Joined, Member.Name: ServerName }))
            Hosts.Find(host => host.IsUp && host.Member == member)?.Agent.TriggerFullSync();
    }
}
