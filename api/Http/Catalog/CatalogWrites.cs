using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Leases;
using Praetor.Runtime;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Catalog;

/// <summary>
/// catalog/register and catalog/deregister (http-agent 5.2, 5.3). What would change nothing is answered without a log entry, unless it renews a lease. No state.
/// </summary>
internal static class CatalogWrites
{
    public static async ValueTask RegisterAsync(ApiRequest request)
    {
        if (await ReadAsync(request, CatalogBodies.ReadRegister, static body => (body.Datacenter, body.Refusal())).ConfigureAwait(false) is not { } given)
            return;
        RegisterRequest registration = given.ToRequest(request.Options.Datacenter);
        if (request.Query.HasValue("ttl"))
            await request.RespondErrorAsync(400, "A registration cannot have a ttl: use the field Lease").ConfigureAwait(false);
        else if (given.LeaseMs is > 0 and int ttlMs)
            await WriteAsync(request, new RegisterLeased(ttlMs, registration), static _ => false, registration).ConfigureAwait(false);
        else
            await WriteAsync(request, registration, catalog => catalog.IsUnchangedBy(registration), registration).ConfigureAwait(false);
    }

    public static async ValueTask DeregisterAsync(ApiRequest request)
    {
        if (await ReadAsync(request, CatalogBodies.ReadDeregister, static body => (body.Datacenter, body.Refusal())).ConfigureAwait(false) is not { } given)
            return;
        // Nothing is imported from a peer here, so nothing of a peer can go.
        await WriteAsync(request, given.Request, catalog => given.PeerName.Length > 0 || catalog.IsUnchangedBy(given.Request)).ConfigureAwait(false);
    }

    /// <summary>Reads the body; null if the request was answered with a refusal, or by the datacenter that the body names.</summary>
    private static async ValueTask<T?> ReadAsync<T>(
        ApiRequest request, DecodeBody<T> decode, Func<T, (string Datacenter, string? Refusal)> facts) where T : class
    {
        if (await JsonBody.DecodeOrRefuseAsync(request, decode, explainsNamespace: true).ConfigureAwait(false) is not { } given)
            return null;
        (string datacenter, string? refused) = facts(given);
        if (request.Services.Datacenters is { } others && others.IsElsewhere(request, datacenter))
            await others.ForwardReadAsync(request, datacenter).ConfigureAwait(false);
        else if (!request.TryReachDatacenter(datacenter, out Refusal refusal))
            await request.RefuseAsync(refusal).ConfigureAwait(false);
        else if (refused is not null)
            await request.RespondErrorAsync(500, refused).ConfigureAwait(false);
        else
            return given;
        return null;
    }

    private static async ValueTask WriteAsync<T>(ApiRequest request, T command, Func<CatalogTables, bool> isUnchanged,
        RegisterRequest? registration = null) where T : IClientCommand<T>
    {
        ServerRuntime runtime = request.Services.Runtime;
        StateRoot root = await runtime.ReadAsync(ReadConsistency.Default, request.Aborted).ConfigureAwait(false);
        string? refusal = null;
        if (registration is { Service: { Proxy: not null } service })
        {
            request.Caller.RefuseIfMissing(command.MissingRight(request.Caller.Authorizer, root));
            ServiceRecord? before = root.Catalog.FindService(registration.Node.Name, service.Id);
            refusal = ProxyPatch.FirstProblem(ProxyPatch.AddedBy(service, before), request.Options.PatchProblem);
        }

        refusal ??= await ServerCatalogAccess.WriteAsync(runtime, root, request.Caller, command, isUnchanged, CancellationToken.None)
            .ConfigureAwait(false);
        if (refusal is not null)
            await request.RespondErrorAsync(500, refusal).ConfigureAwait(false);
        else
            await request.RespondTrueAsync().ConfigureAwait(false);
    }
}
