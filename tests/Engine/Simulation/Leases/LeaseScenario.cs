using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;
using Praetor.Runtime.Leases;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Leases;

/// <summary>Owners of keys, services and nodes that renew at random, often just as their lease ends. Leaders use the real <see cref="LeaseClock"/>.</summary>
internal sealed class LeaseScenario(int seed, LeaseSabotage sabotage) : Scenario(seed)
{
    /// <summary>Highest speed of a server's clock.</summary>
    private const double MaxHaste = 1.05;

    private readonly Owner[] _owners = [.. Enumerable.Range(0, 6).Select(static number => new Owner($"o{number}", (LeaseKind)(number % 3)))];
    private readonly Dictionary<Raft, LeaseClock> _clocks = [];
    private readonly Dictionary<long, long> _termBeganMs = [];

    protected override void Lead(SimulatedServer server, bool hasClients)
    {
        _termBeganMs.TryAdd(server.Core.Term, NowMs);
        if (NowMs % 20 == 0)
            Look(server);
        else if (hasClients && Random.Next(30) == 0)
            Renew(server, _owners[Random.Next(_owners.Length)]);
    }

    protected override void Observe(StateRoot root)
    {
        foreach (Owner owner in _owners.Where(owner => owner.PromisedUntilMs > 0 && owner.TtlIn(root) == 0))
        {
            if (NowMs < owner.PromisedUntilMs)
                throw new InvalidOperationException($"early expiry: {owner.Name} had {owner.PromisedUntilMs - NowMs} ms left");
            owner.PromisedUntilMs = 0;
            Events++;
        }
    }

    protected override void CheckEnd()
    {
        if (Array.Find(_owners, static owner => owner.PromisedUntilMs > 0) is { } left)
            throw new InvalidOperationException($"zombie: {left.Name} is still there");
    }

    private void Renew(SimulatedServer server, Owner owner)
    {
        int ttlMs = Random.Next(4) == 0 ? 301 : 150;
        void Acknowledge() => owner.PromisedUntilMs = NowMs + (long)(ttlMs / MaxHaste);
        if (sabotage == LeaseSabotage.RenewalNotLogged && owner.TtlIn(server.State.Product.Root) == ttlMs)
            Acknowledge();
        else
            Propose(server, owner.Renewal(ttlMs), _ => Acknowledge());
    }

    private void Look(SimulatedServer server)
    {
        // A restarted server has a new core, and so a new clock.
        if (!_clocks.TryGetValue(server.Core, out LeaseClock? clock))
            _clocks[server.Core] = clock = new LeaseClock();
        StateRoot root = server.State.Product.Root;
        if (sabotage == LeaseSabotage.QueuesLostInSnapshot && server.State.Product.IsFromSnapshotWithLeases)
            root = root with { Leases = LeaseTable.Empty };
        if (clock.Look(sabotage == LeaseSabotage.TimesOutliveTerms ? 1 : server.ReadyTerm, root, TimeSpan.FromMilliseconds(server.ClockOf(NowMs))) is not { } expiry)
            return;
        if ((NowMs - _termBeganMs[server.Core.Term]) * MaxHaste < expiry.Due[^1].TtlMs)
            throw new InvalidOperationException($"no time to renew: {server.Id} has only just begun to lead");
        Propose(server, (expiry with { Limit = 2 }).Encode());
        if (sabotage != LeaseSabotage.ExpiredByName)
            return;
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan([]))
        {
            if (expiry.Due.Any(due => entry.Lease.TtlMs == due.TtlMs && entry.Lease.Renewed <= due.Renewed))
                Propose(server, new DeleteKey(key.Span, casIndex: null).Encode());
        }
    }

    private sealed record Owner(string Name, LeaseKind Kind)
    {
        /// <summary>0 while the object is gone.</summary>
        public long PromisedUntilMs { get; set; }

        public CommandBuffer Renewal(int ttlMs) => Kind == LeaseKind.Key
            ? new SetLeasedKey(ttlMs, new SetKey(StateHarness.Bytes(Name), 0, null)).Encode()
            : new RegisterLeased(ttlMs, Kind == LeaseKind.Node ? StateHarness.Node(Name) : StateHarness.Node("shared") with { Service = StateHarness.Service(Name) }).Encode();

        public int TtlIn(StateRoot root) => root.Kv.TryGet(StateHarness.Bytes(Name), out KvEntry? entry)
            ? entry.Lease.TtlMs
            : root.Catalog.FindNode(Name)?.LeaseMs ?? root.Catalog.FindService("shared", Name)?.LeaseMs ?? 0;
    }
}
