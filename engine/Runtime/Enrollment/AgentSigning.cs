using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Enrollment;

/// <summary>Creates the first certificate and the token of client agents (datacenters 7). Thread-safe.</summary>
/// <param name="server">The server.</param>
/// <param name="issuer">Signs certificates.</param>
/// <param name="time">Clock.</param>
public sealed class AgentSigning(ServerRuntime server, CertificateIssuer issuer, TimeProvider time)
{
    /// <summary>Returns the trust domain, and a certificate if the request asks for one.</summary>
    /// <exception cref="PermissionDeniedException">The caller has no right to the node.</exception>
    /// <exception cref="SigningRefusedException">The request asks for another identity, or the authority cannot sign now.</exception>
    public async Task<EnrollmentAnswer> SignAsync(EnrollmentRequest request, Caller caller, CancellationToken cancellation)
    {
        caller.RefuseIfMissing(caller.Authorizer.Missing(new AclRight(AclResource.Node, AclLevel.Write, request.Node)));
        if (server.Root.CertificateAuthority.TrustDomain is not { Length: > 0 } trustDomain)
            throw new SigningRefusedException("CA is uninitialized and unable to sign certificates yet");
        if (request.Csr.IsEmpty)
            return new EnrollmentAnswer(trustDomain);
        byte[] csr = request.Csr.ToArray();
        // The issuer would also sign the identity of a service.
        if (!SpiffeId.TryParse(SigningRequest.Parse(csr).Uri, out SpiffeId? identity, out _) || identity.Kind != IdentityKind.Agent)
            throw new SigningRefusedException("SPIFFE ID is not an Agent ID");
        if (identity.Name != request.Node)
            throw new SigningRefusedException($"Spiffe ID agent name ({identity.Name}) of the certificate signing request is not for the correct node ({request.Node})");
        return new EnrollmentAnswer(trustDomain, (await issuer.SignAsync(csr, caller, cancellation).ConfigureAwait(false)).Chain);
    }

    /// <summary>Creates a local token with the identity of a node, and returns its secret. The caller must have verified the intro token.</summary>
    /// <exception cref="IOException">The state refuses the token.</exception>
    public async Task<string> CreateTokenAsync(string node, CancellationToken cancellation)
    {
        var token = new AclToken
        {
            AccessorId = Guid.NewGuid().ToString(),
            SecretId = Guid.NewGuid().ToString(),
            Description = $"Auto Config Token for Node {GoQuote.Quote(node)}",
            IsLocal = true,
            NodeIdentities = [new NodeIdentity(node, server.Datacenter)],
            CreateTime = time.GetUtcNow(),
        };
        CommandResult result = await server.ProposeAsync(new SetToken(token, AclWrite.Create).EncodeFor(token.AccessorId), cancellation).ConfigureAwait(false);
        return result.Refusal is null ? token.SecretId : throw new IOException($"Failed to generate an ACL token: {result.Refusal}");
    }
}
