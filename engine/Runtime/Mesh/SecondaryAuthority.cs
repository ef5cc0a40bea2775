using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;

namespace Praetor.Runtime.Mesh;

/// <summary>Sends a request to the authority of the primary datacenter: request, how long it may wait for a change.</summary>
/// <exception cref="IOException">It does not answer, or refuses.</exception>
public delegate ValueTask<ReadOnlyMemory<byte>> PrimaryAuthorityCall(ReadOnlyMemory<byte> request, TimeSpan wait, CancellationToken cancellation);

/// <summary>
/// The authority in a datacenter that is not the primary (mesh 1.6): it has the primary's root, and an intermediate certificate that the root has signed. Its key is in the state,
/// so leaf certificates are signed also while the primary is away. Thread-safe.
/// </summary>
/// <param name="leaves">Signs with the key in the state.</param>
/// <param name="ask">Asks the primary datacenter.</param>
/// <param name="token">Returns the replication token. Secret.</param>
/// <param name="time">Clock.</param>
public sealed class SecondaryAuthority(IAuthorityProvider leaves, PrimaryAuthorityCall ask, Func<string> token, TimeProvider time) : IAuthorityProvider
{
    private static readonly TimeSpan s_wait = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(5);

    /// <summary>How long a new root waits for a valid intermediate. After that, this server's clock is more likely the wrong one.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    private PrimaryRoot? _known;

    /// <summary>When the first intermediate for a new root was refused; null if none was.</summary>
    private Moment? _refusedSince;

    /// <summary>False while the primary seems to have lost its data. Its new trust domain would break all connections of the mesh.</summary>
    public Func<bool> MayChangeTrustDomain { get; init; } = static () => true;

    /// <inheritdoc/>
    public string Title => leaves.Title;

    /// <inheritdoc/>
    public async Task<AuthorityKeys> SetUpAsync(AuthoritySettings settings, CertificateAuthority current, CancellationToken cancellation)
    {
        PrimaryRoot root = await AskAsync(null, TimeSpan.Zero, cancellation).ConfigureAwait(false);
        _known = root;
        if (current.ActiveRoot is not null && current.ClusterId != root.ClusterId && !MayChangeTrustDomain())
            throw new AuthorityRefusedException("the primary datacenter is a new cluster, and its root is not taken before its tables are");
        bool hasSigner = current.ClusterId == root.ClusterId && Signer.IsOfSecondary(current);
        SignerDates? inUse = hasSigner ? SignerDates.Of(current.ActiveRoot!.Intermediates[^1]) : null;
        AuthorityKeys? kept = hasSigner && current.ActiveRoot!.Certificate == root.Certificate
            ? new AuthorityKeys(root.Certificate, [current.ActiveRoot.Intermediates[^1]], current.SigningKey) { ClusterId = root.ClusterId }
            : null;
        if (kept is not null)
            _refusedSince = null;
        if (kept is not null && inUse!.IsWithin(0.5, time.GetUtcNow()))
            return kept;
        using var key = SigningKey.Create(settings.KeyType, settings.KeyBits);
        var request = new AuthorityRequest(token(), 0, TimeSpan.Zero, RequestFor(key, root.ClusterId));
        string signed = PemOf(await SendAsync(request, cancellation).ConfigureAwait(false));
        var offered = SignerDates.Of(signed);
        if (inUse?.IsBetterThan(offered, time.GetUtcNow()) == true)
        {
            if (kept is not null)
                return kept;
            RefuseForAWhile(offered);
        }

        _refusedSince = null;
        return new AuthorityKeys(root.Certificate, [signed], key.Export()) { ClusterId = root.ClusterId };
    }

    /// <summary>Only the primary has the key of the root before. It has signed the new one, if that was possible.</summary>
    public Task<string?> CrossSignAsync(X509Certificate2 next, CertificateAuthority current, CancellationToken cancellation) =>
        Task.FromResult(_known is { CrossSigned.Length: > 0 } known ? known.CrossSigned : null);

    /// <inheritdoc/>
    public Task<X509Certificate2> SignAsync(LeafRequest request, CertificateAuthority current, CancellationToken cancellation) => leaves.SignAsync(request, current, cancellation);

    /// <inheritdoc/>
    public Task<string> SignAuthorityAsync(byte[] csr, PublicKey key, CertificateAuthority current, CancellationToken cancellation) => throw new AuthorityRefusedException("not the primary datacenter");

    /// <summary>Checks that a root is the primary's. Otherwise it may be the one that the primary has dropped.</summary>
    /// <exception cref="AuthorityRefusedException">It is not, or the primary does not answer.</exception>
    public async Task NeedRootOfPrimaryAsync(string certificate, CancellationToken cancellation)
    {
        if ((await AskAsync(null, TimeSpan.Zero, cancellation).ConfigureAwait(false)).Certificate != certificate)
            throw new AuthorityRefusedException("this datacenter does not have the root of the primary yet. Nothing is dropped: try again");
    }

    /// <summary>Completes when the primary datacenter has another root. Never fails.</summary>
    public async Task NextRootAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                PrimaryRoot? before = _known;
                if (await AskAsync(before, s_wait, cancellation).ConfigureAwait(false) != before)
                    return;
            }
            catch (Exception lost) when (lost is AuthorityRefusedException or OperationCanceledException)
            {
                await time.Delay(s_pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static byte[] RequestFor(SigningKey key, string clusterId)
    {
        var request = new CertificateRequest(new X500DistinguishedName($"CN={CertificateForm.AuthorityName(BuiltInAuthority.Name, clusterId, isPrimary: false)}"), key.PublicKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(CertificateForm.Identity(SpiffeId.OfAuthority(new CertificateAuthority { ClusterId = clusterId }.TrustDomain).ToString()));
        return request.CreateSigningRequest(key.Signatures);
    }

    private static string PemOf(ReadOnlyMemory<byte> certificate)
    {
        try
        {
            using X509Certificate2 signed = X509CertificateLoader.LoadCertificate(certificate.Span);
            return CertificateForm.Pem(signed);
        }
        catch (CryptographicException)
        {
            throw new AuthorityRefusedException("the primary datacenter sent no certificate");
        }
    }

    /// <summary>The former root is not trusted for ever, so its intermediate cannot stay as long as it is valid.</summary>
    private void RefuseForAWhile(SignerDates offered)
    {
        var now = Moment.Of(time);
        if (now - (_refusedSince ??= now) < s_patience)
        {
            throw new AuthorityRefusedException($"the new intermediate certificate is valid from {GoTime.Format(offered.Begin)} to "
                + $"{GoTime.Format(offered.End)}: the clock of this server, or of one in the primary datacenter, is wrong");
        }
    }

    private async Task<PrimaryRoot> AskAsync(PrimaryRoot? known, TimeSpan wait, CancellationToken cancellation)
    {
        try
        {
            var request = new AuthorityRequest("", known?.Index ?? 0, wait, [], known?.Certificate);
            return PrimaryRoot.Decode((await SendAsync(request, cancellation).ConfigureAwait(false)).Span);
        }
        catch (InvalidDataException malformed)
        {
            throw new AuthorityRefusedException($"failed to get CA roots from primary DC: {malformed.Message}", malformed);
        }
    }

    private async Task<ReadOnlyMemory<byte>> SendAsync(AuthorityRequest request, CancellationToken cancellation)
    {
        try
        {
            return await ask(request.Encode(), request.Wait, cancellation).ConfigureAwait(false);
        }
        catch (IOException lost)
        {
            throw new AuthorityRefusedException(request.Csr.Length == 0 ? $"failed to get CA roots from primary DC: {lost.Message}"
                : $"Primary datacenter refused to sign our intermediate CA certificate: {lost.Message}", lost);
        }
    }
}
