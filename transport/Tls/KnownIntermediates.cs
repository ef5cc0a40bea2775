using System.Security.Cryptography.X509Certificates;
using Praetor.Core;

namespace Praetor.Transport.Tls;

/// <summary>
/// The latest intermediates of verified chains. A resumed TLS session carries only the client's leaf, which is verified again.
/// They help to find its chain, and vouch for nothing. Thread-safe.
/// </summary>
public sealed class KnownIntermediates
{
    private const int MaxCount = 32;

    private readonly Lock _gate = new();
    private volatile X509Certificate2[] _known = [];

    /// <summary>Offers them to the chains that a policy builds.</summary>
    public void AddTo(X509ChainPolicy policy) => policy.ExtraStore.AddRange(_known);

    /// <summary>Keeps the intermediates of a trusted chain.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="length">Its length according to <see cref="OfflineTrust.FaultOf"/>.</param>
    public void Remember(X509Chain chain, int length)
    {
        for (int at = 1; at < length - 1; at++)
        {
            X509Certificate2 intermediate = chain.ChainElements[at].Certificate;
            lock (_gate)
            {
                if (!OfflineTrust.Contains(_known, intermediate))
                    _known = [X509CertificateLoader.LoadCertificate(intermediate.RawData), .. _known.Take(MaxCount - 1)];
            }
        }
    }
}
