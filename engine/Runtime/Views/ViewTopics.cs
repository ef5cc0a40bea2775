using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Views;

/// <summary>The topics of a client agent, from its views. Thread-safe.</summary>
public sealed partial class ViewTopics(ViewFollower views, TimeProvider time, ILogger log) : ITopicSource
{
    private const int LogIntervalMs = 600_000;
    private const int MaxObstacles = 4096;

    private readonly long[] _quietUntilMs = new long[(int)ViewEnd.Late + 1];
    private readonly ConcurrentDictionary<string, ProxyProblem> _obstacles = new();

    /// <inheritdoc/>
    public ProxyProblem? ObstacleOf(ViewTopic topic) => _obstacles.GetValueOrDefault(topic.Name);

    /// <inheritdoc/>
    public async ValueTask<ITopicWatch?> OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation)
    {
        // Servers give no view of a private key.
        if ((topic.Kind == ViewKind.ConfigEntry && topic.Name.StartsWith(InlineCertificate.Description.Name, StringComparison.Ordinal))
            || views.Find(token, topic, willRepeat: true, waits: true, datacenter) is not { } view)
            return null;
        Watch? watch = null;
        try
        {
            // A server without a leader could take a proxy back to an older plan.
            Task<ViewContent?> confirming = views.ReadAfterAsync(view, BarrierKind.Default).AsTask();
            return watch = await confirming.WaitAsync(cancellation).ConfigureAwait(false) is { } content && !HasExpired(content.Rights)
                ? new Watch(this, views, view, content)
                : null;
        }
        finally
        {
            if (watch is null)
                Leave(view);
            else
                _obstacles.TryRemove(topic.Name, out _);
        }
    }

    [LoggerMessage(LogLevel.Warning, "The mesh uses blocking queries in place of a view: kind={Kind} reason={Reason}")]
    private static partial void NoView(ILogger log, ViewKind kind, string reason);

    private bool HasExpired(ViewRights rights) => rights.ExpirationTime <= time.GetUtcNow();

    private void Leave(View view)
    {
        view.RemoveWaiter();
        string? reason = view.End switch
        {
            ViewEnd.TooLarge or ViewEnd.Evicted => "it does not fit into views.max_bytes or the heap, or a plan has too many clusters",
            ViewEnd.TooMany => "the agent or its server has too many views or tokens",
            ViewEnd.Unsupported => "the server cannot send such a view",
            ViewEnd.SlowFilter => "a subset's filter has a regular expression",
            ViewEnd.Late => "the server did not send its first rows in time",
            _ => null,
        };
        if (_obstacles.Count >= MaxObstacles)
            _obstacles.Clear();
        ProblemKind kind = view.End == ViewEnd.Unsupported ? ProblemKind.Remark : ProblemKind.NoView;
        if (reason is null)
            _obstacles.TryRemove(view.Topic.Name, out _);
        else
            _obstacles[view.Topic.Name] = new($"the plan has no view, and comes by blocking queries: {reason}", kind);
        if (reason is null || ViewMeters.NowMs(time) < _quietUntilMs[(int)view.End])
            return;
        _quietUntilMs[(int)view.End] = ViewMeters.NowMs(time) + LogIntervalMs;
        NoView(log, view.Topic.Kind, reason);
    }

    private sealed class Watch(ViewTopics owner, ViewFollower views, View view, ViewContent first) : ITopicWatch
    {
        private readonly WatchTicket _ticket = views.Watches.Register(view.WatchTopics[0]);
        private readonly ViewRights _rights = first.Rights;
        private object _version = first.Version;
        private volatile bool _isDisposed;

        public Caller Caller => _rights.Caller;

        public bool IsOpen => !_isDisposed && view.End == ViewEnd.None && !owner.HasExpired(_rights);

        public bool IsCurrent { get; private set; } = true;

        public StateRoot? Read() => IsOpen ? view.Content?.Root : null;

        public async ValueTask<bool> ChangeAsync(CancellationToken cancellation)
        {
            while (IsOpen && view.Content is { } content)
            {
                // A move to another server does not count.
                bool isCurrent = !content.Progress.Leader.IsLost && (content.IsCurrent || !view.Follower.LastAttemptFailed);
                if (content.Version != _version || isCurrent != IsCurrent)
                {
                    (_version, IsCurrent) = (content.Version, isCurrent);
                    return true;
                }

                // Nothing wakes it for a failed attempt, a leader that is back, or a token that expires.
                await _ticket.WaitAsync(TimeSpan.FromSeconds(isCurrent && content.IsCurrent ? 60 : 1), cancellation).ConfigureAwait(false);
            }

            return false;
        }

        public void Dispose()
        {
            _isDisposed = true;
            _ticket.Dispose();
            owner.Leave(view);
        }
    }
}
