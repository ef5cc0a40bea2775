using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Api.Shapes;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Replication;

namespace Praetor.Api.Http.Mesh;

/// <summary>The mesh gateways of all datacenters: <c>/v1/internal/federation-state*</c> (mesh 11). Stateless.</summary>
public static class FederationStateEndpoints
{
    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        RouteRules read = RouteRules.State.Needing(AclResource.Operator, AclLevel.Read);
        // GET /v1/internal/federation-states: Lists the federation state of each datacenter.
        routes.Map("GET", "/v1/internal/federation-states", new StatesQuery(All).AnswerAsync, read);
        // GET /v1/internal/federation-states/mesh-gateways: Lists the mesh gateways of each datacenter.
        routes.Map("GET", "/v1/internal/federation-states/mesh-gateways", new StatesQuery(Gateways).AnswerAsync, RouteRules.State);
        // GET /v1/internal/federation-state/: Reads the federation state of a datacenter.
        routes.Map("GET", "/v1/internal/federation-state/", static request => request.Tail is { Length: > 0 } datacenter
            ? new StatesQuery((root, json) => One(root, json, datacenter)).AnswerAsync(request)
            : request.RespondErrorAsync(400, "Missing datacenter name"), read);
    }

    private static ReadOutcome All(StateRoot root, GoJsonWriter json)
    {
        json.List(root.FederationStates.ByDatacenter.Values, Write);
        return ReadOutcome.Found;
    }

    private static ReadOutcome One(StateRoot root, GoJsonWriter json, string datacenter)
    {
        if (!root.FederationStates.ByDatacenter.TryGetValue(datacenter, out FederationState? state))
            return ReadOutcome.NotFoundEmpty;
        json.BeginObject();
        json.Name("State"u8);
        Write(json, state);
        json.EndObject();
        return ReadOutcome.Found;
    }

    private static ReadOutcome Gateways(StateRoot root, GoJsonWriter json)
    {
        json.BeginObject();
        foreach (FederationState state in root.FederationStates.ByDatacenter.Values)
            WriteIfAny(json, state.Datacenter, state.VisibleIn(root));
        json.EndObject();
        return ReadOutcome.Found;
    }

    private static void Write(GoJsonWriter json, FederationState state)
    {
        json.BeginObject();
        json.Member("Datacenter"u8, state.Datacenter);
        WriteIfAny(json, "MeshGateways", state.MeshGateways);
        json.Member("UpdatedAt"u8, GoTime.Format(new DateTimeOffset(state.UpdatedAt)));
        json.Member("PrimaryModifyIndex"u8, state.PrimaryModifyIndex);
        json.Member("CreateIndex"u8, state.CreateIndex);
        json.Member("ModifyIndex"u8, state.ModifyIndex);
        json.EndObject();
    }

    private static void WriteIfAny(GoJsonWriter json, string name, ServiceInstance[] gateways)
    {
        if (gateways.Length == 0)
            return;
        json.Name(name);
        json.List(gateways, CatalogJson.CheckServiceNode);
    }

    private sealed class StatesQuery(Func<StateRoot, GoJsonWriter, ReadOutcome> render) : BlockingQuery
    {
        public override WatchTopic Topic => WatchTopic.Table(WatchTable.FederationStates);

        public override long IndexOf(StateRoot root) => root.FederationStates.Index;

        public override object ContentOf(StateRoot root) => HashOfBody(root);

        public override ReadOutcome Render(StateRoot root, GoJsonWriter json) => render(root, json);
    }
}
