using Praetor.Core;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Routing;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>What one process of an agent reaches: the catalog, its disk and the programs of its host.</summary>
internal sealed class AgentPorts(AgentWorld world, SimulatedAgent host, IAgentStore disk) : ICatalogAccess, IAgentStore
{
    private readonly long _started = world.Time.GetTimestamp();

    /// <summary>Set when the process is killed. Nothing that it does afterwards has an effect.</summary>
    public bool IsCut { get; set; }

    public bool IsPersistent => true;

    private ICatalogAccess Catalog =>
        !IsCut && host.Member.Pool.Find(AgentWorld.ServerName) is { IsUp: true } ? world.Catalog : throw new NoServersException();

    public async ValueTask<NodeReading> ReadNodeAsync(
        string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation)
    {
        NodeReading reading = await Catalog.ReadNodeAsync(node, afterIndex, limit, token, cancellation);
        return world.Sabotage == AgentSabotage.ResultsForgotten && reading.View is { } view && IsWithin(TimeSpan.FromSeconds(10))
            ? reading with { View = view with { Checks = [] } }
            : reading;
    }

    public async ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation) =>
        world.Sabotage == AgentSabotage.RefusalIsFinal && token == host.Token && request.Checks.Count > 0
            ? null
            : await Catalog.RegisterAsync(request, token, cancellation);

    public ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation) =>
        Catalog.DeregisterAsync(request, token, cancellation);

    public IEnumerable<StoredDocument> Load(AgentFileKind kind) =>
        world.Sabotage == AgentSabotage.ResultsForgotten && kind == AgentFileKind.CheckState ? [] : disk.Load(kind);

    public void Put(AgentFileKind kind, string id, byte[] json)
    {
        if (!IsCut)
            disk.Put(kind, id, json);
    }

    public void Remove(AgentFileKind kind, string id)
    {
        if (!IsCut)
            disk.Remove(kind, id);
    }

    public ValueTask FlushAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public ICheckProbe ProbeOf(CheckSpec spec) => new Probe(async cancellation =>
    {
        if (world.Sabotage is AgentSabotage.ResultsForgotten or AgentSabotage.LateFirstRun && IsWithin(TimeSpan.FromSeconds(5)))
            await Task.Delay(spec.Interval * world.Random.NextDouble(), world.Time, cancellation);
        return new CheckResult(host.Programs[spec.Tcp], $"looked at {spec.Tcp}");
    });

    private bool IsWithin(TimeSpan ofStart) => world.Time.GetElapsedTime(_started) < ofStart;

    private sealed class Probe(Func<CancellationToken, ValueTask<CheckResult>> look) : ICheckProbe
    {
        public TimeSpan Timeout => System.Threading.Timeout.InfiniteTimeSpan;

        public ValueTask<CheckResult> RunAsync(CancellationToken deadline) => look(deadline);

        public void Dispose()
        {
        }
    }
}
