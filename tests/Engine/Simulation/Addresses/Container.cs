using System.Net;
using Praetor.Core.Gossip;
using Praetor.Tests.Gossip;

namespace Praetor.Tests.Simulation.Addresses;

/// <summary>An agent through all its runs: its name, its configuration and its disk. A tag names its project, for the judge.</summary>
internal sealed class Container(VirtualPool network, string project, string name, PoolKind kind, AddressSabotage sabotage)
{
    public const string ProjectTag = "project";

    private IReadOnlyList<Member>? _remembered;
    private int _disks;

    public string Project => project;

    public string Name => name;

    public string Datacenter { get; init; } = "dc1";

    /// <summary>Empty for a client agent.</summary>
    public string Cluster { get; set; } = "";

    public bool IsServer => Cluster.Length > 0;

    /// <summary>True if it has a retry_join that names the servers of its project.</summary>
    public bool IsConfigured { get; init; }

    public VirtualMember Gossip { get; private set; } = null!;

    public IPEndPoint EndPoint => Gossip.EndPoint;

    public void Start(IPEndPoint address)
    {
        var tags = new SortedList<string, string>(StringComparer.Ordinal)
        {
            ["dc"] = Datacenter,
            ["id"] = $"{project}-{name}-{_disks}",
            ["role"] = IsServer ? "consul" : "node",
            [ProjectTag] = project,
        };
        if (IsServer)
            tags[PoolClusters.Tag] = Cluster;
        var identity = new GossipIdentity
        {
            Pool = kind,
            Name = name,
            EndPoint = address,
            Tags = tags,
            IsBlank = !IsServer && !IsConfigured && _remembered is null,
            FirstIncarnation = network.NowUs / 1000,
        };
        Kinship kinship = sabotage == AddressSabotage.AnyAnswerIsMerged ? new Credulous() : new Kinship();
        Gossip = network.Add(identity, random => new GossipPool(identity, network.Profile, random) { Kinship = kinship });
    }

    public void Stop()
    {
        _remembered = [.. Gossip.Pool.Members.Where(member => member.Status == MemberStatus.Alive && member.Name != name)];
        Gossip.Kill();
    }

    public void EmptyDisk()
    {
        _remembered = null;
        _disks++;
    }

    public bool Sees(Container other) => Gossip.Pool.Find(other.Name) is { Status: MemberStatus.Alive } member
        && member.Addr == other.EndPoint.Address.ToString() && member.Id == other.Gossip.Identity.Tags["id"];

    /// <summary>Calls the members in its file, once.</summary>
    public void Recall()
    {
        if (sabotage != AddressSabotage.FileIsJoined)
        {
            Gossip.Do((pool, _, effects) => pool.Recall(_remembered ?? [], effects));
            return;
        }

        foreach (Member member in _remembered ?? [])
            Gossip.Do((pool, _, effects) => pool.Join(new IPEndPoint(IPAddress.Parse(member.Addr), member.Port), effects));
    }

    private sealed class Credulous : Kinship
    {
        public override bool Holds(PeerTable known, Peer self, PoolState remote, bool isUnattached) => true;
    }
}
