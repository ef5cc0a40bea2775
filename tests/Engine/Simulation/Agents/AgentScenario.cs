using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Sessions;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>What happened in a run.</summary>
/// <param name="Entries">Writes to the state.</param>
/// <param name="Checks">Checks that were compared at rest.</param>
/// <param name="Differences">Services and checks that differed at rest, and that the doctor named.</param>
/// <param name="Sessions">Sessions that outlived a restart or reload.</param>
/// <param name="Renames">Restarts under another name.</param>
internal sealed record AgentTally(long Entries = 0, int Checks = 0, int Differences = 0, int Sessions = 0, int Renames = 0)
{
    public AgentTally Add(AgentTally other) => new(Entries + other.Entries, Checks + other.Checks, Differences + other.Differences,
        Sessions + other.Sessions, Renames + other.Renames);
}

/// <summary>
/// Two hosts in rounds: random events with unreliable servers, a rest after which the catalog is compared with the truth, and a restart or
/// reload that must go unnoticed. Run it on <see cref="OneThread"/>.
/// </summary>
internal sealed class AgentScenario
{
    private const int Rounds = 3;

    /// <summary>The slowest check runs once, and a full sync follows.</summary>
    private const int RestSeconds = RandomUsers.LongestIntervalSeconds + 140;

    /// <summary>Time in which an agent that starts finds a program that has died meanwhile.</summary>
    private const int SoonSeconds = 10;

    private readonly int _seed;
    private readonly AgentWorld _world;
    private readonly RandomUsers _users;
    private AgentTally _tally = new();

    public AgentScenario(int seed, AgentSabotage sabotage = AgentSabotage.None, Action<string>? trace = null)
    {
        _seed = seed;
        _world = new AgentWorld(seed, sabotage, trace);
        _users = new RandomUsers(_world);
        _world.Hosts.AddRange([new SimulatedAgent(_world, 1), new SimulatedAgent(_world, 2)]);
    }

    private StateRoot Root => _world.Catalog.Root;

    public async Task<AgentTally> RunAsync()
    {
        try
        {
            foreach (SimulatedAgent host in _world.Hosts)
            {
                _users.EditFiles(host);
                _users.EditFiles(host);
                await host.StartAsync();
            }

            for (int round = 0; round < Rounds; round++)
            {
                await DisturbAsync();
                await RestAsync();
                await RestartUnnoticedAsync(_world.Pick(_world.Hosts));
            }

            return _tally with { Entries = Root.Index };
        }
        catch (Exception failure)
        {
            throw new SimulationException($"seed {_seed}: {failure.Message}", failure);
        }
        finally
        {
            await _world.EndAsync();
        }
    }

    private async Task DisturbAsync()
    {
        _world.Catalog.IsUnreliable = !_world.OneIn(3);
        for (int events = _world.Random.Next(5, 30); events > 0; events--)
        {
            await HappenAsync(_world.Pick(_world.Hosts));
            await _world.RunAsync(_world.Pick<double>([0, 0, 0.5, 2, 10]));
        }

        _world.Catalog.IsUnreliable = false;
        _world.SetLeader(exists: true);
        foreach (SimulatedAgent host in _world.Hosts.Where(host => _world.Catalog.Callers.CallerOf(host.Token) is null))
            host.RenewToken();
    }

    private async Task HappenAsync(SimulatedAgent host)
    {
        switch (_world.Random.Next(30))
        {
            case < 5:
                await _users.RegisterServiceAsync(host);
                break;
            case < 7:
                await _users.DeregisterServiceAsync(host);
                break;
            case < 9:
                await _users.RegisterCheckAsync(host);
                break;
            case 9:
                await _users.DeregisterCheckAsync(host);
                break;
            case 10:
                await _users.BeginMaintenanceAsync(host);
                break;
            case < 18:
                _users.ChangeProgram(host);
                break;
            case < 21:
                _users.ChangeToken(host);
                break;
            case < 23:
                _users.EditFiles(host);
                await host.ReloadAsync();
                break;
            case < 27:
                await RestartAsync(host);
                break;
            case 27:
                _world.Tell($"{host.Name} loses its agent token");
                _world.Catalog.DeleteToken(host.Token);
                break;
            case 28:
                _world.Tell($"the servers have a leader: {!_world.Catalog.HasLeader}");
                _world.SetLeader(!_world.Catalog.HasLeader);
                break;
            default:
                ForceLeave();
                break;
        }
    }

    /// <summary>Any end, any pause, and perhaps another name, id, address or configuration.</summary>
    private async Task RestartAsync(SimulatedAgent host)
    {
        await host.StopAsync(_world.Pick(Enum.GetValues<AgentEnd>()));
        await _world.RunAsync(_world.Pick<double>([0.5, 2, 15, 70]));
        string before = host.Name;
        if (_world.OneIn(2))
            host.Name = _world.Pick<string>(["host", "HOST", "Host", "box"]) + host.Number;
        if (_world.OneIn(4))
            host.Address = $"10.1.{host.Number}.{_world.Random.Next(1, 5)}";
        if (_world.OneIn(5))
            host.LoseDisk();
        if (_world.OneIn(3))
            _users.EditFiles(host);
        _tally = _tally.Add(new(Renames: host.Name == before ? 0 : 1));
        await host.StartAsync();
    }

    private void ForceLeave()
    {
        Member member = _world.Pick(_world.Server.Pool.Members);
        bool prune = _world.OneIn(2);
        _world.Tell($"force-leave {member.Name} ({member.Status}), prune: {prune}");
        _world.Server.Do((pool, now, effects) => pool.ForceLeave(now, member.Name, prune, effects));
    }

    /// <summary>Reloads without a change are no reason for unrest, however often they come.</summary>
    private async Task RestAsync()
    {
        const int Pause = 20;
        SimulatedAgent? reloaded = _world.OneIn(4) ? _world.Pick(_world.Hosts) : null;
        for (int seconds = 0; seconds < RestSeconds; seconds += Pause)
        {
            if (reloaded is not null && !reloaded.Model.Checks.Exists(check => CatalogInvariants.IsContested(reloaded, check)))
                await reloaded.ReloadAsync();
            await _world.RunAsync(Pause);
        }

        foreach (SimulatedAgent host in _world.Hosts)
            _tally = _tally.Add(new(Checks: host.Model.Checks.Count, Differences: new CatalogInvariants(_world, host).Verify()));
        foreach (CheckRecord health in Root.Catalog.Checks().Where(static each => each is { CheckId: "serfHealth", Status: "passing" }))
        {
            Assert.True(health.Node == AgentWorld.ServerName || _world.Hosts.Exists(host => host.Name == health.Node),
                $"wrong node: {health.Node} has no agent");
        }
    }

    /// <summary>Watches every write for over a minute, so that a full pass of the leader is among them.</summary>
    private async Task RestartUnnoticedAsync(SimulatedAgent host)
    {
        List<WantedCheck> plain = host.Model.Checks.FindAll(check => !CatalogInvariants.IsContested(host, check));
        List<WantedCheck> mortal = plain.FindAll(static check => check.Spec is { Interval.Ticks: > 0, FailuresBeforeCritical: 0 });
        AgentEnd? end = _world.Pick<AgentEnd?>([null, AgentEnd.Stopped, AgentEnd.Killed, AgentEnd.Killed]);
        WantedCheck? dying = end is not null && mortal.Count > 0 && _world.OneIn(3) ? _world.Pick(mortal) : null;
        // Files win at a start, so an id that is used twice may change hands. After a kill, a refused check has the catalog's status
        // until it runs. Aliases follow both, and the program that dies.
        bool isCalm = dying is null && plain.Count == host.Model.Checks.Count && host.Agent.Troubles().Count == 0;
        List<CheckRecord> watched = [.. plain
            .Where(check => isCalm || (!check.IsAlias && check.ServiceId != dying?.ServiceId && !MayLoseItsService(host, check)))
            .Select(static check => check.Id).Append("serfHealth")
            .Select(id => Root.Catalog.FindCheck(host.Name, id)).OfType<CheckRecord>()];
        string session = OpenSession(host, watched);
        string? change = null;
        _world.Catalog.Written = () => change ??= watched
            .Where(before => Root.Catalog.FindCheck(host.Name, before.CheckId)?.Status != before.Status)
            .Select(static before => $"{before.CheckId} is no longer {before.Status}").FirstOrDefault();

        if (end is null)
        {
            await host.ReloadAsync();
        }
        else
        {
            await host.StopAsync(end.Value);
            if (dying is not null)
                host.Programs[dying.Program] = CheckStatus.Critical;
            await _world.RunAsync(_world.Pick<double>([0.5, 2]));
            await host.StartAsync();
        }

        await _world.RunAsync(SoonSeconds);
        CheckRecord? held = dying is null ? null : Root.Catalog.FindCheck(host.Name, dying.Id);
        Assert.True(held is null || held.ServiceId != dying!.ServiceId || held.Status == CheckStatus.Critical,
            $"found late: the program of {dying?.Id} died while {host.Name} restarted");
        await _world.RunAsync(60);
        _world.Catalog.Written = null;
        Assert.True(change is null, $"changed by a restart: {host.Name}: {change}");
        Assert.True(Root.Sessions.Find(session) is not null, $"changed by a restart: {host.Name}: its session has ended");
        _tally = _tally.Add(new(Sessions: 1));
    }

    /// <summary>An alias or a contested check that turns critical may take its service out of the catalog, with its other checks.</summary>
    private static bool MayLoseItsService(SimulatedAgent host, WantedCheck check) => host.Model.Checks
        .Exists(other => other.ServiceId == check.ServiceId && (other.IsAlias || CatalogInvariants.IsContested(host, other)));

    private string OpenSession(SimulatedAgent host, List<CheckRecord> checks)
    {
        string id = $"session-{Root.Index}";
        string[] bound = [.. checks.Where(static check => check.Status != CheckStatus.Critical).Select(static check => check.CheckId)];
        _world.Catalog.Apply(new CreateSession(new SessionRecord { Id = id, Node = host.Name, NodeChecks = bound }).Encode());
        return id;
    }
}
