using System.Buffers;
using System.Text.RegularExpressions;
using Praetor.Api.Http.Fairness;
using Praetor.Core;
using Praetor.Core.Caching;
using Praetor.Core.State;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// The body of an answer. Requests that share it render and compress it only once, and the <see cref="ReadBudget"/> counts it. After an
/// eviction, those who hold it can still send it. Thread-safe.
/// </summary>
internal sealed class RenderedAnswer : ReadCache
{
    /// <summary>Memory of a shared answer besides its key and body.</summary>
    private const int ObjectBytes = 448;

    /// <summary>A list without pieces is divided into parts of about this length, which is one write.</summary>
    private const int RowPartBytes = 240 * 1024;

    private readonly Lock _gate = new();
    private readonly string _key = "";
    private readonly ReadBudget? _budget;

    /// <summary>Weak, because a carried answer must not keep the other answers of an old state.</summary>
    private readonly WeakReference<DerivedAnswers>? _owner;
    private readonly ReadOnlyMemory<byte> _own;
    private SharedBody? _shared;
    private volatile CarriedLists? _carrier;
    private volatile bool _isRendered;
    private volatile bool _isOutdated;
    private volatile bool _isDropped;
    private bool _isCostly;

    private RenderedAnswer(ReadOutcome outcome, ReadOnlyMemory<byte> own) => (Outcome, _own) = (outcome, own);

    private RenderedAnswer(DerivedAnswers owner, string key, ReadBudget budget) => (_owner, _key, _budget) = (new(owner), key, budget);

    /// <summary>Result of the read. Of a list that is <see cref="ReadOutcome.TooLong"/>, only that fact is shared.</summary>
    public ReadOutcome Outcome { get; private set; }

    /// <summary>JSON, empty unless found.</summary>
    public ReadOnlySequence<byte> Body => _shared?.Bytes ?? new(_own);

    /// <summary>True if only its present readers hold it.</summary>
    private bool IsLeftToReaders => (_isOutdated || _isDropped) && _carrier?.Contains(this) != true;

    /// <summary>
    /// Returns the shared answer, or renders it. Concurrent requests wait for the first one, because rendering again would take as long.
    /// An answer that is not shared uses the buffer of the request, until that ends.
    /// </summary>
    /// <param name="query">The query.</param>
    /// <param name="root">The state.</param>
    /// <param name="request">The request. It determines the indentation.</param>
    /// <param name="isShared">True if the answer can be used after the end of the request.</param>
    /// <param name="isReused">True if another request has rendered it.</param>
    /// <exception cref="RegexMatchTimeoutException">The filter is slow: use <see cref="InTurnAsync"/>.</exception>
    public static RenderedAnswer Of(BlockingQuery query, StateRoot root, ApiRequest request, out bool isShared, out bool isReused)
    {
        RenderedAnswer? shared = SharedOf(query, root, request);
        isShared = shared is not null;
        isReused = shared is not null && (shared._isRendered || !shared.TryRender(query, root, request));
        if (isReused)
            shared!.NoteUse();
        if (shared is not null)
            return shared;
        FilterTime.Begin();
        return OwnOf(query, root, request);
    }

    /// <summary>Returns the shared answer if no work is left to send it to this request; otherwise null.</summary>
    public static RenderedAnswer? ReadyOf(BlockingQuery query, StateRoot root, ApiRequest request)
    {
        if (Find(query, root, request) is not { } kept || !(kept._shared?.IsReadyFor(request) ?? kept.Outcome != ReadOutcome.TooLong))
            return null;
        kept.NoteUse();
        return kept;
    }

    /// <summary>Renders an answer that is not shared, in the buffer of the request.</summary>
    public static RenderedAnswer OwnOf(BlockingQuery query, StateRoot root, ApiRequest request)
    {
        using FilterPace.Work paced = request.Services.Budgets.FilterPace.Measure(request);
        ReadOutcome outcome = query.RenderUpTo(bytes => bytes > request.Options.WholeListBytes, root, request);
        return new RenderedAnswer(outcome, request.TakeJson(outcome));
    }

    /// <summary>Renders an answer with a slow filter. Only a few of them run at a time.</summary>
    /// <exception cref="FilterTimeException">It takes too long.</exception>
    public static ValueTask<RenderedAnswer> InTurnAsync(BlockingQuery query, StateRoot root, ApiRequest request) =>
        request.Services.Budgets.Filters.TakeTurnAsync(() =>
        {
            using WorkTimer work = request.Bill.Measure();
            return OwnOf(query, root, request);
        }, request.Aborted);

    /// <summary>Takes the length of a list that was streamed. If it has become short enough, it is shared again.</summary>
    public static void NoteLength(BlockingQuery query, StateRoot root, ApiRequest request, long bytes)
    {
        if (Find(query, root, request) is { } kept && kept.Outcome == ReadOutcome.TooLong
            && !request.Services.Budgets.LongForms.Note(kept.FormOf(query), kept.ExceedsLimit(request, bytes)))
            kept.Evict();
    }

    /// <summary>Answers with a body that was found.</summary>
    public ValueTask SendAsync(ApiRequest request)
    {
        if (_shared is null)
            return request.SendAsync(200, ContentTypes.Json, _own);
        if (!_shared.IsReadyFor(request))
        {
            lock (_gate)
            {
                _shared.Prepare(request);
                Count();
            }
        }

        return _shared.SendAsync(request);
    }

    /// <summary>An answer that is carried for its pieces stays counted.</summary>
    public override void Outdate()
    {
        _isOutdated = true;
        if (IsLeftToReaders)
            Release();
    }

    /// <summary>Follows its removal from <see cref="CarriedLists"/>. A root of the history must not keep one that was replaced.</summary>
    public void EndCarrying(bool isReplaced)
    {
        if (_isOutdated)
            Release();
        else if (isReplaced)
            Evict();
    }

    protected override void Drop()
    {
        _isDropped = true;
        _carrier?.Remove(this);
        if (_owner!.TryGetTarget(out DerivedAnswers? owner) && owner.Find<RenderedAnswer>(_key) == this)
            owner.Remove(_key);
    }

    private static RenderedAnswer? Find(BlockingQuery query, StateRoot root, ApiRequest request) =>
        query.Shared(root)?.Find<RenderedAnswer>(FormKey(query.ShareKey, request)) is { _isRendered: true } kept ? kept : null;

    /// <summary>Null if no owner would keep it. A copy would then only be garbage.</summary>
    private static RenderedAnswer? SharedOf(BlockingQuery query, StateRoot root, ApiRequest request)
    {
        if (query.Shared(root) is not { } owner)
            return null;
        string key = FormKey(query.ShareKey, request);
        if (owner.Find<RenderedAnswer>(key) is { } kept)
            return kept;
        // A caller from whom rows are hidden gets a new owner each time. So do endpoints with gateways, but their pieces are carried.
        bool isLasting = query.Shared(root) == owner;
        if (owner.Count >= DerivedAnswers.Capacity || (!isLasting && query.Instances(root) is null))
            return null;
        owner.Keep(key, new RenderedAnswer(owner, key, root.Catalog.Budget) { _isOutdated = !isLasting });
        return owner.Find<RenderedAnswer>(key);
    }

    private static string FormKey(string key, ApiRequest request) =>
        request.Query.Has("pretty") ? key + "\npretty" : request.IsPretty ? key + "\nindent" : key;

    /// <summary>Renders the answer. Returns false if another request has done it.</summary>
    private bool TryRender(BlockingQuery query, StateRoot root, ApiRequest request)
    {
        lock (_gate)
        {
            if (_isRendered)
                return false;
            // The filter was too slow for another request.
            if (_isCostly)
                throw new RegexMatchTimeoutException();
            _isCostly = true;
            using FilterPace.Work paced = request.Services.Budgets.FilterPace.Measure(request);
            FilterTime.Begin();
            try
            {
                Outcome = query.Instances(root) is { } list ? RenderPieces(list, query, root, request) : RenderRows(query, root, request);
            }
            finally
            {
                request.ReleaseBuffers();
                Count();
            }

            _isCostly = false;
            _isRendered = true;
            return true;
        }
    }

    private ReadOutcome RenderPieces(InstanceList list, BlockingQuery query, StateRoot root, ApiRequest request)
    {
        // A list of several services is carried by the first.
        Roster roster = list.Views.FirstOrDefault(static view => view.Count > 0)?.Roster ?? Roster.Empty;
        List<PieceCursor> earlier = CarriedLists.Find(roster)?.CursorsFor(_key, list.Form, request.IsPretty) ?? [];
        if (list.Render(request, earlier, LimitOf(query, request)) is not { } parts)
            return ReadOutcome.TooLong;
        _shared = new SharedBody(parts);
        if (parts[0] is PieceRun)
            (_carrier = CarriedLists.Of(roster)).Add(new(this, _key, query.IndexOf(root), list.Form, request.IsPretty, parts));
        return ReadOutcome.Found;
    }

    private ReadOutcome RenderRows(BlockingQuery query, StateRoot root, ApiRequest request)
    {
        Func<long, long, bool> isTooLong = LimitOf(query, request);
        List<BodyPart> parts = [];
        long done = 0;
        ReadOutcome outcome = query.RenderUpTo(AfterRow, root, request);
        if (outcome == ReadOutcome.Found)
            _shared = new SharedBody([.. parts, new(request.TakeJson(outcome).ToArray())]);
        return outcome;

        bool AfterRow(int buffered)
        {
            long length = done + buffered;
            if (buffered >= Math.Min(RowPartBytes, HostShape.Current.WholeListBytes / 5))
            {
                parts.Add(new(request.Rendering.Span.ToArray()));
                request.Rendering.Clear();
                done = length;
            }

            return isTooLong(length, done);
        }
    }

    /// <summary>
    /// Returns the test whether a list is too long, by its length and its new memory. Beyond the length that any request may hold, it is
    /// counted while it grows, and given up if it is evicted.
    /// </summary>
    private Func<long, long, bool> LimitOf(BlockingQuery query, ApiRequest request)
    {
        (LongForms forms, int form, int freeBytes) = (request.Services.Budgets.LongForms, FormOf(query), request.Options.WholeListBytes);
        return (length, newBytes) =>
        {
            if (length <= freeBytes)
                return false;
            if (_isDropped || forms.Contains(form) || forms.Note(form, ExceedsLimit(request, length)))
                return true;
            if (newBytes > KeptBytes)
                _budget!.Keep(this, newBytes);
            NoteUse();
            return false;
        };
    }

    private bool ExceedsLimit(ApiRequest request, long length) => length > request.Options.SharedListBytes || !_budget!.Fits(length);

    private int FormOf(BlockingQuery query) => query.Topic.GetHashCode() ^ _key.GetHashCode(StringComparison.Ordinal);

    private void Count()
    {
        if (IsLeftToReaders)
            Release();
        else
            _budget!.TryKeep(this, ObjectBytes + (2L * _key.Length) + (_shared?.HeldBytes ?? 0));
    }
}
