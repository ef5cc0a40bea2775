using System.Net;
using Praetor.Core.Gossip;

namespace Praetor.Tests.Gossip;

/// <summary>Well-formed packets of somebody who is no member, in a pool without an encryption key: what they say does not last.</summary>
public sealed class ForgedGossipTests
{
    private static readonly IPEndPoint s_stranger = new(IPAddress.Parse("192.0.2.1"), 8301);
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(5);

    /// <summary>The clock of the wall, from which a real member takes its first incarnation.</summary>
    private const long Now = 1_800_000_000_000;

    [Theory]
    [InlineData(Now + 1)]
    [InlineData(1L << 61)]
    [InlineData((1L << 61) + Now - 1)]
    [InlineData((1L << 61) + Now)]
    [InlineData((1L << 62) - 2)]
    [InlineData((1L << 62) - 1)]
    public void A_member_refutes_a_forged_leave_with_any_incarnation(long incarnation)
    {
        VirtualPool pool = Pool(5, seed: 81);

        for (int i = 0; i < 3; i++)
        {
            Forge(pool.Members, (ref PacketWriter packet) => packet.Accuse(GossipMessage.Dead, (ulong)incarnation, "n5"u8, "n5"u8));
            pool.Run(TimeSpan.FromMilliseconds(300));
        }

        Assert.True(pool.RunUntil(() => IsWhole(pool), s_soon), Describe(pool));
        pool.Run(TimeSpan.FromMinutes(2));
        Assert.True(IsWhole(pool), Describe(pool));
    }

    [Fact]
    public void A_member_expelled_with_the_highest_incarnation_can_restart()
    {
        VirtualPool pool = Pool(4, seed: 82);
        pool.Members[3].Kill();
        Forge(pool.Members, static (ref PacketWriter packet) => packet.Accuse(GossipMessage.Dead, (1UL << 61) + Now - 1, "n4"u8, "n4"u8));
        pool.Run(s_soon);

        VirtualMember again = pool.Add("n4", address: pool.Members[3].EndPoint.Address.ToString(), incarnation: Now + 60_000);
        again.Join(pool.Members[0]);

        Assert.True(pool.RunUntil(() => pool.Members.Take(3).All(member => member.StatusOf("n4") == MemberStatus.Alive), s_soon));
    }

    [Theory]
    [InlineData(1UL << 40)]
    [InlineData(1UL << 61)]
    [InlineData((1UL << 62) - 1)]
    [InlineData((1UL << 63) - 2)]
    public void Events_still_arrive_after_a_forged_one_with_any_logical_time(ulong time)
    {
        VirtualPool pool = Pool(4, seed: 83);

        foreach (VirtualMember member in pool.Members)
        {
            Forge([member], (ref PacketWriter packet) => packet.UserEvent(time, "forged"u8, default));
            pool.Run(TimeSpan.FromSeconds(1));
        }

        VirtualMember late = pool.Add("n5", incarnation: Now);
        late.Join(pool.Members[0]);
        pool.Run(s_soon);
        foreach (VirtualMember member in pool.Members)
        {
            member.Fire($"of {member.Name}");
            Assert.True(pool.RunUntil(() => pool.Members.All(other => other.Events.Any(happened => happened.Name == $"of {member.Name}")), s_soon), member.Name);
        }
    }

    [Fact]
    public void A_forged_member_cannot_take_the_node_id_of_an_alive_member()
    {
        VirtualPool pool = Pool(3, seed: 84);
        byte[] tags = TagCodec.Encode(new SortedList<string, string> { ["dc"] = "dc1", ["id"] = "id-n2", ["role"] = "consul" });
        var shadow = new Peer("a-shadow", new PeerFacts(s_stranger, tags)) { Incarnation = Now };

        Forge(pool.Members, (ref PacketWriter packet) => packet.Alive(shadow));
        pool.Run(s_soon);

        Assert.All(pool.Members, member => Assert.Equal(MemberStatus.None, member.StatusOf("a-shadow")));
        Assert.Contains(pool.Members[0].Notes, static note => note.Detail == "Member 'a-shadow' has conflicting node ID 'id-n2' with member 'n2'");
    }

    [Fact]
    public void A_flood_of_forged_members_is_limited_and_does_not_delay_a_refutation()
    {
        VirtualPool pool = Pool(5, seed: 85);
        byte[] tags = TagCodec.Encode(new SortedList<string, string> { ["dc"] = "dc1", ["role"] = "node" });

        for (int i = 0; i < 20_000; i++)
        {
            var forged = new Peer($"forged-{i}", new PeerFacts(new IPEndPoint(IPAddress.Parse("198.51.100.1"), 1 + i), tags)) { Incarnation = Now };
            Forge([pool.Members[i % 5]], (ref PacketWriter packet) => packet.Alive(forged));
            if (i % 20 == 0)
                pool.Run(TimeSpan.FromMilliseconds(1));
        }

        Assert.All(pool.Members, static member => Assert.InRange(member.Pool.Members.Count, 5, 1500));
        Forge(pool.Members.Take(4), static (ref PacketWriter packet) => packet.Accuse(GossipMessage.Dead, Now + 1, "n5"u8, "n5"u8));
        Assert.True(pool.RunUntil(() => IsWhole(pool), s_soon), Describe(pool));
    }

    private delegate void Forgery(ref PacketWriter packet);

    private static void Forge(IEnumerable<VirtualMember> to, Forgery write)
    {
        Span<byte> room = stackalloc byte[1400];
        var packet = new PacketWriter(room);
        write(ref packet);
        byte[] bytes = room[..packet.Length].ToArray();
        foreach (VirtualMember member in to.Where(static member => member.IsUp).ToList())
            member.Do((gossip, now, effects) => gossip.ReceivePacket(now, s_stranger, bytes, effects));
    }

    private static VirtualPool Pool(int count, int seed)
    {
        var pool = new VirtualPool(seed);
        for (int i = 1; i <= count; i++)
            pool.Add($"n{i}", incarnation: Now).Join(pool.Members[0]);
        Assert.True(pool.RunUntil(() => IsWhole(pool), s_soon));
        return pool;
    }

    private static bool IsWhole(VirtualPool pool) => pool.Members.All(member => pool.Members.All(other => member.StatusOf(other.Name) == MemberStatus.Alive));

    private static string Describe(VirtualPool pool) =>
        string.Join("; ", pool.Members.Select(member => $"{member.Name}: {string.Join(' ', pool.Members.Select(other => member.StatusOf(other.Name)))}"));
}
