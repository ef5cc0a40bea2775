using System.Net;
using Praetor.Core.Gossip;
using Praetor.Runtime.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>What one member does in a large pool, by counts.</summary>
public sealed class GossipGrowthTests
{
    private const long SecondUs = 1_000_000;

    /// <summary>A push-pull reads the whole table by its nature, so none must occur unless a test waits for it.</summary>
    private const int PushPullIntervalMs = int.MaxValue;

    private readonly GossipEffects _effects = new();
    private readonly CountingTable _table = new();

    [Fact]
    public void A_dead_member_makes_no_probe_or_answer_read_the_table()
    {
        GossipPool pool = PoolOf(10_000);
        Receive(pool, 0, static (ref PacketWriter packet) => packet.Accuse(GossipMessage.Dead, 1, "n7"u8, "n8"u8));
        _table.Reads = 0;

        for (long nowUs = SecondUs; nowUs <= 16 * SecondUs; nowUs += SecondUs)
        {
            pool.Tick(nowUs, _effects);
            Receive(pool, nowUs, static (ref PacketWriter packet) => packet.Ping(1, "n0"u8));
        }

        Assert.Equal(MemberStatus.Failed, pool.Find("n7")!.Status);
        Assert.InRange(_table.Reads, 1, 200);
    }

    [Fact]
    public void The_last_check_of_a_suspect_lists_only_the_two_members_and_the_servers()
    {
        GossipPool pool = PoolOf(1000);
        Receive(pool, 0, static (ref PacketWriter packet) => packet.Accuse(GossipMessage.Suspect, 1, "n7"u8, "n8"u8));

        pool.Tick(73 * SecondUs, _effects);

        PoolExchange.KindOf(_effects.Exchanges[0].Request, out ReadOnlySpan<byte> body);
        Assert.Equal(["n1", "n7", "n0"], PoolExchange.Decode(body, _table).Peers.Select(static peer => GossipFields.Text(peer.Name)));
    }

    [Fact]
    public void An_exchange_looks_up_each_unchanged_member_once()
    {
        GossipPool pool = PoolOf(1001);

        pool.ReceiveExchange(0, PeerOf(1).EndPoint, StateOf(1, 1000), _effects);

        Assert.InRange(_table.Lookups, 1000, 1010);
    }

    [Fact]
    public void A_joiner_spreads_only_itself_and_the_newest_members()
    {
        GossipPool joiner = PoolOf(1);

        joiner.ExchangeAnswered(0, joiner.Join(PeerOf(1).EndPoint, _effects), StateOf(1, 10_000), _effects);

        Assert.Equal(10_001, joiner.UpCount);
        Assert.Equal(32 + 2, joiner.QueuedRumours);
    }

    [Fact]
    public void A_member_that_joins_another_pool_spreads_all_of_it_to_its_own()
    {
        GossipPool joiner = PoolOf(2);

        joiner.ExchangeAnswered(0, joiner.Join(PeerOf(2).EndPoint, _effects), StateOf(2, 500), _effects);

        Assert.Equal(500 + 2, joiner.QueuedRumours);
    }

    [Theory]
    [InlineData(999, 0)]
    [InlineData(1000, 1)]
    public void Only_an_exchange_that_brings_unknown_members_hastens_the_next_push_pull(int listed, int pushPulls)
    {
        GossipPool pool = PoolOf(1000);
        long nowUs = 6L * PushPullIntervalMs * 1000;
        pool.Tick(nowUs, _effects);
        _effects.Clear();

        pool.ReceiveExchange(nowUs, PeerOf(1).EndPoint, StateOf(1, listed), _effects);
        pool.Tick(nowUs + (PushPullIntervalMs * 1000L), _effects);

        Assert.Equal(pushPulls, _effects.Exchanges.Count(static exchange => exchange.Request[1] == (byte)ExchangeKind.State));
    }

    [Slow]
    [Theory]
    [InlineData(10, 1010)]
    [InlineData(4000, 8000)]
    public void An_unsolicited_exchange_adds_a_thousand_members_or_doubles_the_pool(int before, int after)
    {
        GossipPool pool = PoolOf(before);

        pool.ReceiveExchange(0, PeerOf(1).EndPoint, StateOf(1, 10_000), _effects);
        Assert.Equal(after, pool.UpCount);

        pool.ReceiveExchange(SecondUs, PeerOf(1).EndPoint, StateOf(1, 10_000), _effects);
        Assert.Equal(after + 100, pool.UpCount);
    }

    [Theory]
    [InlineData(20, 1010)]
    [InlineData(4000, 1000)]
    public void A_nearly_full_packet_is_not_offered_the_whole_queue(int largeRumours, int filled)
    {
        var queue = new BroadcastQueue("n0");
        queue.Add(RumourSubject.Intent, "oldest", new byte[10], members: 10_000);
        for (int i = 0; i < largeRumours; i++)
            queue.Add(RumourSubject.Member, $"m{i}", new byte[200], members: 10_000);

        Assert.Equal(filled, queue.Fill(new byte[1100], limit: 20));
    }

    [Fact]
    public void A_change_of_one_member_looks_up_only_that_member()
    {
        Member[] members = [.. Enumerable.Range(0, 10_000).Select(static i => new Member { Name = $"n{i:00000}", Addr = "" })];
        Member failed = members[4711] with { Status = MemberStatus.Failed };
        int lookups = 0;

        Member[] changed = MemberList.With(members, [failed.Name, failed.Name], _ =>
        {
            lookups++;
            return failed;
        });

        Assert.Equal(1, lookups);
        Assert.Equal([.. members[..4711], failed, .. members[4712..]], changed);
    }

    [Fact]
    public void A_list_stays_the_same_object_if_a_change_concerns_none_of_its_members()
    {
        Member[] servers = [new Member { Name = "s1", Addr = "" }];

        Assert.Same(servers, MemberList.With(servers, ["c1", "s1"], name => name == "s1" ? servers[0] : null));
    }

    [Fact]
    public void The_member_list_stays_sorted_and_complete_under_random_changes()
    {
        var random = new Random(5);
        var model = new SortedDictionary<string, Member>(StringComparer.Ordinal);
        Member[] members = [];
        for (int round = 0; round < 500; round++)
        {
            List<string> names = [.. Enumerable.Range(0, random.Next(8)).Select(_ => $"n{random.Next(30)}").Order(StringComparer.Ordinal)];
            foreach (string name in names)
            {
                if (random.Next(3) == 0)
                    model.Remove(name);
                else
                    model[name] = new Member { Name = name, Addr = "", Port = round };
            }

            members = MemberList.With(members, names, name => model.GetValueOrDefault(name));
            Assert.Equal(model.Values, members);
        }
    }

    private delegate void Writing(ref PacketWriter packet);

    private static SortedList<string, string> TagsOf(int number) =>
        new(StringComparer.Ordinal) { ["dc"] = "dc1", [number == 1 ? PoolClusters.Tag : "segment"] = "a" };

    private static Peer PeerOf(int number)
    {
        var endPoint = new IPEndPoint(new IPAddress([10, 0, (byte)(number >> 8), (byte)number]), 8301);
        var facts = new PeerFacts(endPoint, TagCodec.Encode(TagsOf(number)));
        var peer = new Peer($"n{number}", facts) { Incarnation = 1, State = SwimState.Alive };
        peer.SetStatus(MemberStatus.Alive, 0);
        return peer;
    }

    private static byte[] StateOf(int first, int count) => PoolExchange.Encode(new PoolState
    {
        Pool = PoolKind.Lan,
        Sender = $"n{first}",
        Datacenter = "dc1",
        Peers = [.. Enumerable.Range(first, count).Select(static number => PeerOf(number).ToState())],
    });

    /// <summary>The pool of n0, which knows the members from n1 on. n1 is a server.</summary>
    private GossipPool PoolOf(int members)
    {
        var random = new Random(1);
        var order = new ProbeOrder(random, keptUs: 0);
        foreach (Peer peer in Enumerable.Range(1, members - 1).Select(PeerOf))
        {
            _table.Add(peer);
            order.Append(peer);
        }

        var identity = new GossipIdentity { Pool = PoolKind.Lan, Name = "n0", EndPoint = PeerOf(0).EndPoint, Tags = TagsOf(0) };
        var pool = new GossipPool(identity, GossipProfile.Lan with { PushPullIntervalMs = PushPullIntervalMs }, random, _table, order);
        pool.Start(0, _effects);
        return pool;
    }

    private void Receive(GossipPool pool, long nowUs, Writing write)
    {
        Span<byte> room = stackalloc byte[1400];
        var packet = new PacketWriter(room);
        write(ref packet);
        pool.ReceivePacket(nowUs, PeerOf(8).EndPoint, room[..packet.Length], _effects);
    }

    private sealed class CountingTable : PeerTable
    {
        public int Reads { get; set; }

        public int Lookups { get; private set; }

        public override Peer this[int index]
        {
            get
            {
                Reads++;
                return base[index];
            }
        }

        public override Peer? Find(ReadOnlySpan<byte> name)
        {
            Lookups++;
            return base.Find(name);
        }
    }
}
