using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Runtime.Peering;

namespace Praetor.Api.Http.Peering;

/// <summary>Cluster peering (mesh 10). It is always that of this datacenter (datacenters 2.6). Stateless.</summary>
internal static class PeeringEndpoints
{
    private const int MaxBodyBytes = 512 * 1024;
    private const string NoName = "Must specify a name to fetch.";

    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        RouteRules here = RouteRules.State with { HasDatacenter = false };
        RouteRules read = here.Needing(AclResource.Peering, AclLevel.Read), write = here.Needing(AclResource.Peering, AclLevel.Write);
        // POST /v1/peering/token: Creates the token with which another cluster can peer with this one.
        routes.Map("POST", "/v1/peering/token", static request => CreateAsync(request, isDialer: false), write);
        // POST /v1/peering/establish: Peers with the cluster that has created a peering token.
        routes.Map("POST", "/v1/peering/establish", static request => CreateAsync(request, isDialer: true), write);
        // GET /v1/peering/: Reads a peering.
        routes.Map("GET", "/v1/peering/",
            PathName.Required(NoName, static request => new PeeringsQuery(request.Tail).AnswerAsync(request)), read);
        // DELETE /v1/peering/: Ends a peering.
        routes.Map("DELETE", "/v1/peering/", PathName.Required(NoName, DeleteAsync), write);
        // GET /v1/peerings: Lists the peerings.
        routes.Map("GET", "/v1/peerings", static request => new PeeringsQuery(null).AnswerAsync(request), read);
        // GET /v1/imported-services: Lists the services that peers export to this cluster.
        routes.Map("GET", "/v1/imported-services", ImportedServicesQuery.ReadAsync, RouteRules.Read);
    }

    private static async ValueTask DeleteAsync(ApiRequest request)
    {
        await request.Services.Peerings.DeleteAsync(request.Tail, CancellationToken.None).ConfigureAwait(false);
        await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    private static async ValueTask CreateAsync(ApiRequest request, bool isDialer)
    {
        (bool isRead, Body body) = await JsonBody.DecodeAsync(request, "Body decoding failed",
            bytes => Body.Read(bytes, isDialer), MaxBodyBytes, explainsNamespace: true).ConfigureAwait(false);
        if (!isRead)
            return;
        if (body.Name.Length == 0 || (isDialer && body.Token.Length == 0))
        {
            string field = body.Name.Length == 0 ? "PeerName" : "PeeringToken";
            string step = isDialer ? "establishing a peering" : "generating a new peering token";
            await request.RespondErrorAsync(400, $"{field} is required in the payload when {step}.").ConfigureAwait(false);
            return;
        }

        try
        {
            if (body.Partition is not ("" or "default"))
                throw new PeeringException("Partitions are a Consul Enterprise feature");
            string token = "";
            // A client that hangs up must not leave a used secret without its result.
            if (isDialer)
                await request.Services.Peerings.EstablishAsync(body.Name, body.Meta, body.Token, CancellationToken.None).ConfigureAwait(false);
            else
                token = await request.Services.Peerings.GenerateTokenAsync(body.Name, body.Meta, body.Addresses ?? [], CancellationToken.None).ConfigureAwait(false);
            await request.RespondObjectAsync(json => json.MemberIfNotEmpty("PeeringToken"u8, token)).ConfigureAwait(false);
        }
        catch (PeeringException refused)
        {
            await request.RespondErrorAsync(refused.IsDenied ? 403 : 500, refused.Message).ConfigureAwait(false);
        }
    }

    private sealed record Body(string Name = "", string Token = "", string Partition = "", SortedList<string, string>? Meta = null, string[]? Addresses = null)
    {
        /// <exception cref="GoJsonException">Malformed, or with an unknown field.</exception>
        public static Body Read(ReadOnlySpan<byte> bytes, bool isDialer)
        {
            var body = new Body();
            var json = new GoJsonReader(bytes);
            for (bool isObject = json.BeginObject(); isObject && json.NextField(out string name);)
            {
                switch (name)
                {
                    case "peername": body = body with { Name = json.ReadString() }; break;
                    case "partition": body = body with { Partition = json.ReadString() }; break;
                    case "meta": body = body with { Meta = json.ReadStringMap() }; break;
                    case "peeringtoken" when isDialer: body = body with { Token = json.ReadString() }; break;
                    case "serverexternaladdresses" when !isDialer: body = body with { Addresses = json.ReadStringList() }; break;
                    default: json.UnknownField(); break;
                }
            }

            return body;
        }
    }
}
