using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Agent;

/// <summary>Local services (http-agent 2.7, 2.9, 2.10).</summary>
internal sealed class ServiceEndpoints(LocalAgent agent, LocalMesh? mesh, AgentMemory? memory)
{
    private const string ContentHashHeader = "X-Consul-Contenthash";
    private const int JitterPart = 16;

    private static readonly TimeSpan s_defaultWait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(10);

    private readonly LocalRights _rights = new(agent);

    public ValueTask ListAsync(ApiRequest request)
    {
        if (!RowFilters.TryRead(request.Query, CatalogSelectors.NodeService, out Filter<ServiceRecord>? filter, out Refusal refusal))
            return request.RefuseAsync(refusal);
        IReadOnlyList<LocalService> services = request.Visible(agent.Snapshot.Services.Values, static (rights, service) => rights.ServiceRead(service.Record.Name));
        return request.RespondFilteredAsync(json =>
        {
            json.BeginObject();
            foreach (LocalService service in services)
            {
                if (!filter.Matches(service.Record))
                    continue;
                json.Name(service.Record.Id);
                AgentJson.Service(json, service, agent.Options.Datacenter);
            }

            json.EndObject();
        });
    }

    public async ValueTask GetAsync(ApiRequest request)
    {
        if (!TryReadWait(request, out TimeSpan wait, out Refusal refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        string id = request.Tail;
        string hash = request.Query.Get("hash");
        LocalService? service = agent.Snapshot.Services.GetValueOrDefault(id);
        if (service is not null)
        {
            request.Require(ReadOf(service));
            service = await new MergedServices(agent, mesh, request.Services.Time).ReadAsync(id, hash, wait + agent.Jitter(wait / JitterPart), request.Token, request.Aborted).ConfigureAwait(false);
            await request.ConfirmCallerAsync().ConfigureAwait(false);
            // A registration may have given the id to a service with another name.
            if (service is not null)
                request.Require(ReadOf(service));
        }

        if (service is null)
        {
            await request.RespondErrorAsync(404, $"unknown service ID: {id}").ConfigureAwait(false);
            return;
        }

        request.SetHeader(ContentHashHeader, service.ContentHash);
        AgentJson.Service(request.BeginJson(), service, agent.Options.Datacenter, service.ContentHash);
        await request.RespondJsonAsync().ConfigureAwait(false);
    }

    public async ValueTask RegisterAsync(ApiRequest request)
    {
        if (await JsonBody.DecodeOrRefuseAsync(request, AgentBodies.ReadService).ConfigureAwait(false) is not { } definition)
            return;
        if (ServiceRegisterRules.Refusal(definition) is { } refusal)
        {
            await request.RespondErrorAsync(400, refusal).ConfigureAwait(false);
            return;
        }

        await _rights.RequireRegistrationAsync(request, definition).ConfigureAwait(false);
        if ((PatchProblem(request, definition) ?? PatchProblem(request, Sidecar.Of(definition))) is { } broken)
        {
            await request.RespondErrorAsync(400, $"Validation failed: {broken}").ConfigureAwait(false);
            return;
        }

        string id = definition.Service.Id.Length > 0 ? definition.Service.Id : definition.Service.Name;
        bool replaces = agent.Snapshot.Services.ContainsKey(id);
        if (await RegistrationMemory.RefuseIfFullAsync(request, memory, replaces).ConfigureAwait(false))
            return;
        bool replaceExistingChecks = request.Query.TryGet("replace-existing-checks", out string? replace) && replace is "" or "true";
        AgentRefusal? answer = await agent.RegisterServiceAsync(definition, RequestToken.Of(request), replaceExistingChecks, request.Aborted).ConfigureAwait(false);
        await AgentRoom.AnswerAsync(request, answer).ConfigureAwait(false);
    }

    public async ValueTask DeregisterAsync(ApiRequest request)
    {
        _rights.RequireService(request, request.Tail);
        await AgentRoom.AnswerAsync(request, await agent.DeregisterServiceAsync(request.Tail, request.Aborted).ConfigureAwait(false)).ConfigureAwait(false);
    }

    public async ValueTask MaintenanceAsync(ApiRequest request)
    {
        string id = request.Tail;
        Refusal refusal = new(400, "Missing service ID");
        if (id.Length == 0 || !AgentRoom.TryReadMaintenance(request, out bool enable, out string reason, out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        _rights.RequireService(request, id);
        AgentRefusal? answer = await agent.SetServiceMaintenanceAsync(id, enable, reason, RequestToken.Of(request), request.Aborted).ConfigureAwait(false);
        await AgentRoom.AnswerAsync(request, answer).ConfigureAwait(false);
    }

    private string? PatchProblem(ApiRequest request, ServiceDefinition? definition)
    {
        if (definition?.Service.Proxy is null)
            return null;
        ServiceRecord service = Registration.Service(definition.Service, agent.Options.NodeName);
        ServiceRecord? before = agent.Snapshot.FindServiceIgnoringCase(service.Id)?.Record;
        return ProxyPatch.FirstProblem(ProxyPatch.AddedBy(service, before), request.Options.PatchProblem);
    }

    private static AclRight ReadOf(LocalService service) => new(AclResource.Service, AclLevel.Read, service.Record.Name);

    /// <summary>The wait, which counts without an index here; the index is looked at and then not used.</summary>
    private static bool TryReadWait(ApiRequest request, out TimeSpan wait, out Refusal refusal)
    {
        refusal = default;
        long waitNs = 0;
        string waitText = request.Query.Get("wait");
        string indexText = request.Query.Get("index");
        if (waitText.Length > 0 && !GoDuration.TryParse(waitText, out waitNs, out _))
            refusal = new Refusal(400, "Invalid wait time");
        else if (indexText.Length > 0 && !GoStrconv.TryParseUint(indexText, out _, out _))
            refusal = new Refusal(400, "Invalid index");
        TimeSpan given = GoDuration.ToTimeSpan(waitNs);
        wait = given <= TimeSpan.Zero ? s_defaultWait : given > s_longestWait ? s_longestWait : given;
        return refusal.Text is null;
    }
}
