using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Peering;

/// <summary>What a peer may put into this cluster's state. A peer belongs to someone else, so its share of memory and of the apply loop is bounded. Pure.</summary>
public static class ImportRules
{
    /// <summary>Size of one peer's catalog: more than 100,000 usual instances.</summary>
    public const long MaxBytes = 64 * 1024 * 1024;

    /// <summary>Longest message. It must fit into a log entry.</summary>
    public const int MaxMessageBytes = 6 * 1024 * 1024;

    /// <summary>Instances on one node: a change of the node touches each. Also the number of changes in one message.</summary>
    public const int MaxTogether = 4096;

    /// <summary>Roots, and addresses of servers.</summary>
    public const int MaxListed = 64;

    internal const int MaxServices = (int)(MaxBytes / SharedInstance.RecordBytes);

    /// <summary>Longest <see cref="SharedInstance.Key"/> of an imported instance.</summary>
    internal const int MaxKeyLength = (2 * MaxNameLength) + 1;

    private const int MaxInstanceBytes = 128 * 1024;
    private const int MaxNameLength = 512;
    private const int MaxRootLength = 32 * 1024;

    /// <summary>Returns the changes without the instances that break a limit. The others go on (datacenters 6.3).</summary>
    /// <param name="root">The state with all earlier imports.</param>
    /// <param name="peer">Name of the peering.</param>
    /// <param name="updates">What the peer has sent.</param>
    /// <param name="problem">Why the first instance was left out; null if none was.</param>
    /// <exception cref="InvalidDataException">No correct peer sends this.</exception>
    public static IReadOnlyList<ServiceUpdate> Admit(StateRoot root, string peer, IReadOnlyList<ServiceUpdate> updates, out string? problem)
    {
        if (updates.Count > MaxTogether || updates.Sum(static update => update.Changed.Count) > MaxTogether)
            throw new InvalidDataException($"a message has more than {MaxTogether} changes");
        CatalogTables catalog = root.OfPeer(peer).Catalog;
        long bytes = root.Peerings.PeerOf(peer)?.SizeBytes ?? 0;
        Dictionary<string, NodeUse> nodes = [];
        string? first = null;
        ServiceUpdate[] admitted = [.. updates.Select(update => update with { Changed = [.. update.Changed.Where(instance => Admits(update.Name, instance))] })];
        problem = first;
        return admitted;

        bool Admits(string name, SharedInstance instance)
        {
            string? refusal = Malformed(name, instance) ?? TooMuch(instance.Node, instance.Service);
            first ??= refusal is null ? null : $"an instance of {Quote(name)} is not imported: {refusal}";
            return refusal is null;
        }

        string? TooMuch(NodeRecord node, ServiceRecord service)
        {
            NodeUse? use = nodes.GetValueOrDefault(CatalogKey.Lower(node.Name));
            if (use is not null && !CatalogCodec.SameContent(use.Node, node))
                throw new InvalidDataException($"a message has two versions of node {Quote(node.Name)}");
            ServiceRecord? old = catalog.FindService(node.Name, service.Id);
            int before = use?.Instances ?? catalog.ServicesOfNode(node.Name).Count(), instances = before + (old is null ? 1 : 0);
            int nodeBytes = SharedInstance.SizeOf(node), oldNodeBytes = use is null ? SharedInstance.SizeOf(catalog.FindNode(node.Name)) : nodeBytes;
            long growth = Math.Max(0, SharedInstance.SizeOf(service with { Node = node.Name }) - SharedInstance.SizeOf(old))
                + Math.Max(0, nodeBytes - oldNodeBytes + (instances * SharedInstance.RepeatedOf(nodeBytes)) - (before * SharedInstance.RepeatedOf(oldNodeBytes)));
            if (instances > MaxTogether)
                return $"its node has more than {MaxTogether} instances";
            if (growth > 0 && bytes + growth > MaxBytes)
                return $"the services of one peer may have {MaxBytes / 1024 / 1024} MB";
            bytes += growth;
            nodes[CatalogKey.Lower(node.Name)] = new NodeUse(node, instances);
            return null;
        }
    }

    /// <summary>Returns the peering with what the peer says about itself.</summary>
    /// <exception cref="InvalidDataException">The facts are malformed.</exception>
    public static PeeringRecord WithFacts(StateRoot root, PeeringRecord peering, PeerFacts facts)
    {
        if (!IsHostName(facts.Datacenter) || !IsHostName(facts.TrustDomain) || !facts.Addresses.All(IsName))
            throw new InvalidDataException("the datacenter, the trust domain or an address of the peer is not a valid name");
        if (facts.Roots.Count > MaxListed || facts.Addresses.Count > MaxListed || facts.Services.Count > MaxServices || facts.Roots.Any(static pem => pem.Length > MaxRootLength))
            throw new InvalidDataException("the peer has too many roots, addresses or services");
        // Invalid UTF-8 grows threefold when it is stored. A record near the size of a log entry would make every snapshot impossible to restore.
        if (FieldWriter.ToBytes(facts.Write).Length > MaxMessageBytes)
            throw new InvalidDataException("the roots, addresses and names of the peer are too long");
        IEnumerable<string>? owners = RootsOfOwner(root, peering, facts.TrustDomain);
        // Without a common root the peer keeps its own. They secure the stream, and plans leave them out.
        string[] common = owners is null ? [] : [.. facts.Roots.Intersect(owners)];
        if (common.Length > 0)
            facts = facts with { Roots = common };
        IReadOnlyList<string> addresses = !peering.IsDialer ? [] : facts.Addresses.Count > 0 ? facts.Addresses : peering.Remote.Addresses;
        facts = facts with { Addresses = addresses, Services = [.. facts.Services.Where(IsName)] };
        return peering with
        {
            Remote = facts.IsSameAs(peering.Remote) ? peering.Remote : facts,
            OwnsTrustDomain = owners is null,
            HasForeignRoots = owners is not null && common.Length == 0 && facts.Roots.Count > 0,
        };
    }

    /// <summary>
    /// Returns the roots of the other cluster that has a trust domain; null if there is none. Proxies know a caller by its trust domain,
    /// so only these roots count for it. Datacenters of one mesh share both.
    /// </summary>
    public static IEnumerable<string>? RootsOfOwner(StateRoot root, PeeringRecord peering, string trustDomain) =>
        trustDomain == root.CertificateAuthority.TrustDomain ? root.CertificateAuthority.Roots.Select(static each => each.Certificate)
        : root.Peerings.All().FirstOrDefault(other => other.Id != peering.Id && other.OwnsTrustDomain
            && other.Remote.TrustDomain == trustDomain)?.Remote.Roots;

    /// <summary>A text of a peer as it may appear in logs and errors.</summary>
    public static string Quote(string text) => GoQuote.Quote(text.Length > MaxNameLength ? text[..MaxNameLength] : text);

    private static string? Malformed(string name, SharedInstance instance) => instance.Service switch
    {
        var service when !IsName(instance.Node.Name) || !IsName(service.Id) || !IsName(service.Name) => "a name is empty, too long or not printable",
        var service when CatalogKey.Lower(service.Name) != CatalogKey.Lower(name) => "it belongs to another service",
        { Proxy: { } proxy } when !IsName(proxy.DestinationServiceName) => "its destination is not a valid name",
        not { Port: >= 0 and <= ushort.MaxValue, Weights: { Passing: >= 0 and <= ushort.MaxValue, Warning: >= 0 and <= ushort.MaxValue } } => "its port or a weight is out of range",
        _ => instance.SizeBytes > MaxInstanceBytes ? $"it has more than {MaxInstanceBytes} bytes" : null,
    };

    internal static bool IsName(string name) => name.Length is > 0 and <= MaxNameLength && !name.Any(char.IsControl);

    internal static bool IsHostName(string name) =>
        name.Length <= MaxNameLength && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_' or '.');

    private sealed record NodeUse(NodeRecord Node, int Instances);
}
