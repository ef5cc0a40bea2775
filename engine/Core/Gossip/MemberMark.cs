using System.Numerics;

namespace Praetor.Core.Gossip;

/// <summary>
/// Four bytes that tell which member a packet or a probe is for, because another may have its address by now. They follow from the name
/// and the node id. Those of a server follow from the name alone, so that a rebuilt one takes its place. Wire format.
/// </summary>
internal static class MemberMark
{
    /// <summary>Stands for the mark of a sender of release 0.5.0, which names none.</summary>
    public const uint None = 0;

    public static uint Of(Peer peer) => Of(peer.NameBytes, peer.Facts);

    public static uint Of(ReadOnlySpan<byte> name, PeerFacts facts)
    {
        uint mark = uint.MaxValue;
        foreach (byte each in name)
            mark = BitOperations.Crc32C(mark, each);
        foreach (char each in facts.IsServer ? "" : facts.Id)
            mark = BitOperations.Crc32C(mark, each);
        return Math.Max(mark, None + 1);
    }
}
