using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Api.Proxy.Security;

/// <summary>A certificate that the proxy presents, and the clients that it has been presented to. Thread-safe.</summary>
internal sealed class Credential
{
    private const int MaxCallers = 1024;

    private readonly ConcurrentDictionary<string, Caller> _callers = new();

    /// <summary>Reads certificate and key. See <see cref="IsUnreadable"/> for what it throws.</summary>
    public Credential(ProxyCertificate source)
    {
        Context = KeyPair.Read(source.ChainPem, source.KeyPem, isRoot: null);
        ExpiresAt = Context.TargetCertificate.NotAfter.ToUniversalTime();
        Identity = Caller.IdentityOf(Context.TargetCertificate);
        HostNames = [.. Context.TargetCertificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(static names => names.EnumerateDnsNames())];
    }

    public SslStreamCertificateContext Context { get; }

    public DateTimeOffset ExpiresAt { get; }

    /// <summary>Null for a certificate from outside the mesh.</summary>
    public SpiffeId? Identity { get; }

    public IReadOnlyList<string> HostNames { get; }

    /// <summary>True for the errors of bad PEM and of files that cannot be read.</summary>
    public static bool IsUnreadable(Exception error) => error is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException or NotSupportedException;

    /// <summary>Returns the caller of a verified chain. Connections with the same certificate share it, because its description has some KB.</summary>
    public Caller Remember(SpiffeId id, X509Chain chain, int length)
    {
        string hash = chain.ChainElements[0].Certificate.GetCertHashString(HashAlgorithmName.SHA256);
        if (_callers.TryGetValue(hash, out Caller? known))
            return known;
        if (_callers.Count >= MaxCallers)
            _callers.Clear();
        return _callers[hash] = Caller.Of(id, [.. chain.ChainElements.Take(length).Select(static each => each.Certificate)], Identity);
    }
}
