using System.Text;
using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Security;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>Finds the certificates that a plan names: leaves of the mesh, and those of config entries and files.</summary>
internal sealed class NamedCertificates(ProxySource source, SubscriptionGroup inputs, ProxyFence fence)
{
    private static readonly SubscriptionPolicy s_files = SubscriptionPolicy.LastGood.PolledEvery(TimeSpan.FromSeconds(2));

    private TrustedRoots? _roots;

    /// <summary>Returns the certificates that could be had. While the servers do not answer, those in use stay.</summary>
    /// <param name="plan">Names them.</param>
    /// <param name="roots">Says which key signs.</param>
    /// <param name="hosts">DNS names for the proxy's leaf.</param>
    /// <param name="inUse">The setup in use. Optional.</param>
    /// <param name="isPending">True if one still awaits its first answer. For an Envoy, also after any failure but a refusal.</param>
    public SortedList<string, ProxyCertificate> Of(
        ProxyPlan plan, TrustedRoots roots, IReadOnlyList<string> hosts, ProxySetup? inUse, out bool isPending)
    {
        bool isRotation = _roots?.TrustDomain == roots.TrustDomain && _roots.SigningKeyId != roots.SigningKeyId;
        _roots = roots;
        isPending = false;
        TimeSpan? spread = isRotation ? source.RootChangeSpread : null;
        var found = new SortedList<string, ProxyCertificate>(StringComparer.Ordinal);
        foreach (string name in NamesOf(plan))
        {
            if (source.IsForEnvoy && name.Split('/', 2) is ["sds" or "file-system-certificate", _])
                continue;
            ProxyCertificate? held = inUse?.Certificates.GetValueOrDefault(name);
            SubscriptionState<ProxyCertificate> Leaf(SpiffeId identity, IReadOnlyList<string> names) =>
                Get(name, ProxyLeaf.TopicOf(identity, names, roots.SigningKeyId, held, spread, source, inputs.Time));
            SubscriptionState<ProxyCertificate> state = name.Split('/', 2) switch
            {
                ["leaf", string service] => Leaf(SpiffeId.OfService(plan.TrustDomain, plan.Datacenter, service), hosts),
                [ServiceKinds.MeshGateway] => Leaf(SpiffeId.OfMeshGateway(plan.TrustDomain, plan.Datacenter), []),
                ["inline-certificate", _] => Get(name, ProxyTopics.CertificateEntry(name)),
                ["file-system-certificate", _] => Files(name, Get(name, ProxyTopics.CertificateEntry(name))),
                _ => Refused(name, "the built-in proxy has no such source of certificates"),
            };
            if (state.Match(unknown: held, current: static pair => pair, stale: static pair => pair, refused: null) is { } certificate)
                found[name] = certificate;
            else
                // An Envoy that reconnects has certificates in use, which a configuration without them would take away.
                isPending |= state.IsPending || (source.IsForEnvoy && state.Refusal is null);
        }

        return found;
    }

    /// <summary>Returns the names of all certificates in a plan.</summary>
    public static IEnumerable<string> NamesOf(ProxyPlan plan) =>
        plan.Listeners.SelectMany(static listener => listener.Entrances).Select(static entrance => entrance.Tls?.Certificate ?? "")
            .Concat(plan.Clusters.Select(static cluster => cluster.Tls?.Certificate ?? ""))
            .Where(static name => name.Length > 0).Distinct(StringComparer.Ordinal);

    private SubscriptionState<ProxyCertificate> Get(string name, Topic<ProxyCertificate> topic) =>
        inputs.Get(name, topic, ProblemKind.Certificate);

    /// <summary>Subscribes to the two files that an entry names. Each proxy has its own fence, so proxies do not share them.</summary>
    private SubscriptionState<ProxyCertificate> Files(string name, SubscriptionState<ProxyCertificate> entry)
    {
        SubscriptionState<ProxyCertificate> Read(ProxyCertificate at) => Get(name, new($"files\0{at.ChainPem}\0{at.KeyPem}", s_files)
        {
            Sharing = Sharing.None,
            Fetch = (_, _) => new(ReadFiles(at.ChainPem, at.KeyPem)),
            FromBody = ReadPair,
        });

        return entry.Match(unknown: entry, current: Read, stale: Read, refused: entry);
    }

    private DatacenterAnswer ReadFiles(string chain, string key) => (fence.RefusalOf(chain) ?? fence.RefusalOf(key)) is { } refusal
        ? new(new DatacenterFailure(refusal, Rejection.Forbidden))
        : new(failure: null, body: Encoding.UTF8.GetBytes($"{KeyFiles.Read(chain)}\0{KeyFiles.Read(key)}"));

    /// <summary>Throws while only one of the two files has been replaced, so that the old pair stays in use.</summary>
    private static ProxyCertificate ReadPair(ReadOnlyMemory<byte> files)
    {
        string[] pair = Encoding.UTF8.GetString(files.Span).Split('\0');
        KeyPair.Read(pair[0], pair[1], isRoot: null).TargetCertificate.Dispose();
        return new ProxyCertificate(pair[0], pair[1]);
    }

    private SubscriptionState<ProxyCertificate> Refused(string name, string reason) => Get(name, new(name, SubscriptionPolicy.LastGood)
    {
        Compute = (subscription, _) =>
        {
            subscription.Publish(null, new(reason, Rejection.Forbidden));
            return Task.CompletedTask;
        },
    });
}
