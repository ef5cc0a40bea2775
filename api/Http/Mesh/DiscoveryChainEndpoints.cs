using Praetor.Api.Http.Pipeline;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Chains;

namespace Praetor.Api.Http.Mesh;

/// <summary><c>/v1/discovery-chain/NAME</c> (mesh 5). Stateless.</summary>
public static class DiscoveryChainEndpoints
{
    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        // GET /v1/discovery-chain/: Returns the routes, splits and targets that calls to a service follow.
        routes.Map("GET", "/v1/discovery-chain/", static request => AnswerAsync(request, ChainOverrides.None), RouteRules.State);
        // POST /v1/discovery-chain/: Returns the discovery chain of a service with some settings overridden.
        routes.Map("POST", "/v1/discovery-chain/", PostAsync, RouteRules.State.Repeatable());
    }

    private static async ValueTask PostAsync(ApiRequest request)
    {
        (bool isRead, ChainOverrides overrides) = await JsonBody.ReadAsync(request, "Request decoding failed", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        if (overrides.MeshGatewayMode is "" or "none" or "local" or "remote")
            await AnswerAsync(request, overrides).ConfigureAwait(false);
        else
            await request.RespondErrorAsync(400, "Invalid OverrideMeshGateway.Mode parameter").ConfigureAwait(false);
    }

    private static ValueTask AnswerAsync(ApiRequest request, ChainOverrides overrides)
    {
        if (request.Tail.Length == 0)
            return request.RespondErrorAsync(400, "Missing chain name");
        string datacenter = request.Query.Get("compile-dc");
        return new DiscoveryChainQuery(request.Tail, datacenter.Length > 0 ? datacenter : request.Options.Datacenter, overrides).AnswerAsync(request);
    }

    /// <summary>Reads the overrides. Other members are ignored.</summary>
    private static ChainOverrides Read(ref GoJsonReader json)
    {
        string mode = "", protocol = "";
        long timeoutNs = 0;
        if (!json.BeginObject())
            return ChainOverrides.None;
        while (json.NextField(out string name))
        {
            switch (name)
            {
                case "overridemeshgateway" or "override_mesh_gateway":
                    mode = JsonBody.FindField(ref json, "mode");
                    break;
                case "overrideprotocol" or "override_protocol":
                    protocol = json.ReadString();
                    break;
                case "overrideconnecttimeout" or "override_connect_timeout":
                    timeoutNs = json.ReadDurationNs();
                    break;
                default:
                    json.SkipValue();
                    break;
            }
        }

        return new ChainOverrides(mode, protocol, timeoutNs);
    }
}
