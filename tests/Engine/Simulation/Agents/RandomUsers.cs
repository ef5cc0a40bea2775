using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>Registers, deregisters and edits files at random, and keeps the model of each host. Some ids repeat, also in case.</summary>
internal sealed class RandomUsers(AgentWorld world)
{
    public const int LongestIntervalSeconds = 120;

    private const string Reader = """service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }""";
    private const string OfServices = """service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }""";
    private const string OfNodes = """node_prefix "" { policy = "write" }""";

    private static readonly string[] s_ofFiles = ["file1", "file2", "file3"];
    private static readonly string[] s_statuses = [CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Warning, CheckStatus.Critical];

    private readonly Dictionary<string, string> _rules = [];
    private readonly bool _repeatsIds = world.OneIn(3);

    /// <summary>Edits the files. They count from the next start or reload.</summary>
    public void EditFiles(SimulatedAgent host)
    {
        string id = world.Pick(s_ofFiles);
        List<ServiceDefinition> services = [.. host.Files.Services.Where(other => other.Service.Id != id)];
        int place = world.Random.Next(services.Count + 1);
        if (!world.OneIn(4))
            services.Insert(place, NewService(host, id, mayAlias: false) with { Token = NewToken(OfServices) });
        host.Files = host.Files with { Services = services };
        if (world.OneIn(4))
            host.Files = host.Files with { Checks = world.OneIn(3) ? [] : [NewCheck(host, "disk") with { Token = NewToken(OfNodes) }] };
        world.Tell($"{host.Name} has the files {string.Join("; ", services.Select(Describe))}; {host.Files.Checks.Count} of the node");
    }

    public Task RegisterServiceAsync(SimulatedAgent host)
    {
        string id = world.Pick<string>(["api1", "api2", _repeatsIds ? "API1" : "api3"]), token = NewToken(OfServices);
        ServiceDefinition definition = NewService(host, id, mayAlias: true);
        bool replaces = world.OneIn(2);
        world.Tell($"{host.Name} registers {Describe(definition)} with {token}, replacing checks: {replaces}");
        host.Model.GiveUp(check => check.ServiceId == id && (replaces || !CatalogInvariants.IsRun(host, check)));
        host.Model.Put(definition, token, isOfFile: false);
        return host.ExpectNoRefusalAsync(host.Agent.RegisterServiceAsync(definition, token, replaces, CancellationToken.None));
    }

    public Task DeregisterServiceAsync(SimulatedAgent host)
    {
        if (PickOf(host.Model.Services.FindAll(static each => !each.IsOfFile)) is not { } service)
            return Task.CompletedTask;
        world.Tell($"{host.Name} deregisters {service.Id}");
        host.Model.RemoveService(service.Id);
        return host.ExpectNoRefusalAsync(host.Agent.DeregisterServiceAsync(service.Id, CancellationToken.None));
    }

    public Task RegisterCheckAsync(SimulatedAgent host)
    {
        string serviceId = world.OneIn(3) ? "" : PickOf(host.Model.Services)?.Id ?? "";
        string token = NewToken(serviceId.Length == 0 ? OfNodes : OfServices);
        CheckSpec spec = NewCheck(host, $"extra:{serviceId}") with { ServiceId = serviceId };
        world.Tell($"{host.Name} registers the check {Describe(spec)} with {token}");
        host.Model.GiveUp(check => check.ServiceId == serviceId && !CatalogInvariants.IsRun(host, check));
        host.Model.Put(new WantedCheck(spec.CheckId, serviceId, spec, token, IsOfFile: false));
        return host.ExpectNoRefusalAsync(host.Agent.RegisterCheckAsync(spec, token, CancellationToken.None));
    }

    public Task DeregisterCheckAsync(SimulatedAgent host)
    {
        if (PickOf(host.Model.Checks.FindAll(each => !each.IsOfFile && CatalogInvariants.IsRun(host, each))) is not { } check)
            return Task.CompletedTask;
        world.Tell($"{host.Name} deregisters the check {check.Id}");
        host.Model.Checks.Remove(check);
        return host.ExpectNoRefusalAsync(host.Agent.DeregisterCheckAsync(check.Id, CancellationToken.None));
    }

    public Task BeginMaintenanceAsync(SimulatedAgent host)
    {
        if (PickOf(host.Model.Services) is not { } service)
            return Task.CompletedTask;
        string id = CheckRecord.ServiceMaintenance + service.Id, token = NewToken(OfServices);
        world.Tell($"{host.Name} begins the maintenance of {service.Id} with {token}");
        if (!host.Model.Checks.Exists(check => check.Id == id))
            host.Model.Put(new WantedCheck(id, service.Id, Spec: null, token, IsOfFile: false));
        return host.ExpectNoRefusalAsync(host.Agent.SetServiceMaintenanceAsync(service.Id, true, "", token, CancellationToken.None));
    }

    public void ChangeProgram(SimulatedAgent host)
    {
        if (PickOf(host.Model.Checks.FindAll(static each => each.Program.Length > 0)) is not { } check)
            return;
        host.Programs[check.Program] = world.Pick<string>([CheckStatus.Critical, .. s_statuses]);
        world.Tell($"{host.Name}: the program of {check.Id} is {host.Programs[check.Program]}");
    }

    /// <summary>Deletes a token, narrows it, or gives it its rights back.</summary>
    public void ChangeToken(SimulatedAgent host)
    {
        if (PickOf(host.Model.Checks)?.Token is not { } token)
            return;
        string? rules = world.Pick<string?>([null, null, Reader, Reader, _rules[token]]);
        world.Tell($"{token} has the rules {rules ?? "of a deleted token"}");
        if (rules is null)
            world.Catalog.DeleteToken(token);
        else
            world.Catalog.SetRules(token, rules);
    }

    private static string Describe(ServiceDefinition definition) =>
        $"{definition.Service.Id}:{definition.Service.Port} {definition.Token} [{string.Join(", ", definition.Checks.Select(Describe))}]";

    private static string Describe(CheckSpec spec) =>
        $"{spec.CheckId} {spec.AliasService}{spec.Notes} every {spec.Interval.TotalSeconds} s, TTL {spec.Ttl.TotalSeconds} s";

    private T? PickOf<T>(List<T> some) where T : class => some.Count == 0 ? null : world.Pick(some);

    private string NewToken(string rules)
    {
        string token = world.Catalog.NewToken(rules, world.OneIn(6) ? TimeSpan.FromSeconds(world.Random.Next(1, 60)) : null);
        _rules[token] = rules;
        return token;
    }

    private ServiceDefinition NewService(SimulatedAgent host, string id, bool mayAlias)
    {
        List<CheckSpec> checks = [.. Enumerable.Range(1, world.Random.Next(3)).Select(place => NewCheck(host, $"{id}:{place}"))];
        if (_repeatsIds && world.OneIn(3))
            checks.Add(NewCheck(host, world.OneIn(5) ? "ALIVE" : "alive", mayBeTtl: false));
        if (mayAlias && world.OneIn(4))
            checks.Add(new CheckSpec { CheckId = $"{id}:alias", AliasService = world.Pick(s_ofFiles) });
        var service = new ServiceRecord { Id = id, Name = world.Pick<string>(["web", "web", "db"]), Port = 80 + world.Random.Next(2) };
        return new ServiceDefinition { Service = service, Checks = checks };
    }

    private CheckSpec NewCheck(SimulatedAgent host, string id, bool mayBeTtl = true)
    {
        string program = $"program{host.Programs.Count}:80";
        host.Programs[program] = world.Pick(s_statuses);
        var spec = new CheckSpec { CheckId = id, Name = id, Notes = program };
        if (mayBeTtl && world.OneIn(4))
            return spec with { Ttl = TimeSpan.FromSeconds(45) };
        int seconds = world.Pick<int>([10, 30, LongestIntervalSeconds]), runs = seconds <= 30 && world.OneIn(4) ? 2 : 0;
        spec = spec with { Tcp = program, Interval = TimeSpan.FromSeconds(seconds) };
        return spec with { SuccessBeforePassing = runs, FailuresBeforeCritical = runs };
    }
}
