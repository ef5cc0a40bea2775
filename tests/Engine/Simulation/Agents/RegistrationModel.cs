using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Tests.Simulation.Agents;

/// <summary>A service that a user has registered.</summary>
internal sealed record WantedService(string Id, int Port, string Token, bool IsOfFile);

/// <summary>A check that a user has registered; without a definition it is maintenance. An empty service is the node.</summary>
internal sealed record WantedCheck(string Id, string ServiceId, CheckSpec? Spec, string Token, bool IsOfFile)
{
    /// <summary>The program that it looks at, or that sends its signs of life. Empty for an alias and for maintenance.</summary>
    public string Program => Spec?.Notes ?? "";

    /// <summary>Another service has taken its id, and its own service has been given other checks since.</summary>
    public bool IsGivenUp { get; init; }

    public bool IsAlias => Spec is { AliasService.Length: > 0 };
}

/// <summary>What users have asked of one agent. Unlike the agent, it keeps a check whose id another service has taken.</summary>
internal sealed class RegistrationModel
{
    public List<WantedService> Services { get; } = [];

    public List<WantedCheck> Checks { get; } = [];

    public void Put(ServiceDefinition definition, string token, bool isOfFile)
    {
        string id = definition.Service.Id;
        Services.RemoveAll(service => service.Id == id);
        Services.Add(new WantedService(id, definition.Service.Port, token, isOfFile));
        foreach (CheckSpec spec in definition.Checks)
            Put(new WantedCheck(spec.CheckId, id, spec, token, isOfFile));
    }

    public void Put(WantedCheck check)
    {
        Checks.RemoveAll(other => other.Id == check.Id && other.ServiceId == check.ServiceId);
        Checks.Add(check);
    }

    /// <summary>A new registration is how a user mends the loss of a check. That of a file returns with the next start or reload.</summary>
    public void GiveUp(Predicate<WantedCheck> isLost)
    {
        foreach (WantedCheck lost in Checks.FindAll(isLost))
        {
            Checks.Remove(lost);
            if (lost.IsOfFile)
                Checks.Add(lost with { IsGivenUp = true });
        }
    }

    public void RemoveService(string id)
    {
        Services.RemoveAll(service => service.Id == id);
        Checks.RemoveAll(check => check.ServiceId == id);
    }

    public void SetFiles(AgentDefinitions files)
    {
        Services.RemoveAll(static service => service.IsOfFile);
        Checks.RemoveAll(static check => check.IsOfFile);
        foreach (ServiceDefinition definition in files.Services)
            Put(definition, definition.Token, isOfFile: true);
        foreach (CheckSpec spec in files.Checks)
            Put(new WantedCheck(spec.CheckId, "", spec, spec.Token, IsOfFile: true));
        Checks.RemoveAll(check => check.ServiceId.Length > 0 && !Services.Exists(service => service.Id == check.ServiceId));
    }

    public void ForgetRequests()
    {
        Services.RemoveAll(static service => !service.IsOfFile);
        Checks.RemoveAll(static check => !check.IsOfFile);
    }
}
