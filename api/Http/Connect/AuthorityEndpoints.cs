using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Http.Connect;

/// <summary>The certificate authority of the mesh: <c>/v1/connect/ca/</c> (mesh 1.3), and how agents have certificates signed. Stateless.</summary>
internal static class AuthorityEndpoints
{
    private const int MaxBodyBytes = 512 * 1024;

    /// <summary>A request in PEM has a third more characters than bytes.</summary>
    private const int MaxCsrBytes = 32 * 1024;

    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        RouteRules settings = RouteRules.State.Needing(AclResource.Operator, AclLevel.Write);
        // GET /v1/connect/ca/roots: Returns the root certificates of the mesh.
        routes.Map("GET", "/v1/connect/ca/roots", RootsAsync, RouteRules.Read with { IsPublic = true });
        // GET /v1/connect/ca/configuration: Reads the settings of the certificate authority.
        routes.Map("GET", "/v1/connect/ca/configuration", GetConfigurationAsync, settings);
        // PUT /v1/connect/ca/configuration: Changes the settings of the certificate authority, which can rotate its root.
        routes.Map("PUT", "/v1/connect/ca/configuration", PutConfigurationAsync, settings);
        // DELETE /v1/connect/ca/trust: Stops trusting the earlier roots of the mesh.
        routes.Map("DELETE", "/v1/connect/ca/trust", DropRootsAsync, settings);
        // PUT /v1/internal/connect/sign: Signs a certificate request of an agent, a service or a gateway.
        routes.Map("PUT", "/v1/internal/connect/sign", SignAsync, RouteRules.State);
    }

    /// <summary>Reads the certificate request in the body, as DER.</summary>
    /// <exception cref="SigningRefusedException">There is none.</exception>
    public static async ValueTask<byte[]> ReadCsrAsync(ApiRequest request) =>
        await request.Body.ReadAsync(MaxCsrBytes).ConfigureAwait(false) is { } body && FromPem(Encoding.ASCII.GetString(body)) is { } found
            ? found
            : throw new SigningRefusedException("CSR is not a certificate request in PEM form") { IsMalformed = true };

    private static async ValueTask RootsAsync(ApiRequest request)
    {
        bool isPem = false;
        if (request.Query.Get("pem") is { Length: > 0 } given && !GoStrconv.TryParseBool(given, out isPem, out _))
        {
            await request.RespondErrorAsync(400, "The 'pem' query parameter must be a boolean value").ConfigureAwait(false);
            return;
        }

        if (!isPem)
        {
            await new RootsQuery().AnswerAsync(request).ConfigureAwait(false);
            return;
        }

        CertificateAuthority authority = (await request.ReadStateAsync().ConfigureAwait(false)).CertificateAuthority;
        if (authority.ActiveRoot is null)
            await request.RespondErrorAsync(500, AuthorityJson.NotReady).ConfigureAwait(false);
        else
            await request.SendAsync(200, "application/pem-certificate-chain", Encoding.ASCII.GetBytes(string.Concat(authority.Roots.SelectMany(static root => root.Intermediates.Prepend(root.Certificate))))).ConfigureAwait(false);
    }

    private static async ValueTask GetConfigurationAsync(ApiRequest request)
    {
        StateRoot root = await request.ReadStateAsync().ConfigureAwait(false);
        bool reveals = request.Options.Config.Mesh.RevealsCaSecrets;
        if (root.CertificateAuthority.Configuration is { } configuration)
            await request.RespondJsonAsync(json => AuthorityJson.Write(json, configuration, reveals)).ConfigureAwait(false);
        else
            await request.RespondErrorAsync(500, AuthorityJson.NotReady).ConfigureAwait(false);
    }

    private static async ValueTask PutConfigurationAsync(ApiRequest request)
    {
        (bool isRead, ConfigurationBody body) = await JsonBody.DecodeAsync(
            request, JsonBody.DecodeFailed, ConfigurationBody.Read, MaxBodyBytes, explainsNamespace: true).ConfigureAwait(false);
        if (!isRead)
            return;
        // No provider keeps a state that clients see.
        if (body.HasState)
        {
            await request.RespondErrorAsync(400, "Provider State is read-only. It must be omitted or identical to the current value").ConfigureAwait(false);
            return;
        }

        await request.Services.Authority.ConfigureAsync(
            stored => new AuthorityConfiguration(body.Provider, AuthoritySettings.FromClient(body.Settings, stored is null ? default : stored.Settings.Span), body.ForceWithoutCrossSigning),
            request.Caller.AccessorId, CancellationToken.None).ConfigureAwait(false);
        await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    private static async ValueTask DropRootsAsync(ApiRequest request)
    {
        await request.Services.Authority.DropRootsAsync(request.Query.Has("replace"), request.Caller.AccessorId, CancellationToken.None)
            .ConfigureAwait(false);
        await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    /// <summary>Signs the certificate of an agent or of one of its services. The body is the request in PEM.</summary>
    private static async ValueTask SignAsync(ApiRequest request)
    {
        try
        {
            byte[] csr = await ReadCsrAsync(request).ConfigureAwait(false);
            IssuedCertificate issued = await request.Services.Issuer.SignAsync(csr, request.Caller, request.ClientGone).ConfigureAwait(false);
            request.Own?.Certificate = issued;
            await request.RespondJsonAsync(json => AuthorityJson.Write(json, issued)).ConfigureAwait(false);
        }
        catch (SigningRefusedException refused)
        {
            request.Own?.Failure ??= refused.HasWrongNames ? FailureKind.WrongNames : FailureKind.Unspecified;
            await request.RespondErrorAsync(refused.IsRateLimit ? 429 : refused.IsMalformed ? 400 : 500, refused.Message).ConfigureAwait(false);
        }
    }

    private static byte[]? FromPem(string pem)
    {
        if (!PemEncoding.TryFind(pem, out PemFields fields) || !pem[fields.Label].EndsWith("CERTIFICATE REQUEST", StringComparison.Ordinal))
            return null;
        return Base64.DecodeFromChars(pem.AsSpan(fields.Base64Data));
    }

    /// <summary>The body of a change.</summary>
    private sealed record ConfigurationBody(string Provider, SortedList<string, object?>? Settings, bool HasState, bool ForceWithoutCrossSigning)
    {
        /// <exception cref="GoJsonException">Malformed, or with an unknown field.</exception>
        public static ConfigurationBody Read(ReadOnlySpan<byte> bytes)
        {
            var body = new ConfigurationBody("", null, false, false);
            var json = new GoJsonReader(bytes);
            if (!json.BeginObject())
                return body;
            while (json.NextField(out string name))
            {
                switch (name)
                {
                    case "provider":
                        body = body with { Provider = json.ReadString() };
                        break;
                    case "config":
                        body = body with { Settings = ReadObject(ref json, "map[string]interface {}") };
                        break;
                    case "state":
                        body = body with { HasState = json.ReadStringMap() is { Count: > 0 } };
                        break;
                    case "forcewithoutcrosssigning" or "force_without_cross_signing":
                        body = body with { ForceWithoutCrossSigning = json.ReadBool() };
                        break;
                    case "createindex" or "modifyindex":
                        // What a client has read may be written back.
                        json.SkipValue();
                        break;
                    default:
                        json.UnknownField();
                        break;
                }
            }

            return body;
        }

        private static SortedList<string, object?>? ReadObject(ref GoJsonReader json, string type) => json.ReadAny() switch
        {
            null => null,
            SortedList<string, object?> members => members,
            _ => throw new GoJsonException($"json: cannot unmarshal value into Go struct field CAConfiguration.Config of type {type}"),
        };
    }
}
