using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Mesh;

/// <summary>Signs leaf certificates with the authority of the state that this server has (mesh 1.5). Thread-safe.</summary>
/// <param name="state">The newest state.</param>
/// <param name="datacenter">This datacenter.</param>
/// <param name="providers">The providers by name.</param>
/// <param name="time">Clock.</param>
public sealed class CertificateIssuer(
    Func<StateRoot> state, string datacenter, IReadOnlyDictionary<string, IAuthorityProvider> providers, TimeProvider time)
{
    private readonly SigningLimits _limits = new(time);

    /// <summary>Checks a request and the rights of the caller, and signs the certificate.</summary>
    /// <param name="csr">The certificate signing request, in DER (PKCS #10).</param>
    /// <param name="caller">The client that asks.</param>
    /// <param name="cancellation">Ends the wait for a turn.</param>
    /// <exception cref="PermissionDeniedException">The caller lacks the right to the identity.</exception>
    /// <exception cref="SigningRefusedException">The request is not acceptable, or the authority cannot sign now.</exception>
    public Task<IssuedCertificate> SignAsync(byte[] csr, Caller caller, CancellationToken cancellation) => SignForAsync(csr, caller, cancellation);

    /// <summary>The same for this server itself, which may also identify the servers of the datacenter.</summary>
    public Task<IssuedCertificate> SignOwnAsync(byte[] csr, CancellationToken cancellation) => SignForAsync(csr, null, cancellation);

    /// <param name="csr">The request.</param>
    /// <param name="caller">The client; null for this server itself.</param>
    /// <param name="cancellation">Ends the wait for a turn.</param>
    private async Task<IssuedCertificate> SignForAsync(byte[] csr, Caller? caller, CancellationToken cancellation)
    {
        StateRoot root = state();
        CertificateAuthority authority = root.CertificateAuthority;
        if (authority is not { Configuration: { } configuration, ActiveRoot: { } active })
            throw new SigningRefusedException("CA is uninitialized and unable to sign certificates yet: provider is nil");
        SigningRequest request = SigningRequest.Parse(csr);
        if (!SpiffeId.TryParse(request.Uri, out SpiffeId? identity, out string error))
            throw SigningRefusedException.OfNames(error);
        Authorize(identity, caller);
        identity = Checked(identity, authority.TrustDomain);
        CheckNames(request.Names, identity);
        if (active.NotAfter <= time.GetUtcNow())
            throw new SigningRefusedException(string.Create(CultureInfo.InvariantCulture, $"root expired: certificate expired, expiration date: {active.NotAfter.UtcDateTime:yyyy-MM-dd HH:mm:ss} +0000 UTC "));
        var leaf = new LeafRequest(identity, request.Key, request.Names, request.Addresses, csr, configuration.Values.LeafTtl) { IsUnchanged = request.Uri == identity.ToString() };
        using X509Certificate2 signed = await _limits.SignAsync(configuration.Values, () => providers[configuration.Provider].SignAsync(leaf, authority, cancellation), cancellation).ConfigureAwait(false);
        return new IssuedCertificate(identity, CertificateForm.Hex(signed.SerialNumberBytes.Span.TrimStart((byte)0)), CertificateForm.Pem(signed) + string.Concat(active.Intermediates),
            signed.NotBefore.ToUniversalTime(), signed.NotAfter.ToUniversalTime(), root.ClientIndex);
    }

    private static void Authorize(SpiffeId identity, Caller? caller)
    {
        if (caller is null)
            return;
        AclRight right = identity.Kind switch
        {
            IdentityKind.Service => new AclRight(AclResource.Service, AclLevel.Write, identity.Name),
            IdentityKind.Agent => new AclRight(AclResource.Node, AclLevel.Write, identity.Name),
            IdentityKind.MeshGateway => new AclRight(AclResource.Mesh, AclLevel.Write),
            _ => throw SigningRefusedException.OfNames("SPIFFE ID in CSR must be a service, mesh-gateway, or agent ID"),
        };
        caller.RefuseIfMissing(caller.Authorizer.Missing(right));
    }

    /// <summary>An agent asks before it knows the trust domain, so its own is replaced.</summary>
    private SpiffeId Checked(SpiffeId identity, string trustDomain)
    {
        if (!string.Equals(identity.Datacenter, datacenter, StringComparison.OrdinalIgnoreCase))
            throw SigningRefusedException.OfNames(
                $"SPIFFE ID in CSR from a different datacenter: {identity.Datacenter}, we are {datacenter}");
        if (identity.TrustDomain != trustDomain && identity.Kind != IdentityKind.Agent)
            throw SigningRefusedException.OfNames(
                $"SPIFFE ID in CSR from a different trust domain: {identity.TrustDomain}, we are {trustDomain}");
        // No intention names such an identity, so under default allow it would pass every deny.
        if (identity is not { Namespace: SpiffeId.Default, Partition: SpiffeId.Default })
            throw SigningRefusedException.OfNames("SPIFFE ID in CSR must be of the default namespace and partition");
        return identity with { TrustDomain = trustDomain };
    }

    /// <summary>Names in the trust domain belong to the servers: other clusters find them by these names.</summary>
    private static void CheckNames(IReadOnlyList<string> names, SpiffeId identity)
    {
        if (identity.Kind != IdentityKind.Server && names.Any(name => name.TrimEnd('.').EndsWith(identity.TrustDomain, StringComparison.OrdinalIgnoreCase)))
            throw SigningRefusedException.OfNames("CSR SAN contains a DNS name of the servers");
    }
}
