using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Integrations.Vault;

/// <summary>
/// The provider <c>vault</c>: two PKI engines of a Vault hold the keys. One has the root, and the other one signs leaf certificates (mesh 1.2). Thread-safe.
/// </summary>
/// <param name="state">Returns the authority in force.</param>
/// <param name="permissions">What of this machine the settings may use.</param>
/// <param name="cloud">Asks a cloud for the identity of this machine.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class VaultAuthority(
    Func<CertificateAuthority> state, VaultPermissions permissions, CloudClient cloud, TimeProvider time, ILogger log)
    : IAuthorityProvider, IDisposable
{
    /// <summary>Name in the settings.</summary>
    public const string Name = "vault";

    private const string Role = "leaf-cert";

    private readonly Lock _gate = new();
    private readonly Dictionary<VaultAccess, VaultSession> _sessions = [];

    /// <inheritdoc/>
    public string Title => "Vault";

    /// <inheritdoc/>
    public async Task<AuthorityKeys> SetUpAsync(AuthoritySettings settings, CertificateAuthority current, CancellationToken cancellation)
    {
        if (ProblemOf(settings) is { } problem)
            throw new AuthorityRefusedException(problem);
        var access = new VaultAccess(settings);
        VaultAccess? stored = AccessOf(current);
        permissions.Admit(access, stored);
        EndSessions(except: stored);
        VaultSession vault = SessionOf(settings);
        if (access == stored && !HaveSameEngines(settings, current.Configuration!.Values))
            await vault.LogInAgainAsync(cancellation).ConfigureAwait(false);
        (PkiEngine root, PkiEngine signer) = EnginesOf(settings, vault);
        string rootPem = await root.MountAsync(settings.RootTtlNs, cancellation).ConfigureAwait(false)
            ?? await root.IssueAsync("root/generate/internal", json => WriteSubject(json, settings, current, settings.RootTtlNs),
                cancellation).ConfigureAwait(false);
        string chain = await root.ChainAsync(rootPem, cancellation).ConfigureAwait(false);
        string? signerPem = await signer.MountAsync(settings.IntermediateTtlNs, cancellation).ConfigureAwait(false);
        await signer.WriteAsync($"roles/{Role}", json =>
        {
            json.Member("allow_any_name"u8, true);
            json.Member("allowed_uri_sans"u8, "spiffe://*");
            json.Member("key_type"u8, "any");
            json.Member("max_ttl"u8, GoDuration.Format(settings.LeafTtlNs));
            json.Member("no_store"u8, true);
            json.Member("require_cn"u8, false);
            // Vault would add the subject of the request to the names in the certificate, but only those in the request's extension have been checked.
            json.Member("use_csr_common_name"u8, false);
        }, cancellation).ConfigureAwait(false);
        if (signerPem is null || !IsUsable(signerPem, rootPem, current))
            signerPem = await MakeSignerAsync(root, signer, settings, current, cancellation).ConfigureAwait(false);
        return new AuthorityKeys(chain, [signerPem], default);
    }

    /// <inheritdoc/>
    public async Task<string?> CrossSignAsync(X509Certificate2 next, CertificateAuthority current, CancellationToken cancellation)
    {
        AuthoritySettings settings = current.Configuration!.Values;
        (PkiEngine root, PkiEngine signer) = EnginesOf(settings, SessionOf(settings));
        try
        {
            string pem = SelfIssued(next);
            return await root.IssueAsync("root/sign-self-issued", json => json.Member("certificate"u8, pem), cancellation)
                .ConfigureAwait(false);
        }
        catch (AuthorityRefusedException)
        {
            await RestoreSignerAsync(signer, current, cancellation).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Begins to renew the token of the settings, if they have one. A login waits until this server needs Vault.</summary>
    public async Task KeepTokenAsync(AuthoritySettings settings, CancellationToken cancellation)
    {
        // Also without a token, a session proves that this server can read the files for TLS.
        VaultSession session = SessionOf(settings);
        if (settings.Token.Length > 0)
            await session.TokenAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>True if Vault signs with the certificate that the authority publishes.</summary>
    public async Task<bool> HasSignerAsync(CertificateAuthority current, CancellationToken cancellation)
    {
        AuthoritySettings settings = current.Configuration!.Values;
        PkiEngine signer = EnginesOf(settings, SessionOf(settings)).Signer;
        return await signer.CertificateAsync(cancellation).ConfigureAwait(false) == SignerOf(current);
    }

    /// <summary>Unmounts the engine that has signed until now, and with it its key.</summary>
    public async Task CleanUpAsync(CertificateAuthority previous, CertificateAuthority current, CancellationToken cancellation)
    {
        AuthoritySettings settings = previous.Configuration!.Values;
        string path = settings.IntermediatePath.Trim('/');
        AuthoritySettings? next = AccessOf(current) is null ? null : current.Configuration!.Values;
        if (new[] { settings.RootPath, next?.RootPath, next?.IntermediatePath }.Any(used => used?.Trim('/') == path))
            return;
        try
        {
            // An engine with another certificate is used by another cluster, or by these settings under another name.
            PkiEngine signer = EnginesOf(settings, SessionOf(settings)).Signer;
            string? pem = await signer.CertificateAsync(cancellation).ConfigureAwait(false);
            if (pem is null || pem != SignerOf(previous) || pem == SignerOf(current))
                return;
            await signer.UnmountAsync(cancellation).ConfigureAwait(false);
            VaultLog.Unmounted(log, path);
        }
        catch (AuthorityRefusedException refused)
        {
            VaultLog.NotUnmounted(log, path, refused.Message);
        }
    }

    /// <inheritdoc/>
    public async Task<X509Certificate2> SignAsync(LeafRequest request, CertificateAuthority current, CancellationToken cancellation)
    {
        // Vault takes the identity from the request.
        if (!request.IsUnchanged)
            throw SigningRefusedException.OfNames(
                "SPIFFE ID in CSR from a different trust domain, which the provider vault cannot replace");
        AuthoritySettings settings = current.Configuration!.Values;
        try
        {
            string pem = await EnginesOf(settings, SessionOf(settings)).Signer.IssueAsync($"sign/{Role}", json =>
            {
                json.Member("csr"u8, PemEncoding.WriteString("CERTIFICATE REQUEST", request.Csr));
                json.Member("ttl"u8, GoDuration.Format(GoDuration.FromTimeSpan(request.Lifetime)));
            }, cancellation).ConfigureAwait(false);
            return X509Certificate2.CreateFromPem(pem);
        }
        catch (AuthorityRefusedException refused)
        {
            throw new SigningRefusedException($"error issuing cert: {refused.Message}");
        }
    }

    /// <inheritdoc/>
    public Task<string> SignAuthorityAsync(byte[] csr, PublicKey key, CertificateAuthority current, CancellationToken cancellation)
    {
        AuthoritySettings settings = current.Configuration!.Values;
        return SignAuthorityAsync(EnginesOf(settings, SessionOf(settings)).Root, settings, PemEncoding.WriteString("CERTIFICATE REQUEST", csr), cancellation);
    }

    private static string? ProblemOf(AuthoritySettings settings) =>
        settings is { Token.Length: 0, Login: null } ? "must provide a Vault token or configure a Vault auth method"
        : settings is { Token.Length: > 0, Login: not null } ? "only one of Vault token or Vault auth method can be provided, but not both"
        : settings.RootPath.Trim('/').Length == 0 ? "must provide a valid path to a root PKI backend"
        : settings.IntermediatePath.Trim('/').Length == 0 ? "must provide a valid path for the intermediate PKI backend"
        : null;

    /// <inheritdoc/>
    public void Dispose() => EndSessions(except: null);

    private static VaultAccess? AccessOf(CertificateAuthority authority) =>
        authority.Configuration is { Provider: Name } stored ? new VaultAccess(stored.Values) : null;

    private static string? SignerOf(CertificateAuthority authority) =>
        authority.ActiveRoot is { Intermediates: [.., var last] } ? last : null;

    private static bool HaveSameEngines(AuthoritySettings one, AuthoritySettings other) =>
        one.RootPath == other.RootPath && one.RootNamespace == other.RootNamespace && one.RootTtlNs == other.RootTtlNs
        && one.IntermediatePath == other.IntermediatePath && one.IntermediateNamespace == other.IntermediateNamespace
        && one.IntermediateTtlNs == other.IntermediateTtlNs && one.LeafTtlNs == other.LeafTtlNs && one.HasKeyOf(other);

    /// <summary>There are two sessions at most: during a change of the settings, the one in force is still needed.</summary>
    private VaultSession SessionOf(AuthoritySettings settings)
    {
        var access = new VaultAccess(settings);
        lock (_gate)
        {
            if (_sessions.TryGetValue(access, out VaultSession? known))
                return known;
            if (_sessions.Count > 1)
                EndSessions(except: AccessOf(state()));
            return _sessions[access] = new VaultSession(
                new VaultConnection(access, permissions), access.Token,
                ended => VaultLoginRequest.OfAsync(access, permissions, cloud, ended), () => AccessOf(state()) == access, time, log);
        }
    }

    private void EndSessions(VaultAccess? except)
    {
        lock (_gate)
        {
            foreach (VaultAccess access in _sessions.Keys.Where(access => access != except).ToList())
            {
                _sessions.Remove(access, out VaultSession? session);
                session!.Dispose();
            }
        }
    }

    /// <summary>The refused settings may share the engine with those in force, and have put their signer into it.</summary>
    private async Task RestoreSignerAsync(PkiEngine signer, CertificateAuthority current, CancellationToken cancellation)
    {
        try
        {
            if (SignerOf(current) is { } pem && await signer.CertificateAsync(cancellation).ConfigureAwait(false) != pem)
                await signer.UseAsync(pem, cancellation).ConfigureAwait(false);
        }
        catch (AuthorityRefusedException refused)
        {
            VaultLog.SignerNotRestored(log, signer.Path, refused.Message);
        }
    }

    /// <summary>
    /// Vault cross-signs only a certificate that names itself as its issuer, and replaces the signature without looking at it.
    /// A root below a company's root is therefore sent as a copy in that form.
    /// </summary>
    private static string SelfIssued(X509Certificate2 root)
    {
        if (root.IssuerName.RawData.AsSpan().SequenceEqual(root.SubjectName.RawData))
            return root.ExportCertificatePem();
        var request = new CertificateRequest(root.SubjectName, root.PublicKey, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in root.Extensions)
        {
            if (extension is not (X509AuthorityKeyIdentifierExtension or X509AuthorityInformationAccessExtension))
                request.CertificateExtensions.Add(extension);
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 copy = request.Create(
            root.SubjectName, X509SignatureGenerator.CreateForECDsa(key), root.NotBefore, root.NotAfter, root.SerialNumberBytes.Span);
        return copy.ExportCertificatePem();
    }

    private static (PkiEngine Root, PkiEngine Signer) EnginesOf(AuthoritySettings settings, VaultSession vault) =>
        (new PkiEngine(vault, settings.RootNamespace, settings.RootPath.Trim('/')),
            new PkiEngine(vault, settings.IntermediateNamespace, settings.IntermediatePath.Trim('/')));

    private static async Task<string> MakeSignerAsync(
        PkiEngine root, PkiEngine signer, AuthoritySettings settings, CertificateAuthority current, CancellationToken cancellation)
    {
        VaultAnswer request = await signer.WriteAsync("intermediate/generate/internal", json => WriteSubject(json, settings, current, 0), cancellation).ConfigureAwait(false);
        string csr = request.Text("data", "csr");
        string signed = await SignAuthorityAsync(root, settings, csr, cancellation).ConfigureAwait(false);
        await signer.UseAsync(signed, cancellation).ConfigureAwait(false);
        return signed;
    }

    private static Task<string> SignAuthorityAsync(
        PkiEngine root, AuthoritySettings settings, string csr, CancellationToken cancellation) =>
        root.IssueAsync("root/sign-intermediate", json =>
        {
            json.Member("csr"u8, csr);
            json.Member("use_csr_values"u8, true);
            json.Member("format"u8, "pem");
            json.Member("ttl"u8, GoDuration.Format(settings.IntermediateTtlNs));
        }, cancellation);

    private static void WriteSubject(GoJsonWriter json, AuthoritySettings settings, CertificateAuthority current, long ttlNs)
    {
        json.Member("common_name"u8, CertificateForm.AuthorityName(Name, current.ClusterId));
        json.Member("uri_sans"u8, SpiffeId.OfAuthority(current.TrustDomain).ToString());
        json.Member("key_type"u8, settings.KeyType);
        json.Member("key_bits"u8, settings.KeyBits);
        if (ttlNs > 0)
            json.Member("ttl"u8, GoDuration.Format(ttlNs));
    }

    /// <summary>True if the root has signed the certificate for this cluster, and less than half of its life is over.</summary>
    private bool IsUsable(string signerPem, string rootPem, CertificateAuthority current)
    {
        using var signer = X509Certificate2.CreateFromPem(signerPem);
        using var root = X509Certificate2.CreateFromPem(rootPem);
        DateTime begin = signer.NotBefore.ToUniversalTime(), end = signer.NotAfter.ToUniversalTime();
        // A signer in force stays, whatever it names: another cluster may share the engine, and would lose its signer.
        bool isForeign = signerPem != SignerOf(current) && Caller.IdentityOf(signer) is { } identity
            && !identity.TrustDomain.Equals(current.TrustDomain, StringComparison.OrdinalIgnoreCase);
        return !isForeign && signer.IssuerName.RawData.AsSpan().SequenceEqual(root.SubjectName.RawData)
            && signer.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } key && key.Span.SequenceEqual(CertificateForm.KeyId(root))
            && time.GetUtcNow().UtcDateTime < begin + ((end - begin) / 2);
    }
}
