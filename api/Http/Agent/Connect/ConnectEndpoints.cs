using System.Globalization;
using Praetor.Api.Http.Connect;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Http.Agent.Connect;

/// <summary>Roots and certificates for the services on this node: <c>/v1/agent/connect/</c> (mesh 1.3, 1.5). Thread-safe.</summary>
internal sealed class ConnectEndpoints(LocalMesh mesh)
{
    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes, LocalMesh mesh)
    {
        var endpoints = new ConnectEndpoints(mesh);
        RouteRules read = RouteRules.Agent with { HasReadParameters = true };
        // GET /v1/agent/connect/ca/roots: Returns the root certificates of the mesh from this agent's cache.
        routes.Map("GET", "/v1/agent/connect/ca/roots", endpoints.RootsAsync, read with { IsPublic = true, HasDatacenter = true });
        // GET /v1/agent/connect/ca/leaf/: Returns a certificate and a private key for a service.
        routes.Map("GET", "/v1/agent/connect/ca/leaf/", endpoints.LeafAsync, read);
        // POST /v1/agent/connect/authorize: Tells whether the intentions let a client connect to a service.
        routes.Map("POST", "/v1/agent/connect/authorize", new AuthorizeEndpoint(mesh.Decisions).AnswerAsync, RouteRules.Agent);
    }

    private async ValueTask RootsAsync(ApiRequest request)
    {
        CachedRead<TrustedRoots> read = await mesh.Answers.ReadAsync(TrustedRoots.Topic, "", request.ReadOptions.Index, WaitOf(request),
            request.Aborted).ConfigureAwait(false);
        if (read.Answer.Value is not { } roots)
        {
            await request.RespondErrorAsync(read.Answer.Status, read.Answer.Text).ConfigureAwait(false);
            return;
        }

        request.SetMetadata(read.Answer.Index, default, effectiveConsistency: false);
        request.SetCacheHeaders(read.IsCached ? read.Age : null);
        await request.RespondJsonAsync(roots.Authority is { } authority
            ? json => AuthorityJson.Write(json, authority, authority.ActiveRoot!)
            : json => json.Raw(roots.Json.Span)).ConfigureAwait(false);
    }

    private async ValueTask LeafAsync(ApiRequest request)
    {
        string service = request.Tail;
        if (service.Length == 0)
        {
            await request.RespondErrorAsync(500, "URI must be either service, agent, server, or kind").ConfigureAwait(false);
            return;
        }

        // The answer has a private key, so every reader needs the right, not only the one for whom the certificate is signed.
        request.Require(new AclRight(AclResource.Service, AclLevel.Write, service));
        CachedRead<LeafCertificate> read = await mesh.Leaves
            .ReadAsync(service, request.Token, request.ReadOptions.Index, WaitOf(request), request.Aborted).ConfigureAwait(false);
        if (read.Answer.Value is not { } leaf)
        {
            await request.RespondErrorAsync(read.Answer.Status, read.Answer.Text).ConfigureAwait(false);
            return;
        }

        await request.ConfirmCallerAsync().ConfigureAwait(false);
        request.SetHeader(HeaderNames.Index, leaf.Index.ToString(CultureInfo.InvariantCulture));
        request.SetCacheHeaders(read.IsCached ? read.Age : null);
        await request.RespondJsonAsync(json => Write(json, leaf)).ConfigureAwait(false);
    }

    /// <summary>Reads from the cache wait longer than others unless the client says how long.</summary>
    private static TimeSpan WaitOf(ApiRequest request)
    {
        TimeSpan wait = request.Query.HasValue("wait") ? request.ReadOptions.Wait : ResponseCache.MaxWait;
        return wait + request.Services.NextJitter(wait);
    }

    private static void Write(GoJsonWriter json, LeafCertificate leaf)
    {
        json.BeginObject();
        json.Member("SerialNumber"u8, leaf.SerialNumber);
        json.Member("CertPEM"u8, leaf.Chain);
        json.Member("PrivateKeyPEM"u8, leaf.PrivateKey);
        json.Member("Service"u8, leaf.Service);
        json.Member("ServiceURI"u8, leaf.Uri);
        json.Member("ValidAfter"u8, GoTime.Format(leaf.ValidAfter));
        json.Member("ValidBefore"u8, GoTime.Format(leaf.ValidBefore));
        json.Member("CreateIndex"u8, leaf.Index);
        json.Member("ModifyIndex"u8, leaf.Index);
        json.EndObject();
    }
}
