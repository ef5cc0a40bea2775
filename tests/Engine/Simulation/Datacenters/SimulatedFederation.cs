using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.ConfigEntries;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Tests.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>
/// Two or three simulated clusters with cuts between them, on one thread and from a seed. The product's <see cref="Federation"/>, <see cref="ReplicationDuty"/> and
/// <see cref="ReplicaServer"/> run on their servers, while administrators in all datacenters change what the primary owns.
/// </summary>
internal sealed class SimulatedFederation(int seed, WanSabotage sabotage = WanSabotage.None)
{
    /// <summary>The product's clock runs so much faster than that of the clusters, so that its pauses of seconds fit into a run.</summary>
    public const int Haste = 20;

    private readonly Random _random = new(seed);
    private readonly ManualTime _time = new();
    private readonly CopyInvariants _copies = new();
    private readonly List<SimulatedDatacenter> _datacenters = [];
    private readonly Dictionary<SimulatedHost, Federation> _federations = [];
    private readonly Dictionary<SimulatedHost, ReplicaServer> _tables = [];
    private readonly HashSet<string> _cut = [];
    private readonly HashSet<long> _applied = [];
    private readonly List<long> _acknowledged = [];
    private readonly List<Task> _running = [];
    private long _lastWrite;
    private long _cuts;

    private SimulatedDatacenter Primary => _datacenters[0];

    /// <summary>Runs the simulation.</summary>
    /// <exception cref="SimulationException">An invariant was violated.</exception>
    public FederationTally Run()
    {
        // With a context, continuations would be posted to other threads.
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            for (int i = 1; i <= 2 + (seed % 2); i++)
                _datacenters.Add(new SimulatedDatacenter($"dc{i}", _random.Next(), sabotage) { Started = Start, Committed = OnCommitted });
            // A second more than a cluster needs: the longest pause of a duty.
            for (long nowMs = 1; nowMs < SimulatedCluster.EndMs + 1000; nowMs++)
                Pass(nowMs);
            return End();
        }
        catch (Exception found)
        {
            throw new SimulationException($"federation {seed}, {Primary.NowMs} ms: {found.Message}\nsee it again: PRAETOR_SIM_FROM={seed} PRAETOR_SIM_SEEDS=1 "
                + "dotnet test tests/Engine -c Release --filter FullyQualifiedName~FederationSimulationTests.Datacenters", found);
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private void Pass(long nowMs)
    {
        foreach (SimulatedDatacenter datacenter in _datacenters)
        {
            datacenter.Pass(nowMs);
            if (nowMs >= SimulatedCluster.FaultsEndMs)
            {
                _cut.Clear();
                continue;
            }

            if (!datacenter.IsPrimary && _random.Next(_cut.Contains(datacenter.Name) ? 300 : 700) == 0 && !_cut.Remove(datacenter.Name) && _cut.Add(datacenter.Name))
                _cuts++;
            if (_random.Next(datacenter.IsPrimary ? 25 : 100) == 0 && datacenter.Hosts.Values.ElementAt(_random.Next(datacenter.Hosts.Count)) is { Runs: true } host)
                _running.Add(AdministerAsync(datacenter, host, ++_lastWrite));
        }

        _time.Advance(TimeSpan.FromMilliseconds(Haste));
    }

    private FederationTally End()
    {
        _running.Find(static task => task.IsFaulted)?.GetAwaiter().GetResult();
        long leaders = _datacenters.Sum(static datacenter => datacenter.Cluster.End().Elections);
        if (_acknowledged.Find(write => !_applied.Contains(write)) is > 0 and var lost)
            throw new InvalidOperationException($"lost write: {lost} was acknowledged");
        foreach (SimulatedDatacenter datacenter in _datacenters)
        {
            if (_copies.Difference(datacenter.Name) is { } key)
                throw new InvalidOperationException($"no convergence: {datacenter.Name} differs in {key}");
        }

        return new FederationTally(_acknowledged.Count, _copies.Copied, _cuts, leaders);
    }

    private void Start(SimulatedDatacenter datacenter, SimulatedHost host)
    {
        if (datacenter.IsPrimary)
            return;
        Member[] members = [.. Primary.Hosts.Keys.Select(static id => FederationTests.Server(id, SimulatedDatacenter.Primary, id: id))];
        var wan = new SimulatedWan(host, Primary, () => _cut.Contains(datacenter.Name), AnswerAsync, _random, sabotage);
        Federation federation = _federations[host] =
            new(datacenter.Name, new WanView(() => members, static () => new Dictionary<string, double>()), wan, TimeSpan.FromSeconds(7), _random.Next(), _time, NullLogger.Instance);
        foreach (ReplicatedTable table in ReplicatedTable.All)
            _running.Add(new ReplicationDuty(table, host, federation, Primary.Name, static () => "token", _time, NullLogger.Instance).RunAsync(CancellationToken.None));
    }

    private void OnCommitted(SimulatedDatacenter datacenter, SimulatedCommand command, StateRoot root)
    {
        if (command.Value != 0 && !_applied.Add(command.Value))
            throw new InvalidOperationException($"applied twice: write {command.Value}");
        _copies.Sees(datacenter.Name, root);
    }

    private async Task AdministerAsync(SimulatedDatacenter datacenter, SimulatedHost host, long write)
    {
        try
        {
            if (_random.Next(20) == 0)
                await WriteAsync(datacenter, write, _ => new SetToken(new AclToken { AccessorId = $"local-{write}", SecretId = $"secret-{write}", Description = datacenter.Name, IsLocal = true }, AclWrite.Put).Encode());
            else if (datacenter.IsPrimary)
                await WriteAsync(Primary, write, root => DrawChange(root, write));
            else
                await _federations[host].AskAsync(Primary.Name, ServerMethod.Http, BitConverter.GetBytes(write), isRead: false, TimeSpan.Zero, TimeSpan.FromSeconds(30), CancellationToken.None);
            _acknowledged.Add(write);
        }
        catch (Exception failed) when (failed is IOException || FailedWrite.CanRetry(failed))
        {
            // It may be applied or not, but not twice.
        }
    }

    private async Task<ReadOnlyMemory<byte>> AnswerAsync(SimulatedHost callee, ServerMethod method, ReadOnlyMemory<byte> request)
    {
        if (method == ServerMethod.Replicate)
        {
            if (sabotage == WanSabotage.ChangeMissed && ReplicaRequest.Decode(request.Span) is var asked)
                request = (asked with { After = ReplicatedTable.All.Single(table => table.Name == asked.Table).IndexOf(callee.Root) }).Encode();
            _tables.TryAdd(callee, new ReplicaServer(callee, null, _time));
            return await _tables[callee].AnswerAsync(request, CancellationToken.None);
        }

        long write = BitConverter.ToInt64(request.Span);
        Task written = WriteAsync(Primary, write, root => DrawChange(root, write));
        if (sabotage != WanSabotage.AckedBeforeCommit)
            await written;
        return default;
    }

    private static Task<CommandResult> WriteAsync(SimulatedDatacenter datacenter, long write, Func<StateRoot, CommandBuffer> change)
    {
        SimulatedHost leader = datacenter.Leader ?? throw new NoLeaderException();
        using CommandBuffer command = change(leader.Root);
        return leader.WriteAsync(datacenter.NewCommand(command, write));
    }

    /// <summary>Few records and few names, so that records are made again, and exchange their names.</summary>
    private CommandBuffer DrawChange(StateRoot root, long write)
    {
        (int id, string name, string version) = (_random.Next(3), $"name-{_random.Next(4)}", $"version {write}");
        string entry = $"{(_random.Next(2) == 0 ? "entry" : "Entry")}-{id}";
        return (_random.Next(4), _random.Next(6) == 0) switch
        {
            (0, true) => new DeletePolicy($"policy-{id}").Encode(),
            (0, false) => new SetPolicy(new AclPolicyRecord { Id = $"policy-{id}", Name = name, Description = version }, AclWrite.Put).Encode(),
            (1, true) => new DeleteRole($"role-{id}").Encode(),
            (1, false) => new SetRole(new AclRole { Id = $"role-{id}", Name = name, Description = version }, AclWrite.Put).Encode(),
            (2, true) => new DeleteTokens([$"token-{id}"]).Encode(),
            (2, false) => new SetToken(new AclToken { AccessorId = $"token-{id}", SecretId = name, Description = version }, root.Acl.FindToken($"token-{id}") is null ? AclWrite.Create : AclWrite.Update).Encode(),
            (_, true) => new DeleteEntry("service-defaults", entry, root.ConfigEntries.Index).Encode(),
            _ => new SetEntry(new EntryRecord("service-defaults", entry, Encoding.UTF8.GetBytes($$$"""{"Kind":"service-defaults","Name":"{{{entry}}}","Meta":{"v":"{{{version}}}"}}""")), root.ConfigEntries.Index).Encode(),
        };
    }
}

/// <summary>Totals of a run.</summary>
internal sealed record FederationTally(long Writes, long Copies, long Cuts, long Leaders);
