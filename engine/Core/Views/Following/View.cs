using System.Collections.Immutable;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Following;

/// <summary>A topic that an agent follows with one token. Thread-safe.</summary>
public sealed class View
{
    private volatile ViewEnd _end;
    private int _waiters;

    internal View(Follower follower, int id, string token, ViewTopic topic) => (Follower, Id, Token, Topic) = (follower, id, token, topic);

    /// <summary>The follower of its datacenter.</summary>
    public Follower Follower { get; }

    /// <summary>Its content as it is; null before its first snapshot and after its end.</summary>
    public ViewContent? Content => Follower.Read(this);

    /// <summary>The token. Secret.</summary>
    public string Token { get; }

    /// <summary>The topic.</summary>
    public ViewTopic Topic { get; }

    /// <summary>The topics of the blocking queries that it answers.</summary>
    public IReadOnlyList<WatchTopic> WatchTopics => field ??= TopicKind.Of(Topic.Kind)!.WatchTopicsOf(Topic.Name);

    /// <summary>Why it has ended; <see cref="ViewEnd.None"/> until then.</summary>
    public ViewEnd End { get => _end; internal set => _end = value; }

    /// <summary>When it was last read. Readers set it.</summary>
    public long LastUseMs { get; set; }

    /// <summary>The index at which it replaced a view with other rights for a waiting reader, who sets it; otherwise 0.</summary>
    public long RightsIndex { get; set; }

    internal int Id { get; }

    /// <summary>For a relay, the keys of the rows that may have changed since it has last looked; otherwise null.</summary>
    internal List<string>? ChangedKeys { get; set; }

    internal bool HasWaiters => Volatile.Read(ref _waiters) > 0;

    /// <summary>Counts a reader that waits for a change. The view is then not idle, and is kept although its name is unknown.</summary>
    public void AddWaiter() => Interlocked.Increment(ref _waiters);

    /// <summary>Undoes <see cref="AddWaiter"/>.</summary>
    public void RemoveWaiter() => Interlocked.Decrement(ref _waiters);
}

/// <summary>How far a stream has come. Immutable.</summary>
/// <param name="Index">Index of the server's state.</param>
/// <param name="Barrier">Number of the last barrier that was confirmed.</param>
/// <param name="ReceivedMs">When the last delivery arrived.</param>
/// <param name="Leader">What the server knew of the leader then.</param>
public sealed record Progress(long Index, long Barrier, long ReceivedMs, LeaderContact Leader)
{
    internal TableIndexes Tables { get; init; } = TableIndexes.None;
}

/// <summary>A view at one index.</summary>
public readonly struct ViewContent
{
    private readonly HeldView _held;

    internal ViewContent(HeldView held, Progress stream) => (_held, Progress) = (held, held.LeftAt ?? stream);

    /// <summary>The state for queries. It has only the rows of this view.</summary>
    public StateRoot Root => _held.Rows.RootAt(Progress.Tables);

    /// <summary>The rights of the token.</summary>
    public ViewRights Rights => _held.Rights;

    /// <summary>How new it is.</summary>
    public Progress Progress { get; }

    /// <summary>False while no stream brings its changes.</summary>
    public bool IsCurrent => _held.LeftAt is null;

    /// <summary>The index of the table of keys when the server last sent something for this view.</summary>
    public long KeysIndexAtDelivery => _held.KeysIndex;

    /// <summary>The same object for as long as head and rows are the same.</summary>
    public object Version => _held.Rows;

    /// <summary>An estimate of its memory.</summary>
    public long Bytes => _held.Rows.Bytes;

    internal ViewRows Rows => _held.Rows;

    /// <summary>Finds a row by its key without building <see cref="Root"/>, or returns null.</summary>
    public object? Find(string key) => _held.Rows.Find(key);
}

/// <summary>What an agent has of a view. Immutable.</summary>
/// <param name="Rows">Head and rows.</param>
/// <param name="Rights">The rights that selected them.</param>
/// <param name="KeysIndex">The index of the table of keys at its last delivery.</param>
/// <param name="LeftAt">The progress when its changes stopped coming; null while they come.</param>
internal sealed record HeldView(ViewRows Rows, ViewRights Rights, long KeysIndex, Progress? LeftAt = null);

/// <summary>All views of an agent after one delivery, so that readers see a delivery whole or not at all. Immutable.</summary>
internal sealed record HeldViews(ImmutableSortedDictionary<View, HeldView> ByView, Progress Progress)
{
    public static HeldViews None { get; } = new(
        ImmutableSortedDictionary.Create<View, HeldView>(Comparer<View>.Create(static (one, other) => one.Id.CompareTo(other.Id))),
        new Progress(0, 0, 0, default));
}
