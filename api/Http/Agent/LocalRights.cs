using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Http.Agent;

/// <summary>Rights to change the services and checks of this agent (acl 7). All methods throw <see cref="PermissionDeniedException"/>, answered with 403.</summary>
internal sealed class LocalRights(LocalAgent agent)
{
    /// <summary>Requires the right to change a registered service. An unknown one passes, because its 404 precedes a 403.</summary>
    public void RequireService(ApiRequest request, string id)
    {
        if (agent.Snapshot.Services.TryGetValue(id, out LocalService? service))
            request.Caller.RefuseIfMissing(CatalogRights.OfService(request.Caller.Authorizer, service.Record.Name));
    }

    /// <summary>The same for a check.</summary>
    public void RequireCheck(ApiRequest request, string id)
    {
        if (agent.Snapshot.Checks.TryGetValue(id, out LocalCheck? check))
            request.Caller.RefuseIfMissing(CatalogRights.OfCheck(request.Caller.Authorizer, check.Record));
    }

    /// <summary>Requires the rights to register a check, and to replace the one with its id. For an unknown service, 404 precedes a 403.</summary>
    public void RequireRegistration(ApiRequest request, CheckSpec spec)
    {
        CheckRecord check = Registration.Check(spec, agent.Options.NodeName);
        if (check.ServiceId.Length == 0)
            request.Caller.RefuseIfMissing(CatalogRights.OfCheck(request.Caller.Authorizer, check));
        else if (agent.Snapshot.Services.ContainsKey(check.ServiceId))
            RequireService(request, check.ServiceId);
        else
            return;
        RequireReplacement(request.Caller, check.CheckId);
    }

    /// <summary>Requires the rights to register a service, and its sidecar. If the sidecar has its own token, that needs the right to it.</summary>
    public async ValueTask RequireRegistrationAsync(ApiRequest request, ServiceDefinition definition)
    {
        RequireRegistration(request.Caller, definition);
        if (Sidecar.Of(definition) is not { } sidecar)
            return;
        Caller caller = sidecar.Token.Length > 0 && request.Services.Callers is { } callers
            ? await callers.ResolveAsync(sidecar.Token, request.Aborted).ConfigureAwait(false)
            : request.Caller;
        RequireRegistration(caller, sidecar);
    }

    private void RequireRegistration(Caller caller, ServiceDefinition definition)
    {
        if (ReferenceEquals(caller.Authorizer, Authorizer.Everything))
            return;
        ServiceRecord service = Registration.Service(definition.Service, agent.Options.NodeName);
        caller.RefuseIfMissing(CatalogRights.OfService(caller.Authorizer, service, ReplacedBy(service)));
        // A check takes the place of the one with its id, whatever service that belongs to.
        foreach ((CheckRecord check, _) in Registration.ServiceChecks(service, definition.Checks))
            RequireReplacement(caller, check.CheckId);
    }

    /// <summary>
    /// What the catalog has under the id of a service, where ids are the same whatever the case of their letters. The agent deregisters with its own token, so it must not
    /// register an id for somebody who may not replace what is there.
    /// </summary>
    private ServiceRecord? ReplacedBy(ServiceRecord service) =>
        IsSame(service.Id, ServiceRecord.OfServers)
            ? new ServiceRecord { Id = service.Id, Name = ServiceRecord.OfServers }
            : agent.Snapshot.FindServiceIgnoringCase(service.Id)?.Record;

    /// <summary>The same for a check. The servers write the health of the node itself.</summary>
    private void RequireReplacement(Caller caller, string id)
    {
        if (IsSame(id, MemberReconciliation.SerfCheckId))
            caller.RefuseIfMissing(CatalogRights.OfNode(caller.Authorizer, agent.Options.NodeName));
        else if (agent.Snapshot.FindCheckIgnoringCase(id) is { } check)
            caller.RefuseIfMissing(CatalogRights.OfCheck(caller.Authorizer, check.Record));
    }

    private static bool IsSame(string id, string other) => id.Equals(other, StringComparison.OrdinalIgnoreCase);
}
