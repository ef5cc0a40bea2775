using System.Text;
using Praetor.Tests.Support;
using Praetor.Transport.Gossip;

namespace Praetor.Tests.Transport;

public class PacketCipherTests
{
    private static readonly byte[] s_text = Encoding.UTF8.GetBytes("a rumour");

    private static byte[] Key(byte first) => [first, .. new byte[15]];

    private static PacketCipher SealOf(string keys, string pool = "lan", bool incoming = true, bool outgoing = true)
    {
        var ring = new KeyRing();
        foreach (char key in keys)
            ring.Install(Key((byte)key));
        return new PacketCipher(pool, ring) { VerifyIncoming = incoming, VerifyOutgoing = outgoing };
    }

    private static byte[] Seal(PacketCipher seal, byte[] bytes, SealKind kind = SealKind.Packet)
    {
        byte[] form = new byte[bytes.Length + PacketCipher.MaxOverheadBytes];
        return form[..seal.Seal(kind, bytes, form)];
    }

    private static (PacketDrop? Drop, byte[] Bytes) Open(PacketCipher seal, byte[] form)
    {
        PacketDrop? drop = seal.TryOpen(SealKind.Packet, form, new byte[form.Length], out ReadOnlySpan<byte> bytes);
        return (drop, bytes.ToArray());
    }

    /// <summary>
    /// Which settings accept which packets (gossip-raft 3.4). Letters are keys, the first one is the primary; -i and -o disable a
    /// verification.
    /// </summary>
    [Theory]
    [InlineData("", "", null)]
    [InlineData("a", "a", null)]
    [InlineData("a", "ba", null)]
    [InlineData("ba", "ab", null)]
    [InlineData("a", "b", PacketDrop.Undecryptable)]
    [InlineData("a", "", PacketDrop.NoKey)]
    [InlineData("", "a", PacketDrop.NotEncrypted)]
    [InlineData("", "a-i", null)]
    [InlineData("a-o", "", null)]
    [InlineData("a-o", "a", PacketDrop.NotEncrypted)]
    [InlineData("a-o", "a-i", null)]
    [InlineData("a", "a-i", null)]
    public void Keys_and_verification_settings_decide_which_packets_are_accepted(string sender, string receiver, PacketDrop? expected)
    {
        PacketCipher from = SealOf(sender.Replace("-o", "", StringComparison.Ordinal), outgoing: !sender.Contains("-o", StringComparison.Ordinal));
        PacketCipher to = SealOf(receiver.Replace("-i", "", StringComparison.Ordinal), incoming: !receiver.Contains("-i", StringComparison.Ordinal));
        (PacketDrop? drop, byte[] bytes) = Open(to, Seal(from, s_text));
        Assert.Equal(expected, drop);
        if (expected is null)
            Assert.Equal(s_text, bytes);
    }

    [Fact]
    public void Every_changed_bit_of_a_sealed_packet_is_noticed()
    {
        PacketCipher seal = SealOf("a");
        byte[] form = Seal(seal, s_text);
        for (int bit = 0; bit < form.Length * 8; bit++)
        {
            byte[] changed = form.ToArray();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotNull(Open(seal, changed).Drop);
        }
    }

    [Fact]
    public void Every_changed_bit_of_a_plain_packet_is_noticed()
    {
        PacketCipher seal = SealOf("");
        byte[] form = Seal(seal, s_text);
        for (int bit = 0; bit < form.Length * 8; bit++)
        {
            byte[] changed = form.ToArray();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotNull(Open(seal, changed).Drop);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    public void Every_shortened_packet_is_refused(string keys)
    {
        PacketCipher seal = SealOf(keys);
        byte[] form = Seal(seal, s_text);
        for (int length = 0; length < form.Length; length++)
            Assert.NotNull(Open(seal, form[..length]).Drop);
    }

    [Fact]
    public void A_packet_of_one_pool_does_not_open_in_another() =>
        Assert.Equal(PacketDrop.Undecryptable, Open(SealOf("a", "wan"), Seal(SealOf("a", "lan"), s_text)).Drop);

    [Fact]
    public void A_packet_sealed_as_one_kind_does_not_open_as_another()
    {
        PacketCipher seal = SealOf("a");
        byte[] form = Seal(seal, s_text, SealKind.Request);
        Assert.Equal(PacketDrop.UnknownKind, Open(seal, form).Drop);
        form[0] = Seal(seal, s_text)[0];
        Assert.Equal(PacketDrop.Undecryptable, Open(seal, form).Drop);
    }

    [Fact]
    public void Sealing_the_same_packet_twice_gives_different_bytes()
    {
        PacketCipher seal = SealOf("a");
        Assert.Equal(1000, Enumerable.Range(0, 1000).Select(_ => Convert.ToHexString(Seal(seal, s_text))).Distinct().Count());
    }

    [Fact]
    public void Random_bytes_never_open()
    {
        var random = new Random(42);
        PacketCipher sealing = SealOf("ab");
        PacketCipher plain = SealOf("");
        for (int i = 0; i < 100_000; i++)
        {
            byte[] bytes = new byte[random.Next(80)];
            random.NextBytes(bytes);
            if (bytes.Length > 0 && i % 2 == 0)
                bytes[0] = (byte)(i % 4 == 0 ? 0x81 : 0x01);
            Assert.NotNull(Open(sealing, bytes).Drop);
            Assert.NotNull(Open(plain, bytes).Drop);
        }
    }

    [Fact]
    public void Sealing_and_opening_allocate_nothing()
    {
        PacketCipher seal = SealOf("ba");
        PacketCipher receiver = SealOf("ab");
        byte[] packet = new byte[1000];
        byte[] form = new byte[packet.Length + PacketCipher.MaxOverheadBytes];
        byte[] scratch = new byte[form.Length];
        Assert.Null(receiver.TryOpen(SealKind.Packet, form.AsSpan(0, seal.Seal(SealKind.Packet, packet, form)), scratch, out _));
        Assert.Equal(0, AllocatedBytes.InSteadyState(() =>
        {
            for (int i = 0; i < 100; i++)
                receiver.TryOpen(SealKind.Packet, form.AsSpan(0, seal.Seal(SealKind.Packet, packet, form)), scratch, out _);
        }));
    }
}
