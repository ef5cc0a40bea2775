using System.Text;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Peering;

namespace Praetor.Core.Import;

/// <summary>Peerings with their secrets and the roots of their peers (consul-snapshot 4.17).</summary>
internal sealed class PeeringImport(ImportContext context)
{
    private const ulong Deleting = 5;
    private const ulong Terminated = 6;

    private readonly List<PeeringRecord> _peerings = [];
    private readonly Dictionary<string, PeerFacts> _trustByName = [];
    private readonly Dictionary<string, PeeringSecrets> _secretsById = [];

    public void Add(object? record)
    {
        var from = new ProtoMessage(record);
        // The time of deletion decides, whatever the state is.
        (string id, string name, ulong state) = (from.Text(1), CatalogKey.Lower(from.Text(2)), (long)from.Inner(4).Number(1) > 0 ? Deleting : from.Number(6));
        if (id.Length == 0 || name.Length == 0)
            throw new FormatException("its ID or name is missing");
        if (IsForeign(from) || state == Deleting)
        {
            context.Report.LeftOut.Add(state == Deleting ? "peerings that were being deleted" : ImportContext.Enterprise, name);
            return;
        }

        var meta = new SortedList<string, string>(StringComparer.Ordinal);
        foreach (ProtoMessage pair in from.All(5).Select(static each => new ProtoMessage(each)))
            meta[pair.Text(1)] = pair.Text(2);
        var remote = new PeerFacts { Datacenter = from.Inner(17).Text(2), Roots = from.Texts(8), Addresses = from.Texts(10) };
        if (from.Text(9).Split('.', 4) is ["server", var datacenter, "peering", var trustDomain])
            remote = remote with { Datacenter = datacenter, TrustDomain = trustDomain };
        string[] manual = from.Texts(18);
        bool isDialer = remote.Addresses.Count + manual.Length > 0;
        context.Claim("peering ID", id);
        context.Claim("peering name", name);
        _peerings.Add(new PeeringRecord
        {
            Id = id,
            Name = name,
            State = state == Terminated ? PeeringState.Terminated : isDialer ? PeeringState.Establishing : PeeringState.Pending,
            Meta = meta.Count > 0 ? meta : null,
            PeerId = isDialer ? from.Text(7) : "",
            ManualAddresses = manual,
            Remote = remote,
            CreateIndex = context.Seen(PackMap.IndexOf(from.Number(11))),
            ModifyIndex = PackMap.IndexOf(from.Number(12)),
        });
    }

    public void AddTrust(object? record)
    {
        var from = new ProtoMessage(record);
        if (!IsForeign(from))
            _trustByName[CatalogKey.Lower(from.Text(2))] = new PeerFacts { TrustDomain = CatalogKey.Lower(from.Text(1)), Roots = from.Texts(4) };
    }

    public void AddSecrets(object? record)
    {
        var from = new ProtoMessage(record);
        _secretsById[from.Text(1)] = new PeeringSecrets(Establishment: from.Inner(2).Text(1), Pending: from.Inner(3).Text(2), Active: from.Inner(3).Text(1));
    }

    public void Finish()
    {
        HashSet<string> trustDomains = [""];
        CertificateAuthority own = context.State.Root.CertificateAuthority;
        var rootsOfOwner = new Dictionary<string, IEnumerable<string>>
        {
            [own.TrustDomain] = own.Roots.Select(static each => each.Certificate),
        };
        foreach (PeeringRecord peering in _peerings)
        {
            context.Raise("peering", peering.ModifyIndex);
            if (peering.HasEnded)
            {
                context.State.Peerings.Add(peering.Ended(peering.State));
                continue;
            }

            PeerFacts trust = _trustByName.GetValueOrDefault(peering.Name, peering.Remote);
            rootsOfOwner.TryAdd(trust.TrustDomain, trust.Roots);
            context.State.Peerings.Add(peering with
            {
                Remote = peering.Remote with { TrustDomain = trust.TrustDomain, Roots = trust.Roots },
                OwnsTrustDomain = trustDomains.Add(trust.TrustDomain),
                HasForeignRoots = ImportRules.IsHostName(trust.TrustDomain) && !trust.Roots.All(rootsOfOwner[trust.TrustDomain].Contains),
                Secrets = _secretsById.GetValueOrDefault(peering.Id, peering.Secrets),
            });
            context.Report.Attention.Add("peerings that connect only when both sides run Praetor; with other server addresses they need a new token", peering.Name);
        }

        context.State.Peerings.Index = context.IndexOf("peering");
    }

    private static bool IsForeign(ProtoMessage from) => ImportContext.IsForeign(Encoding.UTF8.GetBytes(from.Text(3)));
}
