namespace Praetor.Core.Gossip;

/// <summary>
/// Rumours to send. Each is sent a limited number of times, the least sent first (SWIM, section 4.1). A newer rumour replaces an older one
/// about the same subject. Rumours about this node go first, so that a flood of others cannot delay its refutation.
/// </summary>
internal sealed class BroadcastQueue(string self)
{
    private const int MinBound = 4096;

    // A packet counts as full once this many rumours did not fit, so that its cost does not depend on the length of the queue.
    private const int MaxMisfits = 32;

    // One list per number of transmissions, the newest rumour last.
    private readonly List<LinkedList<Rumour>> _tiers = [];
    private readonly Dictionary<(RumourSubject Kind, string Name), LinkedListNode<Rumour>> _bySubject = [];
    private readonly List<LinkedListNode<Rumour>> _moved = [];

    public int Count { get; private set; }

    public bool IsEmpty => Count == 0;

    /// <summary>Adds a rumour. If it has a name, it replaces the previous rumour about the same subject.</summary>
    public void Add(RumourSubject kind, string name, byte[] message, int members)
    {
        var rumour = new LinkedListNode<Rumour>(new Rumour(kind, name, message));
        if (kind != RumourSubject.Event)
        {
            if (_bySubject.TryGetValue((kind, name), out LinkedListNode<Rumour>? older))
                Drop(older);
            _bySubject[(kind, name)] = rumour;
        }

        Place(rumour);
        Count++;
        if (Count > Math.Max(MinBound, 2 * members))
            Drop(_tiers.FindLast(static tier => tier.Count > 0)!.First!);
    }

    /// <summary>
    /// Copies rumours that fit into <paramref name="packet"/> and counts them as sent. Returns the number of bytes written.
    /// </summary>
    public int Fill(Span<byte> packet, int limit)
    {
        int used = 0;
        int misfits = 0;
        for (int times = 0; times < _tiers.Count && Count > 0; times++)
        {
            for (LinkedListNode<Rumour>? rumour = _tiers[times].Last; rumour is not null && misfits < MaxMisfits; rumour = rumour.Previous)
            {
                byte[] message = rumour.Value.Message;
                if (!message.AsSpan().TryCopyTo(packet[used..]))
                {
                    misfits++;
                    continue;
                }

                used += message.Length;
                _moved.Add(rumour);
            }
        }

        foreach (LinkedListNode<Rumour> rumour in _moved)
        {
            if (++rumour.Value.Told >= limit)
                Drop(rumour);
            else
                Place(rumour);
        }

        _moved.Clear();
        return used;
    }

    private void Place(LinkedListNode<Rumour> rumour)
    {
        int tier = rumour.Value.Kind != RumourSubject.Event && rumour.Value.Name == self ? 0 : rumour.Value.Told;
        while (_tiers.Count <= tier)
            _tiers.Add([]);
        rumour.List?.Remove(rumour);
        _tiers[tier].AddLast(rumour);
    }

    private void Drop(LinkedListNode<Rumour> rumour)
    {
        rumour.List!.Remove(rumour);
        Count--;
        _bySubject.Remove((rumour.Value.Kind, rumour.Value.Name));
    }
}

/// <summary>Subject of a rumour.</summary>
internal enum RumourSubject : byte
{
    Member,
    Intent,
    Event,
}

/// <summary>A message to spread.</summary>
internal sealed class Rumour(RumourSubject kind, string name, byte[] message)
{
    public RumourSubject Kind { get; } = kind;

    public string Name { get; } = name;

    public byte[] Message { get; } = message;

    public int Told { get; set; }
}
