using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;
using Praetor.Transport.Tls;

namespace Praetor.Api.ProxyConfig;

/// <summary>The leaf of a proxy, with what its renewal needs to know.</summary>
internal sealed record ProxyLeaf(ProxyCertificate Pair, DateTimeOffset ValidAfter, DateTimeOffset ValidBefore, string SigningKeyId)
    : IRenewable
{
    public string Chain => Pair.ChainPem;

    /// <summary>Returns the topic of a leaf, which is signed and renewed in time (mesh 1.5).</summary>
    /// <param name="identity">The identity.</param>
    /// <param name="hosts">DNS names.</param>
    /// <param name="signingKeyId">The key that is expected to sign.</param>
    /// <param name="held">The certificate that the proxy has in use. It stays if the new one is not valid. Optional.</param>
    /// <param name="spread">After a change of the root: the held one serves until a random moment within this time.</param>
    /// <param name="source">Of the proxy. Those that are known to have the permission share the leaf.</param>
    /// <param name="time">Clock.</param>
    public static Topic<ProxyCertificate> TopicOf(SpiffeId identity, IReadOnlyList<string> hosts, string signingKeyId,
        ProxyCertificate? held, TimeSpan? spread, ProxySource source, TimeProvider time)
    {
        bool isGateway = identity.Kind == IdentityKind.MeshGateway;
        AclRight needed = isGateway ? new(AclResource.Mesh, AclLevel.Write) : new(AclResource.Service, AclLevel.Write, identity.Name);
        bool isShared = source.Permissions?.Allows(needed) == true;
        LeafGauges? gauges = source.Leaves;
        SubscriptionPolicy policy = isShared ? SubscriptionPolicy.Shared : SubscriptionPolicy.LastGood;
        return new($"{identity} {signingKeyId} {string.Join(' ', hosts)}", policy)
        {
            Sharing = isShared ? Sharing.AcrossTokens : Sharing.None,
            Lingers = isShared,
            Compute = RenewAsync,
        };

        async Task RenewAsync(Subscription<ProxyCertificate> subscription, CancellationToken stopping)
        {
            var requests = new LeafRequests(subscription.SendAsync);
            using var gauge = new LeafGauge(isGateway ? "mesh-gateway" : identity.Name, gauges);
            ProxyLeaf? former = Of(held, identity);
            ProxyLeaf? current = spread is null ? null : former;
            await using var renewal = new CertificateRenewal<ProxyLeaf>(new RenewalTimes(Random.Shared), time, stopping)
            {
                Sign = async cancellation => In(await requests.SignAsync(identity, hosts, "", 0, cancellation).ConfigureAwait(false)),
                Use = leaf => current = leaf,
                Report = Report,
                Pause = failures => policy.Retry.After(failures, Random.Shared.NextDouble()),
            };
            if (former is not null)
                renewal.Hold(former, (spread ?? TimeSpan.Zero) * Random.Shared.NextDouble());
            if (current is not null)
                subscription.Publish(current.Pair);
            renewal.Expect(signingKeyId, spread ?? TimeSpan.Zero);
            renewal.Start();
            await time.Delay(Timeout.InfiniteTimeSpan, stopping).ConfigureAwait(false);

            void Report(DatacenterFailure? failure)
            {
                if (current is not null)
                    gauge.Show(current.ValidBefore, hasFailed: failure is not null);
                // During an outage, a proxy that joins without a leaf gets the one that the first proxy has in use.
                ProxyLeaf? shown = current ?? (isShared && failure is { IsFinal: false } ? former : null);
                subscription.Publish(shown?.Pair, failure);
            }
        }
    }

    /// <summary>Converts the answer to a request.</summary>
    public static DatacenterAnswer<ProxyLeaf> In(DatacenterAnswer<LeafCertificate> answer) => answer.Value is { } leaf
        ? new(new ProxyLeaf(new ProxyCertificate(leaf.Chain, leaf.PrivateKey), leaf.ValidAfter, leaf.ValidBefore, leaf.SigningKeyId))
        : new(answer.Failure!);

    /// <summary>Reads a certificate in use. Null without one, and for one of another identity.</summary>
    public static ProxyLeaf? Of(ProxyCertificate? pair, SpiffeId identity)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            chain.ImportFromPem(pair?.ChainPem);
            return chain is [var leaf, ..] && MeshCertificates.UriOf(leaf) == identity.ToString()
                ? new(pair!, leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime(), CertificateForm.SigningKeyId(leaf))
                : null;
        }
        catch (CryptographicException)
        {
            // It comes from a damaged file, and the proxy reports that.
            return null;
        }
        finally
        {
            foreach (X509Certificate2 certificate in chain)
                certificate.Dispose();
        }
    }
}
