using System.Diagnostics.CodeAnalysis;
using System.Text;
using Praetor.Core.State;

namespace Praetor.Runtime.Watches;

/// <summary>Reason why a wait ended.</summary>
public enum WakeReason : byte
{
    /// <summary>The watched data has changed.</summary>
    Changed,

    /// <summary>The timeout has passed.</summary>
    TimedOut,

    /// <summary>The hub wakes all waits (snapshot restored, shutdown).</summary>
    Released,

    /// <summary>The server has had no leader for the hold time. Waits that need one should fail.</summary>
    Leaderless,
}

/// <summary>
/// Wakes blocking queries. Register first, then read the root, then wait: a change in between ends the wait at once. A wait uses no thread
/// and no timer of its own. The cost of a change depends only on the number of affected waits. Thread-safe.
/// </summary>
public sealed class WatchHub : IDisposable
{
    /// <summary>Maximum number of waits, so that a flood of blocking queries cannot exhaust memory.</summary>
    public const int MaxWaiters = 1_000_000;

    private const int StripeCount = 64;

    private readonly Stripe[] _stripes = new Stripe[StripeCount];
    private readonly PrefixLengths _prefixLengths = new();
    private int _count;

    /// <summary>Creates a hub.</summary>
    public WatchHub(TimeProvider time)
    {
        Time = time;
        Timeouts = new TimerWheel(time, TimeSpan.FromMilliseconds(10));
        for (int i = 0; i < StripeCount; i++)
            _stripes[i] = new Stripe();
    }

    /// <summary>Number of registered waits, without the topics by which they follow their rights.</summary>
    public int Count => Volatile.Read(ref _count);

    internal TimerWheel Timeouts { get; }

    /// <summary>The clock of the timeouts.</summary>
    internal TimeProvider Time { get; }

    /// <summary>Registers a topic. Dispose the ticket to unregister.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="wakes">The ticket that a change wakes, if one wait has several topics. Null: the new one.</param>
    /// <exception cref="TooManyWaitersException">The limit is reached. Shown as 429.</exception>
    public WatchTicket Register(WatchTopic topic, WatchTicket? wakes = null)
    {
        var ticket = new WatchTicket(this, topic, wakes);
        if (ticket.IsCounted && Interlocked.Increment(ref _count) > MaxWaiters)
        {
            Interlocked.Decrement(ref _count);
            throw new TooManyWaitersException();
        }

        if (topic.Kind == WatchKind.KvPrefix)
            _prefixLengths.Add(topic.Key.Length);
        StripeOf(topic.Kind, topic.Key).Add(ticket);
        return ticket;
    }

    /// <summary>Wakes the waits affected by an applied batch. Call it after publishing the root.</summary>
    public void Publish(ChangeSet changes)
    {
        if (Count == 0)
            return;
        if (changes.Everything)
        {
            ReleaseAll();
            return;
        }

        foreach (byte[] key in changes.KvKeys)
            PublishKey(key);
        if (changes.NameCount > 0)
            PublishNames(changes.Names);
        foreach (WatchTable table in changes.Tables)
            Wake(WatchKind.Table, [(byte)table]);
    }

    /// <summary>Wakes the waits of exactly this topic.</summary>
    public void Wake(WatchTopic topic) => Wake(topic.Kind, topic.Key);

    /// <summary>Wakes all waits with <see cref="WakeReason.Released"/>.</summary>
    public void ReleaseAll() => WakeAll(WakeReason.Released);

    /// <summary>Wakes all waits.</summary>
    public void WakeAll(WakeReason reason)
    {
        foreach (Stripe stripe in _stripes)
            stripe.ReleaseAll(reason);
    }

    /// <summary>Wakes all waits and stops the timer.</summary>
    public void Dispose()
    {
        ReleaseAll();
        Timeouts.Dispose();
    }

    internal void Unregister(WatchTicket ticket)
    {
        if (!StripeOf(ticket.Topic.Kind, ticket.Topic.Key).Remove(ticket))
            return;
        if (ticket.Topic.Kind == WatchKind.KvPrefix)
            _prefixLengths.Remove(ticket.Topic.Key.Length);
        if (ticket.IsCounted)
            Interlocked.Decrement(ref _count);
    }

    private void PublishKey(byte[] key)
    {
        Wake(WatchKind.KvKey, key);
        foreach (int length in _prefixLengths.Current)
        {
            if (length > key.Length)
                break;
            Wake(WatchKind.KvPrefix, key.AsSpan(0, length));
        }
    }

    private void PublishNames(IEnumerable<(WatchKind Kind, string Name)> names)
    {
        Span<byte> buffer = stackalloc byte[256];
        foreach ((WatchKind kind, string name) in names)
        {
            if (Encoding.UTF8.TryGetBytes(name, buffer, out int length))
                Wake(kind, buffer[..length]);
            else
                Wake(kind, Encoding.UTF8.GetBytes(name));
        }
    }

    private void Wake(WatchKind kind, ReadOnlySpan<byte> key) => StripeOf(kind, key).Wake(kind, key);

    private Stripe StripeOf(WatchKind kind, ReadOnlySpan<byte> key) =>
        _stripes[(uint)TopicComparer.Hash(kind, key) % StripeCount];

    /// <summary>A part of the topics, with its own lock.</summary>
    private sealed class Stripe
    {
        private readonly Lock _gate = new();
        private readonly Dictionary<WatchTopic, WatchTicket> _heads;
        private readonly Dictionary<WatchTopic, WatchTicket>.AlternateLookup<TopicKey> _byKey;

        public Stripe()
        {
            _heads = new Dictionary<WatchTopic, WatchTicket>(TopicComparer.Instance);
            _byKey = _heads.GetAlternateLookup<TopicKey>();
        }

        public void Add(WatchTicket ticket)
        {
            lock (_gate)
            {
                if (_heads.TryGetValue(ticket.Topic, out WatchTicket? head))
                {
                    ticket.NextOnTopic = head;
                    head.PreviousOnTopic = ticket;
                }

                _heads[ticket.Topic] = ticket;
                ticket.Linked = true;
            }
        }

        public bool Remove(WatchTicket ticket)
        {
            lock (_gate)
            {
                if (!ticket.Linked)
                    return false;
                ticket.Linked = false;
                if (ticket.NextOnTopic is not null)
                    ticket.NextOnTopic.PreviousOnTopic = ticket.PreviousOnTopic;
                if (ticket.PreviousOnTopic is not null)
                    ticket.PreviousOnTopic.NextOnTopic = ticket.NextOnTopic;
                else if (ticket.NextOnTopic is not null)
                    _heads[ticket.Topic] = ticket.NextOnTopic;
                else
                    _heads.Remove(ticket.Topic);
                ticket.NextOnTopic = ticket.PreviousOnTopic = null;
                return true;
            }
        }

        public void Wake(WatchKind kind, ReadOnlySpan<byte> key)
        {
            lock (_gate)
            {
                if (!_byKey.TryGetValue(new TopicKey(kind, key), out WatchTicket? ticket))
                    return;
                for (; ticket is not null; ticket = ticket.NextOnTopic)
                    ticket.Complete(WakeReason.Changed);
            }
        }

        public void ReleaseAll(WakeReason reason)
        {
            lock (_gate)
            {
                foreach (WatchTicket head in _heads.Values)
                {
                    for (WatchTicket? ticket = head; ticket is not null; ticket = ticket.NextOnTopic)
                        ticket.Complete(reason);
                }
            }
        }
    }

    private readonly ref struct TopicKey(WatchKind kind, ReadOnlySpan<byte> key)
    {
        public readonly WatchKind Kind = kind;
        public readonly ReadOnlySpan<byte> Key = key;
    }

    /// <summary>Finds topics by key bytes without allocating a topic.</summary>
    private sealed class TopicComparer : IEqualityComparer<WatchTopic>, IAlternateEqualityComparer<TopicKey, WatchTopic>
    {
        public static readonly TopicComparer Instance = new();

        public static int Hash(WatchKind kind, ReadOnlySpan<byte> key)
        {
            HashCode hash = default;
            hash.Add((byte)kind);
            hash.AddBytes(key);
            return hash.ToHashCode();
        }

        public bool Equals(WatchTopic x, WatchTopic y) => x.Equals(y);

        public int GetHashCode([DisallowNull] WatchTopic topic) => Hash(topic.Kind, topic.Key);

        public bool Equals(TopicKey alternate, WatchTopic other) =>
            alternate.Kind == other.Kind && alternate.Key.SequenceEqual(other.Key);

        public int GetHashCode(TopicKey alternate) => Hash(alternate.Kind, alternate.Key);

        public WatchTopic Create(TopicKey alternate) => throw new NotSupportedException("topics are added by their owners only");
    }

    /// <summary>
    /// The distinct lengths of all watched prefixes, ascending. There are few, so a changed key is looked up once per length.
    /// </summary>
    private sealed class PrefixLengths
    {
        private readonly Lock _gate = new();
        private readonly SortedDictionary<int, int> _uses = [];
        private int[] _current = [];

        public int[] Current => Volatile.Read(ref _current);

        public void Add(int length)
        {
            lock (_gate)
            {
                if (_uses.TryGetValue(length, out int uses))
                {
                    _uses[length] = uses + 1;
                    return;
                }

                _uses[length] = 1;
                Volatile.Write(ref _current, [.. _uses.Keys]);
            }
        }

        public void Remove(int length)
        {
            lock (_gate)
            {
                if (--_uses[length] > 0)
                    return;
                _uses.Remove(length);
                Volatile.Write(ref _current, [.. _uses.Keys]);
            }
        }
    }
}

/// <summary>Too many blocking queries are waiting. Shown as 429.</summary>
public sealed class TooManyWaitersException() : Exception("too many blocking queries, try again later");
