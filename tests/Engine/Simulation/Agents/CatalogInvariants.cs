using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>What must hold of the catalog at rest. The truth comes from the model and the programs, not from the agent.</summary>
internal sealed class CatalogInvariants(AgentWorld world, SimulatedAgent host)
{
    private readonly CatalogTables _catalog = world.Catalog.Root.Catalog;
    private readonly List<LocalTrouble> _troubles = host.Troubles;

    /// <summary>False if another service has taken the id of a check.</summary>
    public static bool IsRun(SimulatedAgent host, WantedCheck check) =>
        host.Agent.Snapshot.Checks.GetValueOrDefault(check.Id)?.Record.ServiceId == check.ServiceId;

    /// <summary>True if the id of a check or of its service is used twice, so that the catalog can hold only one of them.</summary>
    public static bool IsContested(SimulatedAgent host, WantedCheck check) => !IsRun(host, check) || IsTwin(host, check.ServiceId)
        || host.Model.Checks.Count(other => other.Id.Equals(check.Id, StringComparison.OrdinalIgnoreCase)) > 1;

    /// <returns>The number of differences, all of which the doctor names.</returns>
    public int Verify()
    {
        NodeRecord? node = _catalog.FindNode(host.Name);
        string? health = _catalog.FindCheck(host.Name, "serfHealth")?.Status;
        Assert.True((node?.Name, node?.Id, node?.Address, health) == (host.Name, host.Id, host.Address, CheckStatus.Passing),
            $"wrong node: {host.Name} is {node?.Name} {node?.Id} {node?.Address} {health}");
        if (host.ReadsServices)
            VerifyNothingIsLeftOver();
        foreach (WantedCheck check in host.Model.Checks.Where(check => !IsContested(host, check)))
            VerifyNoGoodNews(check);
        int differences = host.Model.Services.Count(Differs) + host.Model.Checks.Count(Differs);
        bool hasCause = host.Model.Services.Exists(service => IsTwin(host, service.Id) || !MayWrite(service.Token, service.Id))
            || host.Model.Checks.Exists(check => IsContested(host, check) || !MayWrite(check.Token, check.ServiceId));
        Assert.True(hasCause || _troubles.Count == 0, $"needless finding: {host.Name}: {_troubles.FirstOrDefault()}");
        return differences;
    }

    private static bool IsTwin(SimulatedAgent host, string serviceId) =>
        host.Model.Services.Count(other => other.Id.Equals(serviceId, StringComparison.OrdinalIgnoreCase)) > 1;

    private bool MayWrite(string token, string serviceId) => world.Catalog.Callers.CallerOf(token)?.Authorizer is { } rights
        && (serviceId.Length > 0 ? CatalogRights.OfService(rights, "web") : CatalogRights.OfNode(rights, host.Name)) is null;

    private void VerifyNothingIsLeftOver()
    {
        foreach (ServiceRecord held in _catalog.ServicesOfNode(host.Name))
        {
            Assert.True(host.Model.Services.Exists(service => service.Id == held.Id) || IsNamed(held.Id),
                $"left over: service {held.Id} of {host.Name}");
        }

        foreach (CheckRecord held in _catalog.ChecksOfNode(host.Name).Where(static held => held.CheckId != "serfHealth"))
        {
            // It stays if its id belongs to another service now, and that one is refused.
            bool isWanted = host.Model.Checks.Exists(check =>
                Is(held, check) || (check.Id.Equals(held.CheckId, StringComparison.OrdinalIgnoreCase) && IsNamed(check.ServiceId)));
            Assert.True(isWanted || IsNamed(held.CheckId) || IsNamed(held.ServiceId),
                $"left over: check {held.CheckId} of {host.Name}");
        }
    }

    /// <summary>No finding excuses this: a worse status always reaches the catalog.</summary>
    private void VerifyNoGoodNews(WantedCheck check)
    {
        string truth = TruthOf(check);
        // Servers of the last release take no warning from an agent token.
        if (Held(check) is { } held && (world.Catalog.Demotes || truth == CheckStatus.Critical))
            Assert.False(CheckStatus.IsWorse(truth, held.Status), $"stale good news: {check.Id} of {host.Name} is {truth}");
        if (truth == CheckStatus.Critical && _catalog.FindService(host.Name, check.ServiceId) is not null)
        {
            Assert.True(_catalog.ChecksOfInstance(host.Name, check.ServiceId).Any(static each => each.Status == CheckStatus.Critical),
                $"stale good news: {check.ServiceId} of {host.Name} gets calls, though {check.Id} is critical");
        }
    }

    private bool Differs(WantedService service)
    {
        if (_catalog.FindService(host.Name, service.Id) is { } held && (held.Id, held.Port) == (service.Id, service.Port))
            return false;
        Assert.True(IsNamed(service.Id), $"unnamed difference: service {service.Id} of {host.Name}");
        return true;
    }

    private bool Differs(WantedCheck check)
    {
        string? held = Held(check)?.Status;
        if (held == TruthOf(check) || check.IsGivenUp)
            return false;
        // An alias whose token has ended does not see that things are better, and the catalog says what it says.
        if (check.IsAlias && world.Catalog.Callers.CallerOf(check.Token) is null
            && held == host.Agent.Snapshot.Checks[check.Id].Record.Status)
            return false;
        Assert.True(IsNamed(check.Id) || IsNamed(check.ServiceId),
            $"unnamed difference: check {check.Id} of {host.Name} ({check.ServiceId}) is {TruthOf(check)}, not {held ?? "missing"}");
        return true;
    }

    private static bool Is(CheckRecord held, WantedCheck check) => (held.CheckId, held.ServiceId) == (check.Id, check.ServiceId);

    private CheckRecord? Held(WantedCheck check) => _catalog.FindCheck(host.Name, check.Id) is { } held && Is(held, check) ? held : null;

    private bool IsNamed(string id) => _troubles.Exists(trouble => trouble.Text.Contains($"\"{id}\"", StringComparison.OrdinalIgnoreCase));

    private string TruthOf(WantedCheck check)
    {
        if (!check.IsAlias)
            return check.Spec is null ? CheckStatus.Critical : host.Programs[check.Program];
        string target = check.Spec!.AliasService;
        IEnumerable<string> followed = host.Model.Checks
            .Where(other => (other.ServiceId.Length == 0 || other.ServiceId == target) && IsRun(host, other)).Select(TruthOf)
            .Append(host.Model.Services.Exists(service => service.Id == target) ? CheckStatus.Passing : CheckStatus.Critical);
        return followed.Aggregate(static (worst, status) => CheckStatus.IsWorse(status, worst) ? status : worst);
    }
}
