using Praetor.Core.Codec;
using Praetor.Core.Gossip;

namespace Praetor.Tests.Simulation.Gossip;

/// <summary>
/// One record of each member of a settled pool, for all tables together: 10,000 tables of 10,000 records would need over 100 GB. The
/// table that runs borrows records. It keeps those that its step has changed, and fresh ones take their place here.
/// </summary>
internal sealed class SharedPeers
{
    private const ulong JoinTime = 1;

    private readonly (string Name, ulong Incarnation)[] _first;
    private readonly PeerFacts[] _facts;
    private readonly Peer[] _records;
    private readonly bool[] _isLent;
    private readonly List<int> _lent = [];
    private readonly Dictionary<byte[], int> _byName = new(BytesComparer.Instance);
    private readonly Dictionary<byte[], int>.AlternateLookup<ReadOnlySpan<byte>> _byBytes;
    private readonly Dictionary<string, int> _byId = new(StringComparer.OrdinalIgnoreCase);

    public SharedPeers(IReadOnlyList<GossipIdentity> identities)
    {
        _first = [.. identities.Select(static identity => (identity.Name, (ulong)identity.FirstIncarnation))];
        _facts = [.. identities.Select(static identity => new PeerFacts(identity.EndPoint, TagCodec.Encode(identity.Tags)))];
        _records = [.. Enumerable.Range(0, identities.Count).Select(Fresh)];
        _isLent = new bool[Count];
        _byBytes = _byName.GetAlternateLookup<ReadOnlySpan<byte>>();
        for (int member = 0; member < Count; member++)
            _byName[_records[member].NameBytes] = _byId[_records[member].Id] = member;
    }

    public int Count => _records.Length;

    public bool TryFind(ReadOnlySpan<byte> name, out int member) => _byBytes.TryGetValue(name, out member);

    public bool TryFindId(string id, out int member) => _byId.TryGetValue(id, out member);

    /// <summary>A new record of a member as it is at the start.</summary>
    public Peer Fresh(int member)
    {
        var peer = new Peer(_first[member].Name, _facts[member])
        {
            Incarnation = _first[member].Incarnation,
            State = SwimState.Alive,
            IntentTime = JoinTime,
        };
        peer.SetStatus(MemberStatus.Alive, 0);
        return peer;
    }

    public Peer Lend(int member)
    {
        if (!_isLent[member])
            _lent.Add(member);
        _isLent[member] = true;
        return _records[member];
    }

    /// <summary>Gives a record away for good.</summary>
    public Peer Take(int member)
    {
        Peer taken = _records[member];
        _records[member] = Fresh(member);
        return taken;
    }

    /// <summary>Ends a step: moves the records that it has changed into <paramref name="own"/>.</summary>
    public void Collect(Dictionary<int, Peer> own)
    {
        foreach (int member in _lent)
        {
            _isLent[member] = false;
            if (!IsFresh(member))
                own.Add(member, Take(member));
        }

        _lent.Clear();
    }

    private bool IsFresh(int member) =>
        _records[member] is
        {
            State: SwimState.Alive, StateSinceUs: 0, AnsweredUs: 0, Status: MemberStatus.Alive, IntentTime: JoinTime,
            Suspicion: null, Coordinate: null, Prune: false, IsInProbeOrder: false, Heir: null, Former: null,
        } peer
        && peer.Incarnation == _first[member].Incarnation && peer.Facts == _facts[member];
}

/// <summary>
/// The table of one member of a settled pool: the other first members from <see cref="SharedPeers"/>, then itself and later ones in the
/// production table. First members cannot be removed from it.
/// </summary>
internal sealed class SharedPeerTable(SharedPeers shared, int self) : PeerTable
{
    private readonly Dictionary<int, Peer> _own = [];

    public override int Count => Others + base.Count;

    private int Others => shared.Count - 1;

    public override Peer this[int index] => index < Others ? Record(MemberAt(index)) : base[index - Others];

    public override Peer? Find(ReadOnlySpan<byte> name) =>
        shared.TryFind(name, out int member) && member != self ? Record(member) : base.Find(name);

    public override Peer? HolderOf(string id) =>
        base.HolderOf(id) ?? (shared.TryFindId(id, out int member) && member != self && Record(member) is { IsUp: true } up ? up : null);

    /// <summary>A record that the pool may hold beyond its step.</summary>
    public Peer Keep(int index)
    {
        if (index < Others && !_own.ContainsKey(MemberAt(index)))
            _own[MemberAt(index)] = shared.Take(MemberAt(index));
        return this[index];
    }

    /// <summary>Must be called after each step of the pool.</summary>
    public void EndStep() => shared.Collect(_own);

    private int MemberAt(int index) => index < self ? index : index + 1;

    private Peer Record(int member) => _own.TryGetValue(member, out Peer? own) ? own : shared.Lend(member);
}

/// <summary>A shuffled order whose places are drawn only when they are reached, so that it needs no list of all members.</summary>
internal sealed class DrawnProbeOrder(Random generator, PeerTable table, Func<int, Peer> keep) : ProbeOrder(new Random(0), 0)
{
    private readonly HashSet<int> _passed = [];

    public override Peer? Next(long nowUs, Peer self)
    {
        while (table.UpCount > 1)
        {
            if (_passed.Count == table.Count)
                _passed.Clear();
            int index = generator.Next(table.Count);
            if (_passed.Add(index) && keep(index) is { IsUp: true } peer && peer != self)
                return peer;
        }

        return null;
    }
}
