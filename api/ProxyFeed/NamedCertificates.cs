using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Security;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.ProxyFeed;

/// <summary>Finds the certificates that a plan names: leaves of the mesh, and those of config entries and files.</summary>
internal sealed class NamedCertificates(ProxySource source, FollowedInputs inputs, Followers follow, ProxyFence fence)
{
    private static readonly TimeSpan s_fileInterval = TimeSpan.FromSeconds(2);

    private TrustedRoots? _roots;

    /// <summary>Returns the certificates that could be had. While the servers do not answer, those in use stay.</summary>
    /// <param name="plan">Names them.</param>
    /// <param name="roots">Says which key signs.</param>
    /// <param name="hosts">DNS names for the proxy's leaf.</param>
    /// <param name="inUse">The setup in use. Optional.</param>
    /// <param name="isPending">True if one still awaits its first answer. For an Envoy, also after any failure but a refusal.</param>
    public SortedList<string, ProxyCertificate> Of(ProxyPlan plan, TrustedRoots roots, IReadOnlyList<string> hosts, ProxySetup? inUse, out bool isPending)
    {
        bool isRotation = _roots?.TrustDomain == roots.TrustDomain && _roots.SigningKeyId != roots.SigningKeyId;
        (_roots, isPending) = (roots, false);
        TimeSpan? spread = isRotation ? source.RootChangeSpread : null;
        var found = new SortedList<string, ProxyCertificate>(StringComparer.Ordinal);
        foreach (string name in NamesOf(plan))
        {
            if (source.IsForEnvoy && name.Split('/', 2) is ["sds" or "file-system-certificate", _])
                continue;
            ProxyCertificate? held = inUse?.Certificates.GetValueOrDefault(name);
            Followed<ProxyCertificate> input = name.Split('/', 2) switch
            {
                ["leaf", string service] =>
                    Leaf(name, SpiffeId.OfService(plan.TrustDomain, plan.Datacenter, service), hosts, roots, held, spread),
                [ServiceKinds.MeshGateway] =>
                    Leaf(name, SpiffeId.OfMeshGateway(plan.TrustDomain, plan.Datacenter), [], roots, held, spread),
                ["inline-certificate", _] => Entry(name),
                ["file-system-certificate", _] => Files(name, Entry(name)),
                _ => Refused(name, "the built-in proxy has no such source of certificates"),
            };
            if ((input.Value ?? (input.IsRefused ? null : held)) is { } certificate)
                found[name] = certificate;
            else
                // An Envoy that reconnects has certificates in use, which a configuration without them would take away.
                isPending |= input.IsPending || (source.IsForEnvoy && !input.IsRefused);
        }

        return found;
    }

    /// <summary>Returns the names of all certificates in a plan.</summary>
    public static IEnumerable<string> NamesOf(ProxyPlan plan) =>
        plan.Listeners.SelectMany(static listener => listener.Entrances).Select(static entrance => entrance.Tls?.Certificate ?? "")
            .Concat(plan.Clusters.Select(static cluster => cluster.Tls?.Certificate ?? "")).Where(static name => name.Length > 0).Distinct(StringComparer.Ordinal);

    private Followed<ProxyCertificate> Get(string name, string key, Follower<ProxyCertificate> follower) =>
        inputs.Get(name, key, follower, ProblemKind.Certificate);

    private Followed<ProxyCertificate> Leaf(
        string name, SpiffeId identity, IReadOnlyList<string> hosts, TrustedRoots roots, ProxyCertificate? held, TimeSpan? spread)
    {
        string key = $"{identity} {roots.SigningKeyId} {string.Join(' ', hosts)}";
        AclRight needed = identity.Kind == IdentityKind.MeshGateway
            ? new AclRight(AclResource.Mesh, AclLevel.Write)
            : new AclRight(AclResource.Service, AclLevel.Write, identity.Name);
        Follower<ProxyCertificate> Sign(Followers by) => by.Leaf(identity, hosts, roots.SigningKeyId, held, spread, source.Leaves);
        return Get(name, key, source.Share?.Guarded(key, needed, Sign) ?? Sign(follow));
    }

    /// <summary>Both kinds of entries have the same two fields: with PEM, or with the names of files.</summary>
    private Followed<ProxyCertificate> Entry(string name) => Get(name, name, follow.Topic<ProxyCertificate>(new(
        $"/v1/config/{ApiQuery.EscapePath(name)}", ViewTopic.Named(ViewKind.ConfigEntry, name), root => In(root, name.Split('/', 2)),
        static answer =>
        {
            using var json = JsonDocument.Parse(answer);
            return new ProxyCertificate(json.RootElement.Text("Certificate"), json.RootElement.Text("PrivateKey"));
        })));

    private static DatacenterAnswer<ProxyCertificate> In(StateRoot root, string[] id) => root.ConfigEntries.Find(id[0], id[1])?.Entry switch
    {
        InlineCertificate entry => new(new ProxyCertificate(entry.Certificate, entry.PrivateKey)),
        FileSystemCertificate entry => new(new ProxyCertificate(entry.Certificate, entry.PrivateKey)),
        _ => new(new DatacenterFailure($"Config entry not found for \"{id[0]}\" / \"{id[1]}\"", Rejection.NotFound)),
    };

    private Followed<ProxyCertificate> Files(string name, Followed<ProxyCertificate> entry) =>
        entry.Value is not (string chain, string key) ? entry
        : Get(name, $"files\0{chain}\0{key}", follow.Repeated((_, _) => new(ReadFiles(chain, key)), ReadPair, s_fileInterval));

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

    private Followed<ProxyCertificate> Refused(string name, string reason) => Get(name, name, (publish, _) =>
    {
        publish(new(null, new(reason, Rejection.Forbidden)));
        return Task.CompletedTask;
    });
}
