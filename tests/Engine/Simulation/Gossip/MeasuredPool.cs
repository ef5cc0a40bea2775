using System.Net;
using Praetor.Core.Gossip;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Agent;
using Praetor.Tests.Gossip;
using Praetor.Transport.Framing;
using Praetor.Transport.Gossip;

namespace Praetor.Tests.Simulation.Gossip;

/// <summary>A <see cref="VirtualPool"/> of agents with real tags that counts bytes and changes instead of storing them.</summary>
internal sealed class MeasuredPool
{
    public const int Servers = 3;

    private const int IpAndUdpBytes = 28;
    private const int StreamFramingBytes = 5;
    private const int CompressionStepBytes = 1024;

    private readonly Random _random;
    private readonly List<PeerTable> _tables = [];
    private readonly List<Traffic> _sent = [];
    private readonly Dictionary<string, PeerFacts> _facts = [];
    private readonly Dictionary<(MemberChangeKind, string), Spread> _spreads = [];
    private readonly Dictionary<int, double> _compression = [];

    public MeasuredPool(int seed)
    {
        _random = new Random(seed);
        Network = new VirtualPool(seed) { OnStep = AfterStep, OnStream = CountStream };
    }

    public VirtualPool Network { get; }

    public List<VirtualMember> Members => Network.Members;

    /// <summary>Probes that ended in a suspicion.</summary>
    public int Suspicions { get; private set; }

    /// <summary>Members that some other member has considered failed.</summary>
    public int Failed => _spreads.Keys.Count(static key => key.Item1 == MemberChangeKind.Failed);

    /// <summary>A pool whose members have known each other for a long time.</summary>
    /// <param name="members">Its size.</param>
    /// <param name="seed">Seed of all random numbers.</param>
    /// <param name="isShared">False gives each member a production table with records of its own.</param>
    public static MeasuredPool Settled(int members, int seed, bool isShared = true)
    {
        var pool = new MeasuredPool(seed);
        GossipIdentity[] identities = [.. Enumerable.Range(0, members).Select(pool.Identity)];
        var shared = new SharedPeers(identities);
        for (int self = 0; self < members; self++)
        {
            PeerTable table = isShared ? new SharedPeerTable(shared, self) : FullTable(shared, self);
            Func<int, Peer> keep = table is SharedPeerTable sharing ? sharing.Keep : index => table[index];
            pool.Add(identities[self], table, random => new DrawnProbeOrder(random, table, keep));
        }

        return pool;
    }

    /// <summary>Starts an agent with the production table and probe order. All but the first join one of the servers.</summary>
    public VirtualMember Join()
    {
        long keptUs = Network.Profile.GossipToTheDeadMs * 1000L;
        VirtualMember member = Add(Identity(Members.Count), new PeerTable(), random => new ProbeOrder(random, keptUs));
        if (member.Index > 0)
            member.Join(Members[_random.Next(Math.Min(Servers, member.Index))]);
        return member;
    }

    /// <summary>How far a change of a member has spread. The member itself counts for its join.</summary>
    public Spread SpreadOf(MemberChangeKind kind, VirtualMember member) => _spreads.GetValueOrDefault((kind, member.Name));

    public Traffic SentBy(VirtualMember member) => _sent[member.Index];

    /// <summary>Lets time pass, and returns what a member has sent in a second, on average.</summary>
    public Traffic Measure(int seconds)
    {
        for (int i = 0; i < _sent.Count; i++)
            _sent[i] = default;
        Network.Run(TimeSpan.FromSeconds(seconds));
        double memberSeconds = (double)seconds * _sent.Count;
        return new Traffic(_sent.Sum(static sent => sent.Udp) / memberSeconds, _sent.Sum(static sent => sent.Tcp) / memberSeconds);
    }

    /// <summary>Lets time pass in steps of 100 ms until something holds; false if it does not within the time.</summary>
    public bool RunUntil(Func<bool> holds, int seconds)
    {
        for (int step = 0; step < 10 * seconds && !holds(); step++)
            Network.Run(TimeSpan.FromMilliseconds(100));
        return holds();
    }

    private static PeerTable FullTable(SharedPeers shared, int self)
    {
        var table = new PeerTable();
        foreach (Peer peer in Enumerable.Range(0, shared.Count).Where(member => member != self).Select(shared.Fresh))
        {
            table.Add(peer);
            table.TakeId(peer);
        }

        return table;
    }

    private VirtualMember Add(GossipIdentity identity, PeerTable table, Func<Random, ProbeOrder> order)
    {
        _tables.Add(table);
        _sent.Add(default);
        return Network.Add(identity, random => new GossipPool(identity, Network.Profile, random, table, order(random)));
    }

    private GossipIdentity Identity(int index)
    {
        byte[] id = new byte[16];
        _random.NextBytes(id);
        var address = new IPAddress([10, 0, (byte)(index / 250), (byte)((index % 250) + 1)]);
        AgentOptions agent = AgentHarness.Options with { NodeName = $"ip-{address}".Replace('.', '-'), NodeId = new Guid(id).ToString() };
        var facts = new ServerFacts { AclsEnabled = true, ClusterId = index < Servers ? $"{Guid.Empty}" : "", Release = "1.2.3+1a2b3c4d" };
        return new GossipIdentity
        {
            Pool = PoolKind.Lan,
            Name = agent.NodeName,
            EndPoint = new IPEndPoint(address, facts.SerfLanPort),
            Tags = (index < Servers ? OwnMember.Lan(agent, facts) : OwnMember.Client(agent, facts)).Tags,
            FirstIncarnation = 1_800_000_000_000 + _random.Next(),
        };
    }

    private void AfterStep(VirtualMember member, GossipEffects effects)
    {
        PeerTable table = _tables[member.Index];
        foreach (OutgoingPacket packet in effects.Packets)
            _sent[member.Index] += new Traffic(packet.Length + PacketCipher.MaxOverheadBytes + IpAndUdpBytes, 0);
        foreach (GossipNote note in effects.Notes)
            Suspicions += note.Kind == GossipNoteKind.Suspected ? 1 : 0;
        foreach ((MemberChangeKind kind, Member changed) in effects.Changes)
        {
            Spread spread = _spreads.GetValueOrDefault((kind, changed.Name), new Spread(0, Network.NowUs, 0));
            _spreads[(kind, changed.Name)] = spread with { Members = spread.Members + 1, LastUs = Network.NowUs };
            // Tags never change here. One copy of them serves all tables.
            if (kind == MemberChangeKind.Joined && table.TryFind(changed.Name, out Peer? peer) && !_facts.TryAdd(peer.Name, peer.Facts))
                peer.SetFacts(_facts[peer.Name]);
        }

        (table as SharedPeerTable)?.EndStep();
        member.Changes.Clear();
        member.Notes.Clear();
    }

    /// <summary>Compressing every state would take a large part of the run, so states of about the same length share one ratio.</summary>
    private void CountStream(VirtualMember sender, byte[] message)
    {
        double ratio = 1;
        if (message.Length >= CompressedBody.MinBodyBytes && !_compression.TryGetValue(message.Length / CompressionStepBytes, out ratio))
        {
            int compressed = CompressedBody.TryCompress(message, new byte[CompressedBody.MaxCompressedBytes(message.Length)]);
            _compression[message.Length / CompressionStepBytes] = ratio = compressed > 0 ? (double)compressed / message.Length : 1;
        }

        _sent[sender.Index] += new Traffic(0, (message.Length * ratio) + StreamFramingBytes + PacketCipher.MaxOverheadBytes);
    }
}

/// <summary>Bytes in datagrams and in streams.</summary>
internal readonly record struct Traffic(double Udp, double Tcp)
{
    public static Traffic operator +(Traffic left, Traffic right) => new(left.Udp + right.Udp, left.Tcp + right.Tcp);
}

/// <summary>The number of members that have seen a change, and when the first and the last of them did.</summary>
internal readonly record struct Spread(int Members, long FirstUs, long LastUs);
