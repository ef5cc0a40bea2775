using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Mesh;

/// <summary>A request of another datacenter: for the root once it has changed, or for a signature.</summary>
/// <param name="Token">The replication token, for a signature. Secret.</param>
/// <param name="After">Index of the root that the datacenter knows; 0 for none.</param>
/// <param name="Wait">How long to wait for another root.</param>
/// <param name="Csr">The request for its intermediate certificate, in DER; empty for the root.</param>
/// <param name="KnownRoot">The root that the datacenter knows, in PEM. A rebuilt primary often makes its new root at the index of the old one.</param>
[Record(Version = 1)]
internal sealed partial record AuthorityRequest([Field(1)] string Token, [Field(2)] long After, [Field(3)] TimeSpan Wait,
    [Field(4)] byte[] Csr, [Field(5, FieldStyle.Appended)] string? KnownRoot = null)
{
    /// <summary>True if an authority has nothing new for the datacenter.</summary>
    public bool Knows(CertificateAuthority authority) => authority.RootsIndex == After && (KnownRoot is null || KnownRoot == authority.ActiveRoot?.Certificate);

    /// <summary>Encodes the request.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial AuthorityRequest Decode(ReadOnlySpan<byte> request);
}

/// <summary>The active root of the primary datacenter.</summary>
/// <param name="Index">Index of the last change of the roots.</param>
/// <param name="ClusterId">Cluster id of the mesh.</param>
/// <param name="Certificate">The root in PEM.</param>
/// <param name="CrossSigned">The same, signed by the root before it, in PEM; empty without one.</param>
internal sealed partial record PrimaryRoot(
    [Field(1)] long Index, [Field(2)] string ClusterId, [Field(3)] string Certificate, [Field(4)] string CrossSigned)
{
    /// <summary>Encodes the root.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Decodes what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    public static partial PrimaryRoot Decode(ReadOnlySpan<byte> answer);
}

/// <summary>The side of the primary datacenter: tells others its root, and signs their intermediate certificates for those with <c>operator:write</c> (mesh 1.6). Thread-safe.</summary>
/// <param name="server">This server.</param>
/// <param name="providers">The providers by name.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
public sealed class PrimaryAuthority(ServerRuntime server, IReadOnlyDictionary<string, IAuthorityProvider> providers, ICallerResolver? callers)
{
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(10);

    /// <summary>Answers one request.</summary>
    /// <exception cref="ServerErrorException">It is refused.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        AuthorityRequest asked = AuthorityRequest.Decode(request.Span);
        if (asked.Csr.Length > 0)
            return await SignAsync(asked, cancellation).ConfigureAwait(false);
        if (asked.After > 0 && asked.Wait > TimeSpan.Zero)
        {
            using WatchTicket ticket = server.Watches.Register(WatchTopic.Table(WatchTable.CertificateAuthority));
            if (asked.Knows(server.Root.CertificateAuthority))
                await ticket.WaitAsync(asked.Wait < s_longestWait ? asked.Wait : s_longestWait, cancellation).ConfigureAwait(false);
        }

        CertificateAuthority authority = (await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false)).CertificateAuthority;
        if (authority.ActiveRoot is not { } root)
            throw new ServerErrorException("CA has not finished initializing");
        return new PrimaryRoot(authority.RootsIndex, authority.ClusterId, root.Certificate,
            root.Intermediates.FirstOrDefault(each => Signer.HasKeyOf(each, root)) ?? "").Encode();
    }

    private async Task<byte[]> SignAsync(AuthorityRequest asked, CancellationToken cancellation)
    {
        CertificateAuthority authority = (await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false)).CertificateAuthority;
        Core.Acl.Caller caller = await callers.CallerAsync(asked.Token, cancellation).ConfigureAwait(false);
        caller.RefuseIfMissing(caller.Authorizer.Missing(new AclRight(AclResource.Operator, AclLevel.Write)));
        if (Signer.IsOfSecondary(authority))
            throw new ServerErrorException($"datacenter {server.Datacenter} has no root of its own: is primary_datacenter the same everywhere?");
        if (authority.Configuration is not { } configuration || !providers.TryGetValue(configuration.Provider, out IAuthorityProvider? provider))
            throw new ServerErrorException("CA has not finished initializing");
        try
        {
            var csr = SigningRequest.Parse(asked.Csr);
            if (csr.Uri != SpiffeId.OfAuthority(authority.TrustDomain).ToString() || csr.Names.Count + csr.Addresses.Count > 0)
                throw new ServerErrorException("the request is not for the certificate of an authority of this mesh");
            using X509Certificate2 signed = X509Certificate2.CreateFromPem(await provider.SignAuthorityAsync(asked.Csr, csr.Key, authority, cancellation).ConfigureAwait(false));
            return signed.RawData;
        }
        catch (Exception refused) when (refused is SigningRefusedException or AuthorityRefusedException)
        {
            throw new ServerErrorException(refused.Message);
        }
    }
}
