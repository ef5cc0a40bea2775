using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Server;
using Praetor.Runtime.Views;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Views;

/// <summary>One request's access to a view. Members throw <see cref="ViewUnavailableException"/> when only a server can answer.</summary>
/// <param name="views">The agent's views.</param>
/// <param name="view">The view.</param>
/// <param name="time">Clock.</param>
/// <param name="maxBlindTime">How long the token's rights count without a server (acl.down_policy).</param>
internal sealed class ViewState(ViewFollower views, View view, TimeProvider time, TimeSpan maxBlindTime) : IReadState
{
    /// <summary>How long a stale read waits for the agent's own writes before it answers what it has.</summary>
    private static readonly TimeSpan s_ownWritesLimit = TimeSpan.FromSeconds(1);

    private ViewContent _content;
    private bool _hasContent;

    /// <summary>A default read is answered as a stale one while the view is not older. Negative for a read that is not cached.</summary>
    public long MaxAgeSeconds { get; set; } = -1;

    /// <summary>The view had its content before the request came.</summary>
    public bool IsHit { get; set; }

    /// <summary>The rights of the token.</summary>
    public ViewRights Rights => _content.Rights;

    /// <summary>Time since a leader stood behind the content; zero while one does.</summary>
    public TimeSpan Age => AgeOf(_content);

    public long KeysIndexAtDelivery => _content.KeysIndexAtDelivery;

    public StateRoot Root => Take(view.Content).Root;

    public StateRoot? RootOfOldRights { get; set; }

    public WatchHub Watches => views.Watches;

    /// <summary>A move to another server does not count as the loss of the leader.</summary>
    public bool KnowsLeader => _content.Progress.Leader.IsKnown && (_content.IsCurrent || !views.LastAttemptFailed);

    public TimeSpan SinceLeaderContact => views.AgeOf(_content) + TimeSpan.FromMilliseconds(_content.Progress.Leader.AgeMs);

    public long RightsIndexOf(Caller caller, StateRoot root) => view.RightsIndex;

    public async ValueTask<StateRoot> ReadAsync(ReadConsistency consistency, CancellationToken cancellation)
    {
        ValueTask<ViewContent?> reading = IsStale(consistency)
            ? views.ReadStaleAsync(view, s_ownWritesLimit)
            : views.ReadAfterAsync(view, consistency == ReadConsistency.Consistent ? BarrierKind.Consistent : BarrierKind.Default);
        return Take(await reading.ConfigureAwait(false)).Root;
    }

    /// <summary>Without a stream or a leader, a wait would end as if nothing had changed. It must fail as a forwarded one does.</summary>
    public bool NeedsConfirmation(ReadConsistency consistency) =>
        consistency == ReadConsistency.Consistent
        || (view.Content is not { IsCurrent: true, Progress.Leader.IsLost: false } && !IsStale(consistency));

    public TimeSpan? CacheAge(bool isReused) => IsHit ? Age : null;

    /// <summary>Makes a content the one that the answer comes from.</summary>
    public ViewContent Take(ViewContent? content)
    {
        if (content is null && view.End == ViewEnd.Rights && _hasContent)
            RootOfOldRights = _content.Root;
        _hasContent = content is not null;
        // A request that goes on waiting at a server must not keep the rows of an ended view.
        _content = content.GetValueOrDefault();
        return content is null || (Rights.ExpirationTime is { } end && end <= time.GetUtcNow())
            || (!_content.IsCurrent && views.AgeOf(_content) > maxBlindTime)
            ? throw new ViewUnavailableException()
            : _content;
    }

    private TimeSpan AgeOf(ViewContent content) => content is { IsCurrent: true, Progress.Leader.IsCurrent: true }
        ? TimeSpan.Zero
        : views.AgeOf(content) + TimeSpan.FromMilliseconds(content.Progress.Leader.AgeMs);

    private bool IsStale(ReadConsistency consistency) => consistency == ReadConsistency.Stale
        || (MaxAgeSeconds >= 0 && (view.Content is not { } content || AgeOf(content).TotalSeconds <= MaxAgeSeconds));
}

/// <summary>A view cannot answer a request, or no longer. The request is forwarded.</summary>
public sealed class ViewUnavailableException() : Exception("the view cannot answer");
