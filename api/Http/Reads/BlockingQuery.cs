using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;

namespace Praetor.Api.Http.Reads;

/// <summary>A part of the state that blocking queries can wait for. Immutable; all members are pure functions of the given root.</summary>
public abstract class WatchableQuery
{
    /// <summary>The content of a single item that does not exist. Its waits go on when the index of the table moves.</summary>
    protected static readonly object Missing = new();

    /// <summary>Changes of this topic wake the waiting requests.</summary>
    public abstract WatchTopic Topic { get; }

    /// <summary>Further topics, which depend on the state when the wait begins. Only a few reads need several.</summary>
    public virtual IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [];

    /// <summary>For further topics that change during a wait: an object that is replaced when they may have changed. Optional.</summary>
    public virtual object? TopicsVersion(StateRoot root) => null;

    /// <summary>False if index, topics or content may take long to find, so that an event loop must not ask for them.</summary>
    public virtual bool IsQuick(StateRoot root) => true;

    /// <summary>X-Consul-Index of the result (0 is shown as 1).</summary>
    public abstract long IndexOf(StateRoot root);

    /// <summary>
    /// What the client would see, compared with Equals. While a request waits, a change that leaves it equal does not end the wait. Null if every change of the index ends it.
    /// </summary>
    public virtual object? ContentOf(StateRoot root) => null;

    /// <summary>Returns a digest of what the caller sees, to tell whether other rights show the same; null in doubt.</summary>
    /// <exception cref="PermissionDeniedException">The caller may not make this read.</exception>
    public virtual ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request) => default;
}

/// <summary>A read of the replicated state with a JSON answer, which clients can wait for. Immutable.</summary>
/// <remarks>Override <see cref="Rows"/> if the answer grows with the state, otherwise <see cref="Render"/>.</remarks>
public abstract class BlockingQuery : WatchableQuery
{
    /// <summary>Answers a request whose route has read parameters. Waits if the client wants that.</summary>
    public ValueTask AnswerAsync(ApiRequest request) => BlockingQueryRunner.AnswerAsync(request, this, request.ReadOptions);

    /// <summary>
    /// The object that keeps the rendered body for all waiting and later requests. The body must depend on this object and
    /// <see cref="ShareKey"/> only. Null if it is not shared.
    /// </summary>
    public virtual DerivedAnswers? Shared(StateRoot root) => null;

    /// <summary>
    /// Distinguishes the bodies of one <see cref="Shared"/> object: kind, parameters and filter. It does not contain index, wait, token or
    /// indentation.
    /// </summary>
    public virtual string ShareKey => "";

    /// <summary>Writes the body; called at most once per root. The body is discarded unless the result is <see cref="ReadOutcome.Found"/>.</summary>
    public virtual ReadOutcome Render(StateRoot root, GoJsonWriter json) => Rows(root)!.Render(json);

    /// <summary>Starts a pass over the body, if it is a list that may be too long to be held; otherwise null.</summary>
    public virtual RowList? Rows(StateRoot root) => null;

    /// <summary>Estimates what one pass over <see cref="Rows"/> holds beside its row, such as an order.</summary>
    /// <remarks>A query without rows may have such bytes only if it is <see cref="Shared"/>.</remarks>
    public virtual long PassBytes(StateRoot root) => 0;

    /// <summary>Returns the turns in which it is rendered.</summary>
    internal RenderTurns TurnsOf(ApiRequest request) =>
        Topic is { Kind: WatchKind.Table, Key: [(byte)WatchTable.Services or (byte)WatchTable.Nodes or (byte)WatchTable.Checks] }
            ? request.Services.Budgets.Scans
            : request.Services.Budgets.Lookups;

    /// <summary>False if no row can be hidden from a caller. A long answer then needs no search for one.</summary>
    public virtual bool MayHide(Authorizer rights) => true;

    /// <summary>Writes the body into the buffer of a request. A list may end as <see cref="ReadOutcome.TooLong"/>.</summary>
    public ReadOutcome RenderUpTo(Func<int, bool> isTooLong, StateRoot root, ApiRequest request) =>
        Rows(root)?.Render(request.BeginJson(), () => isTooLong(request.JsonBytes())) ?? Render(root, request.BeginJson());

    /// <summary>The rows, if they are instances. An answer that is <see cref="Shared"/> is then put together from pieces.</summary>
    internal virtual InstanceList? Instances(StateRoot root) => null;

    /// <summary>Refuses callers who may not make this read at all, whatever its rows are. Optional.</summary>
    public Action<ApiRequest>? Guard { get; init; }

    /// <summary>The state as the caller may read it.</summary>
    /// <exception cref="PermissionDeniedException">The caller may not make this read.</exception>
    public virtual ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        Guard?.Invoke(request);
        return new ValueTask<StateRoot>(root.VisibleTo(request.Caller.Authorizer));
    }

    /// <inheritdoc/>
    public override async ValueTask<ulong?> SeenAsync(StateRoot root, ApiRequest request)
    {
        StateRoot visible = await VisibleAsync(root, request).ConfigureAwait(false);
        ulong? digest = null;
        await TurnsOf(request).RunAsync(request, () =>
        {
            digest = AnswerDigest.Of(this, visible, request);
            return default;
        }).ConfigureAwait(false);
        return digest;
    }

    /// <summary>True if the answer has the header X-Consul-Effective-Consistency (http-core 1.5).</summary>
    public virtual bool EffectiveConsistencyHeader => true;

    /// <summary>True if the endpoint supports <c>?cached</c> (http-core 3) and sends X-Cache.</summary>
    public virtual bool Cacheable => false;

    /// <summary>A hash of the body, as <see cref="WatchableQuery.ContentOf"/> of a short answer whose topic covers a whole table.</summary>
    protected object HashOfBody(StateRoot root) => Fnv64.Of(CompactJson.BytesOf(json => Render(root, json)));
}
