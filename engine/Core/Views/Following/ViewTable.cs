using Praetor.Core.Codec;
using Praetor.Core.Views.Publishing;

namespace Praetor.Core.Views.Following;

/// <summary>The views of a follower with their content, within a budget. Changes are visible after <see cref="Publish"/>.</summary>
/// <param name="budget">The budget.</param>
/// <param name="readRights">Decodes the rights that a server has sent.</param>
internal sealed class ViewTable(ViewBudget budget, Func<byte[], ViewRights> readRights)
{
    private const int IdleMs = 600_000;
    private const int ShortIdleMs = 20_000;

    private readonly Dictionary<int, View> _byId = [];
    private readonly Dictionary<string, TokenUse> _tokens = new(StringComparer.Ordinal);
    private readonly Dictionary<View, Arriving> _arriving = [];
    private volatile HeldViews _published = HeldViews.None;
    private HeldViews _next = HeldViews.None;
    private int _lastId;

    /// <summary>Views whose content, standing or end has changed since the list was cleared.</summary>
    public List<View> Changed { get; } = [];

    /// <summary>Views that the server must be asked for.</summary>
    public Queue<View> ToFollow { get; } = new();

    /// <summary>Numbers of ended views that the server may still have.</summary>
    public List<int> ToDrop { get; } = [];

    public HeldViews Published => _published;

    public Progress Progress { get => _next.Progress; set => _next = _next with { Progress = value }; }

    public IEnumerable<View> All => _byId.Values;

    public int Count => _byId.Count;

    public long Bytes { get; private set; }

    /// <summary>Number of times that a server has told a view to ask again.</summary>
    public long Resets { get; private set; }

    /// <summary>True if the server has begun to send a view in pieces, and must be asked for the next.</summary>
    public bool AwaitsPieces => _arriving.Count > 0 && _arriving.Values.Any(static each => each.IsFollowed);

    private bool HasRoomForView => Count < Publisher.MaxViewsOfAgent && budget.Views < budget.MaxViews;

    private bool HasRoomForToken => budget.Tokens < budget.MaxTokens;

    public void Publish() => _published = _next;

    public bool AwaitsPiecesOf(View view) => _arriving.GetValueOrDefault(view) is { IsFollowed: true };

    /// <summary>Adds a view without content. It has ended already if there is no room.</summary>
    public View Add(Follower follower, string token, ViewTopic topic, long nowMs)
    {
        var view = new View(follower, unchecked(++_lastId), token, topic) { LastUseMs = nowMs, ChangedKeys = follower.IsRelay ? [] : null };
        if (!HasRoomForView || !(HasRoomForToken || _tokens.ContainsKey(token)))
        {
            view.End = ViewEnd.TooMany;
            Changed.Add(view);
            return view;
        }

        if (Count == 0)
            budget.Tables.Add(this);
        if (_tokens.TryAdd(token, new TokenUse()))
            budget.Tokens++;
        budget.Views++;
        _tokens[token].Views++;
        ToFollow.Enqueue(_byId[view.Id] = view);
        return view;
    }

    public FollowRequest RequestFor(View view)
    {
        HeldView? held = NewestOf(view);
        ViewRights? rights = held?.Rights ?? _tokens[view.Token].Rights;
        _tokens[view.Token].Asked[view] = rights;
        return new FollowRequest(view.Id, view.Topic, view.Token, rights?.Hash ?? 0, held?.Rows.ToDigest() ?? []);
    }

    /// <summary>Applies one item of a delivery. <paramref name="before"/> is the progress of the one before.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public void Apply(ref FieldReader reader, Progress before)
    {
        View? view = _byId.GetValueOrDefault(reader.Int32());
        var item = (DeliveryItem)reader.Byte();
        if (item == DeliveryItem.End)
        {
            var reason = (ViewEnd)reader.Byte();
            if (view is not null && reason == ViewEnd.Lagged)
                Lag(view, before);
            else if (view is not null)
                End(view, reason is > ViewEnd.None and <= ViewEnd.Late ? reason : ViewEnd.Unsupported);
            return;
        }

        bool begins = item is DeliveryItem.Snapshot or DeliveryItem.Outline;
        ReadOnlySpan<byte> sentRights = begins ? reader.Bytes() : [];
        int[] replaced = begins ? reader.List(1, static (ref from) => from.Int32()) ?? [] : [];
        if (view is null)
        {
            SkipRows(ref reader);
            return;
        }

        HeldView? held = NewestOf(view);
        Arriving? arriving = _arriving.GetValueOrDefault(view);
        ViewRights rights = item switch
        {
            _ when begins => RightsOf(view, sentRights),
            DeliveryItem.Changes or DeliveryItem.LastPiece when arriving is { IsFollowed: true } => held!.Rights,
            DeliveryItem.Changes when arriving is null && held is { LeftAt: null } => held.Rights,
            _ => throw new InvalidDataException("changes of a view that has not begun"),
        };
        bool isWhole = item is DeliveryItem.Snapshot or DeliveryItem.LastPiece || (item == DeliveryItem.Changes && arriving is null);
        // A relay must not look at keys whose rows it cannot read yet.
        List<string>? changedKeys = arriving?.ChangedKeys ?? (isWhole || view.ChangedKeys is null ? view.ChangedKeys : []);
        ViewRows rows = held?.Rows ?? (view.Follower.IsRelay ? ViewRows.Encoded(rights) : ViewRows.Empty(view.Topic));
        rows = rows.Apply(ref reader, replaced, changedKeys);
        var next = new HeldView(rows, rights, Math.Max(Progress.Tables.Kv.Entries, Progress.Tables.Kv.Tombstones));
        if (rows.Bytes > budget.MaxBytes / 2)
            End(view, ViewEnd.TooLarge);
        else if (isWhole)
            Complete(view, next);
        else if (arriving is null)
            SetArriving(view, new Arriving(next, changedKeys, SharedBytes: rows.Bytes));
        else
            SetArriving(view, arriving with { SoFar = next, SharedBytes = Math.Min(arriving.SharedBytes, rows.Bytes), IsFollowed = true });
    }

    /// <summary>Notes that the stream has ended: all views keep their rows, and must be asked for again.</summary>
    public void LeaveAll()
    {
        ToFollow.Clear();
        ToDrop.Clear();
        foreach (View view in _byId.Values)
            Leave(view, Progress);
    }

    /// <summary>Views of names that do not exist end sooner, and so do all while new ones find no room.</summary>
    public void EndIdle(long nowMs)
    {
        bool isFull = !HasRoomForView || !HasRoomForToken;
        foreach (View view in _byId.Values)
        {
            bool endsSooner = isFull || _next.ByView.GetValueOrDefault(view) is { Rows.Head.Index: 0 };
            if (view.HasWaiters)
                view.LastUseMs = nowMs;
            else if (nowMs - view.LastUseMs > (endsSooner ? ShortIdleMs : IdleMs))
                End(view, ViewEnd.Idle);
        }
    }

    /// <summary>
    /// After a call that got no answer in time, ends those of its views that have no rows yet. A view in pieces ends the second time: its
    /// outline has come again since the first, so this is no outage that its earlier content must outlast.
    /// </summary>
    public void EndLate(IReadOnlyList<FollowRequest> follows)
    {
        foreach ((View view, Arriving arriving) in _arriving.ToArray())
        {
            if (arriving is { IsFollowed: true, WasLate: true })
                End(view, ViewEnd.Late);
            else if (arriving.IsFollowed)
                _arriving[view] = arriving with { WasLate = true };
        }

        foreach (FollowRequest follow in follows)
        {
            if (_byId.TryGetValue(follow.Id, out View? view) && NewestOf(view) is null)
                End(view, ViewEnd.Late);
        }
    }

    public void EndAll(ViewEnd reason)
    {
        foreach (View view in _byId.Values)
            End(view, reason);
    }

    public void End(View view, ViewEnd reason)
    {
        view.End = reason;
        _byId.Remove(view.Id);
        budget.Views--;
        if (Count == 0)
            budget.Tables.Remove(this);
        SetArriving(view, null);
        Put(view, null);
        ToDrop.Add(view.Id);
        TokenUse token = _tokens[view.Token];
        token.Asked.Remove(view);
        if (reason == ViewEnd.Rights)
            token.Rights = null;
        if (--token.Views == 0 && _tokens.Remove(view.Token))
            budget.Tokens--;
    }

    /// <summary>Returns the rows on which the server builds: those of pieces, or else the content.</summary>
    private HeldView? NewestOf(View view) => _arriving.GetValueOrDefault(view)?.SoFar ?? _next.ByView.GetValueOrDefault(view);

    private void Complete(View view, HeldView whole)
    {
        bool isNew = !_next.ByView.ContainsKey(view);
        if (_arriving.GetValueOrDefault(view) is { } arrived)
        {
            view.ChangedKeys?.AddRange(arrived.ChangedKeys!);
            SetArriving(view, null);
        }

        Put(view, whole);
        if (isNew && whole.Rows.Head.Index == 0 && !view.HasWaiters)
            End(view, ViewEnd.Unknown);
    }

    private void SetArriving(View view, Arriving? arriving)
    {
        if (_arriving.Remove(view, out Arriving? earlier))
            Grow(-earlier.CountedBytes);
        if (arriving is null)
            return;
        _arriving[view] = arriving;
        Grow(arriving.CountedBytes);
    }

    private void Grow(long bytes)
    {
        Bytes += bytes;
        budget.Bytes += bytes;
    }

    private void Lag(View view, Progress at)
    {
        Resets++;
        Leave(view, at);
    }

    private void Leave(View view, Progress at)
    {
        if (_next.ByView.GetValueOrDefault(view) is { LeftAt: null } held)
            Put(view, held with { LeftAt = at });
        if (_arriving.GetValueOrDefault(view) is { } arriving)
            _arriving[view] = arriving with { IsFollowed = false };
        ToFollow.Enqueue(view);
    }

    private void Put(View view, HeldView? held)
    {
        Grow((held?.Rows.Bytes ?? 0) - (_next.ByView.GetValueOrDefault(view)?.Rows.Bytes ?? 0));
        _next = _next with { ByView = held is null ? _next.ByView.Remove(view) : _next.ByView.SetItem(view, held) };
        Changed.Add(view);
    }

    /// <summary>Views of one token share its compiled rules.</summary>
    private ViewRights RightsOf(View view, ReadOnlySpan<byte> sent)
    {
        TokenUse token = _tokens[view.Token];
        token.Asked.Remove(view, out ViewRights? asked);
        if (sent.IsEmpty)
            return asked ?? throw new InvalidDataException("a view without rights");
        return token.Rights is { } known && known.Encoded.Span.SequenceEqual(sent) ? known : token.Rights = readRights(sent.ToArray());
    }

    private static void SkipRows(ref FieldReader reader)
    {
        ViewHead.Read(ref reader);
        for (long texts = 2L * reader.Int32(); texts > 0; texts--)
            reader.Bytes();
    }

    /// <summary>A view that travels in pieces. No reader sees it; they keep the earlier content, if there is one.</summary>
    /// <param name="SoFar">What has arrived.</param>
    /// <param name="ChangedKeys">For a relay, the keys that have changed since the content.</param>
    /// <param name="SharedBytes">The rows that the outline has kept. They count with the content.</param>
    private sealed record Arriving(HeldView SoFar, List<string>? ChangedKeys, long SharedBytes)
    {
        /// <summary>False after its stream has ended. The next request then names the rows that are here.</summary>
        public bool IsFollowed { get; init; } = true;

        /// <summary>A call for one of its pieces got no answer in time.</summary>
        public bool WasLate { get; init; }

        public long CountedBytes => SoFar.Rows.Bytes - SharedBytes;
    }

    private sealed class TokenUse
    {
        public int Views { get; set; }

        /// <summary>The newest rights that a server has sent; null if there are none, or they may have changed.</summary>
        public ViewRights? Rights { get; set; }

        /// <summary>The rights that each request under way has named.</summary>
        public Dictionary<View, ViewRights?> Asked { get; } = [];
    }
}
