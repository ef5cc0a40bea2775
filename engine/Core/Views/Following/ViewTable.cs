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

    private bool HasRoomForView => Count < Publisher.MaxViewsOfAgent && budget.Views < budget.MaxViews;

    private bool HasRoomForToken => budget.Tokens < budget.MaxTokens;

    public void Publish() => _published = _next;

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
        HeldView? held = _next.ByView.GetValueOrDefault(view);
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
        HeldView? held = view is null ? null : _next.ByView.GetValueOrDefault(view);
        if (item == DeliveryItem.End)
        {
            var reason = (ViewEnd)reader.Byte();
            if (view is not null && reason == ViewEnd.Lagged)
                Lag(view, before);
            else if (view is not null)
                End(view, reason is > ViewEnd.None and <= ViewEnd.Late ? reason : ViewEnd.Unsupported);
            return;
        }

        ReadOnlySpan<byte> sentRights = item == DeliveryItem.Snapshot ? reader.Bytes() : [];
        int[] replaced = item == DeliveryItem.Snapshot ? reader.List(1, static (ref from) => from.Int32()) ?? [] : [];
        if (view is null)
        {
            SkipRows(ref reader);
            return;
        }

        ViewRights rights = item switch
        {
            DeliveryItem.Snapshot => RightsOf(view, sentRights),
            DeliveryItem.Changes when held is { LeftAt: null } => held.Rights,
            _ => throw new InvalidDataException("changes of a view that has not begun"),
        };
        ViewRows rows = held?.Rows ?? (view.Follower.IsRelay ? ViewRows.Encoded(rights) : ViewRows.Empty(view.Topic));
        rows = rows.Apply(ref reader, replaced, view.ChangedKeys);
        Put(view, new HeldView(rows, rights, Math.Max(Progress.Tables.Kv.Entries, Progress.Tables.Kv.Tombstones)));
        if (rows.Bytes > budget.MaxBytes / 2)
            End(view, ViewEnd.TooLarge);
        else if (held is null && rows.Head.Index == 0 && !view.HasWaiters)
            End(view, ViewEnd.Unknown);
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

    /// <summary>Ends the views of these requests that have no content yet.</summary>
    public void EndNew(IReadOnlyList<FollowRequest> follows, ViewEnd reason)
    {
        foreach (FollowRequest follow in follows)
        {
            if (_byId.TryGetValue(follow.Id, out View? view) && !_next.ByView.ContainsKey(view))
                End(view, reason);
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
        Put(view, null);
        ToDrop.Add(view.Id);
        TokenUse token = _tokens[view.Token];
        token.Asked.Remove(view);
        if (reason == ViewEnd.Rights)
            token.Rights = null;
        if (--token.Views == 0 && _tokens.Remove(view.Token))
            budget.Tokens--;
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
        ToFollow.Enqueue(view);
    }

    private void Put(View view, HeldView? held)
    {
        long growth = (held?.Rows.Bytes ?? 0) - (_next.ByView.GetValueOrDefault(view)?.Rows.Bytes ?? 0);
        Bytes += growth;
        budget.Bytes += growth;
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

    private sealed class TokenUse
    {
        public int Views { get; set; }

        /// <summary>The newest rights that a server has sent; null if there are none, or they may have changed.</summary>
        public ViewRights? Rights { get; set; }

        /// <summary>The rights that each request under way has named.</summary>
        public Dictionary<View, ViewRights?> Asked { get; } = [];
    }
}
