using System.Diagnostics.CodeAnalysis;
using System.Net;
using Praetor.Core.Codec;

namespace Praetor.Core.Gossip;

/// <summary>
/// The known members, by name, with random selection. Looking up a name from a packet allocates nothing. The virtual members let a
/// simulation share records between the tables of thousands of pools.
/// </summary>
internal class PeerTable
{
    private readonly Dictionary<byte[], Peer> _byName = new(BytesComparer.Instance);
    private readonly Dictionary<byte[], Peer>.AlternateLookup<ReadOnlySpan<byte>> _byBytes;
    private readonly Dictionary<string, Peer> _byId = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<Peer> _all = [];
    private readonly HashSet<Peer> _gone = [];

    public PeerTable() => _byBytes = _byName.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>All members, in the order in which they were added.</summary>
    public IEnumerable<Peer> All
    {
        get
        {
            for (int i = 0; i < Count; i++)
                yield return this[i];
        }
    }

    /// <summary>The dead and left members.</summary>
    public IReadOnlyCollection<Peer> Gone => _gone;

    public virtual int Count => _all.Count;

    /// <summary>Number of alive and suspect members.</summary>
    public int UpCount => Count - _gone.Count;

    public virtual Peer this[int index] => _all[index];

    public virtual Peer? Find(ReadOnlySpan<byte> name) => _byBytes.TryGetValue(name, out Peer? peer) ? peer : null;

    public bool TryFind(string name, [NotNullWhen(true)] out Peer? peer) =>
        (peer = Find(System.Text.Encoding.UTF8.GetBytes(name))) is not null;

    /// <summary>Finds a dead or left member by address.</summary>
    public Peer? FindGone(IPEndPoint endPoint)
    {
        foreach (Peer peer in _gone)
        {
            if (GossipFields.Same(peer.EndPoint, endPoint))
                return peer;
        }

        return null;
    }

    /// <summary>Finds the alive member with a node id.</summary>
    public virtual Peer? HolderOf(string id) =>
        _byId.TryGetValue(id, out Peer? peer) && peer.IsUp && peer.Id.Equals(id, StringComparison.OrdinalIgnoreCase) ? peer : null;

    /// <summary>Assigns the node id to this alive member.</summary>
    public void TakeId(Peer peer)
    {
        if (peer.Id.Length > 0)
            _byId[peer.Id] = peer;
    }

    public void Add(Peer peer)
    {
        _byName.Add(peer.NameBytes, peer);
        _all.Add(peer);
        if (!peer.IsUp)
            _gone.Add(peer);
    }

    public void Remove(Peer peer)
    {
        _byName.Remove(peer.NameBytes);
        _all.Remove(peer);
        ForgetId(peer);
        _gone.Remove(peer);
    }

    public void SetFacts(Peer peer, PeerFacts facts)
    {
        ForgetId(peer);
        peer.SetFacts(facts);
    }

    public void SetState(Peer peer, SwimState state, long nowUs)
    {
        peer.State = state;
        peer.StateSinceUs = nowUs;
        if (peer.IsUp)
            _gone.Remove(peer);
        else
            _gone.Add(peer);
    }

    /// <summary>
    /// Draws up to <paramref name="count"/> different members that satisfy <paramref name="wanted"/>, and adds them to
    /// <paramref name="drawn"/>.
    /// </summary>
    public void Draw<TState>(Random random, int count, List<Peer> drawn, TState state, Func<Peer, TState, bool> wanted)
    {
        int end = drawn.Count + count;
        // In a large pool, almost every random draw succeeds. In a small one, the scan below finds the remaining members.
        for (int attempt = 0; attempt < 3 * count && drawn.Count < end && Count > 3 * count; attempt++)
        {
            Peer peer = this[random.Next(Count)];
            if (!drawn.Contains(peer) && wanted(peer, state))
                drawn.Add(peer);
        }

        int first = Count > 0 ? random.Next(Count) : 0;
        for (int i = 0; i < Count && drawn.Count < end; i++)
        {
            Peer peer = this[(first + i) % Count];
            if (!drawn.Contains(peer) && wanted(peer, state))
                drawn.Add(peer);
        }
    }

    private void ForgetId(Peer peer)
    {
        if (_byId.GetValueOrDefault(peer.Id) == peer)
            _byId.Remove(peer.Id);
    }
}
