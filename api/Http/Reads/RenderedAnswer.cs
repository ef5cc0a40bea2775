using System.Text.RegularExpressions;
using Praetor.Api.Http.Fairness;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Transport.Framing;

namespace Praetor.Api.Http.Reads;

/// <summary>The body of an answer. Requests that share it render and compress it only once. Thread-safe.</summary>
internal sealed class RenderedAnswer
{
    private const int UsualForms = 4;

    private readonly Lock _gate = new();
    private ReadOnlyMemory<byte> _compressed;
    private volatile bool _isRendered;
    private volatile bool _isCompressed;
    private bool _isCostly;

    /// <summary>Result of the read. Of a list that is <see cref="ReadOutcome.TooLong"/>, only that fact is shared.</summary>
    public ReadOutcome Outcome { get; private set; }

    /// <summary>JSON, empty unless found.</summary>
    public ReadOnlyMemory<byte> Body { get; private set; }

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
        DerivedAnswers? owner = query.Shared(root);
        string key = owner is null ? "" : FormKey(query.ShareKey, request);
        RenderedAnswer? shared = owner is null ? null : KeptBy(owner, key);
        isShared = shared is not null;
        isReused = false;
        if (shared is null)
        {
            FilterTime.Begin();
            return OwnOf(query, root, request);
        }

        isReused = shared._isRendered || !shared.TryRender(query, root, request, key);
        if (!isReused)
            BudgetOf(owner!, request, shared.Body.Length)?.Add(owner!, key, shared.Body.Length);
        return shared;
    }

    /// <summary>Returns the shared answer if no work is left to send it to this request; otherwise null.</summary>
    public static RenderedAnswer? ReadyOf(BlockingQuery query, StateRoot root, ApiRequest request) =>
        query.Shared(root)?.Find<RenderedAnswer>(FormKey(query.ShareKey, request)) is { _isRendered: true } kept
        && kept.Outcome != ReadOutcome.TooLong && (kept._isCompressed || !kept.IsSentCompressed(request))
            ? kept
            : null;

    /// <summary>True if a shared answer goes to this request as <see cref="Compressed"/>.</summary>
    public bool IsSentCompressed(ApiRequest request) => Body.Length >= GzipEncoding.MinBodyBytes && request.AcceptsGzip;

    /// <summary>Renders an answer that is not shared, in the buffer of the request.</summary>
    public static RenderedAnswer OwnOf(BlockingQuery query, StateRoot root, ApiRequest request)
    {
        using FilterPace.Work paced = request.Services.Budgets.FilterPace.Measure(request);
        var own = new RenderedAnswer { Outcome = query.RenderUpTo(bytes => bytes > request.Options.WholeListBytes, root, request) };
        own.Body = request.TakeJson(own.Outcome);
        return own;
    }

    /// <summary>Renders an answer with a slow filter. Only a few of them run at a time.</summary>
    /// <exception cref="FilterTimeException">It takes too long.</exception>
    public static ValueTask<RenderedAnswer> InTurnAsync(BlockingQuery query, StateRoot root, ApiRequest request) =>
        request.Services.Budgets.Filters.TakeTurnAsync(() =>
        {
            using WorkTimer work = request.Bill.Measure();
            return OwnOf(query, root, request);
        }, request.Aborted);

    /// <summary>Takes the length of a list that was sent in pieces. If it has become short enough, it is shared again.</summary>
    public static void NoteLength(BlockingQuery query, StateRoot root, ApiRequest request, long bytes)
    {
        string key = FormKey(query.ShareKey, request);
        if (query.Shared(root) is { } owner && owner.Find<RenderedAnswer>(key) is { _isRendered: true } kept
            && kept.Outcome == ReadOutcome.TooLong && !request.Services.Budgets.SharedLists.NoteLength(FormOf(query, key), bytes))
            owner.Remove(key);
    }

    /// <summary>Returns the compressed body. For shared answers only.</summary>
    public ReadOnlyMemory<byte> Compressed()
    {
        if (_isCompressed)
            return _compressed;
        lock (_gate)
        {
            if (!_isCompressed)
            {
                using var buffer = new PooledBuffer();
                GzipEncoding.Compress(Body.Span, buffer);
                _compressed = SharedBytes.Of(buffer.Span.ToArray());
                _isCompressed = true;
            }
            return _compressed;
        }
    }

    /// <summary>On a server the first forms are not counted if they are short: their memory is in proportion to the state.</summary>
    private static RenderedBudget? BudgetOf(DerivedAnswers owner, ApiRequest request, int bytes) =>
        request.State.Rendered ?? (bytes > request.Options.WholeListBytes ? request.Services.Budgets.SharedLists.Kept
            : owner.Count > UsualForms ? request.Services.Budgets.FurtherForms : null);

    /// <summary>Null if the owner is full. A copy that it does not keep would only be garbage.</summary>
    private static RenderedAnswer? KeptBy(DerivedAnswers owner, string key)
    {
        if (owner.Find<RenderedAnswer>(key) is { } kept)
            return kept;
        owner.Keep(key, new RenderedAnswer());
        return owner.Find<RenderedAnswer>(key);
    }

    /// <summary>Renders the answer. Returns false if another request has done it.</summary>
    private bool TryRender(BlockingQuery query, StateRoot root, ApiRequest request, string key)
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
            Render(query, root, request, key);
            _isCostly = false;
            _isRendered = true;
            return true;
        }
    }

    private void Render(BlockingQuery query, StateRoot root, ApiRequest request, string key)
    {
        SharedLists lists = request.Services.Budgets.SharedLists;
        int? form = null;
        try
        {
            Outcome = query.RenderShared(IsTooLong, root, request);
            Body = SharedBytes.Of(request.TakeJson(Outcome).ToArray());
        }
        finally
        {
            request.ReleaseBuffers();
            if (form is not null)
                lists.Turn.Exit();
        }

        bool IsTooLong(int bytes)
        {
            if (bytes <= request.Options.WholeListBytes)
                return false;
            if (form is null)
            {
                // A caller from whom rows are hidden gets a new owner each time, so the answer could not be shared.
                if (query.Shared(root)?.Find<RenderedAnswer>(key) != this || lists.WasTooLong(FormOf(query, key)))
                    return true;
                lists.Turn.Enter();
                form = FormOf(query, key);
            }

            return lists.NoteLength(form.Value, bytes);
        }
    }

    private static int FormOf(BlockingQuery query, string key) => query.Topic.GetHashCode() ^ key.GetHashCode(StringComparison.Ordinal);

    private static string FormKey(string key, ApiRequest request) =>
        request.Query.Has("pretty") ? key + "\npretty" : request.IsPretty ? key + "\nindent" : key;
}
