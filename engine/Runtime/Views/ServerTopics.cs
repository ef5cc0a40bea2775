using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Views;

/// <summary>The topics of a server, from its own state. It has none of other datacenters. Thread-safe.</summary>
/// <param name="server">Has the state.</param>
/// <param name="callers">Null while access control is off.</param>
/// <param name="settings">How this server plans, without a proxy.</param>
/// <param name="time">Clock.</param>
public sealed class ServerTopics(ServerRuntime server, ICallerResolver? callers, PlanRequest settings, TimeProvider time) : ITopicSource
{
    private static readonly TimeSpan s_barrierLimit = TimeSpan.FromMilliseconds(500);
    private static readonly WatchTopic[] s_rights = [WatchTopic.Table(WatchTable.AclPolicies), WatchTopic.Table(WatchTable.AclRoles)];

    /// <summary>Until then its state may be older than what its proxies have from before a restart.</summary>
    private volatile bool _hasCaughtUp;

    /// <inheritdoc/>
    /// <remarks>Without a leader, a server that has caught up once returns a watch that is not current.</remarks>
    public async ValueTask<ITopicWatch?> OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation)
    {
        // The parts of a server that stands aside ask another one.
        if (datacenter.Length > 0 || server.Freshness.IsAside)
            return null;
        bool isCurrent = server.IsFresh
            || ((!_hasCaughtUp || server.LeaderId is not null) && await CatchUpAsync(cancellation).ConfigureAwait(false));
        if (isCurrent)
            _hasCaughtUp = true;
        return _hasCaughtUp && await CallerOfAsync(token, cancellation).ConfigureAwait(false) is { } caller
            && StateTopic.Open(topic, caller, settings) is { } state
                ? new Watch(this, server, token, caller, state) { IsCurrent = isCurrent }
                : null;
    }

    private async ValueTask<bool> CatchUpAsync(CancellationToken cancellation)
    {
        using var limit = time.Deadline(_hasCaughtUp ? s_barrierLimit : Timeout.InfiniteTimeSpan);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        Task reading = ReadAsync();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        return reading.IsCompletedSuccessfully;

        async Task ReadAsync() => await server.ReadAsync(ReadConsistency.Default, either.Token).ConfigureAwait(false);
    }

    private async ValueTask<Caller?> CallerOfAsync(string token, CancellationToken cancellation)
    {
        try
        {
            return await callers.CallerAsync(token, cancellation).ConfigureAwait(false);
        }
        catch (Exception refusal) when (refusal is PermissionDeniedException or OverloadedException)
        {
            return null;
        }
    }

    private sealed class Watch(ServerTopics owner, ServerRuntime server, string token, Caller caller, StateTopic state) : ITopicWatch
    {
        private readonly Lock _gate = new();

        /// <summary>The other tickets wake this one.</summary>
        private readonly WatchTicket _first = server.Watches.Register(WatchTopic.Named(WatchKind.Token, caller.AccessorId));
        private List<WatchTicket> _further = [];
        private ulong _missedBits;

        public Caller Caller => caller;

        public bool IsOpen { get; private set; } = true;

        public bool IsCurrent { get; set; }

        public StateRoot? Read()
        {
            lock (_gate)
            {
                if (!IsOpen)
                    return null;
                StateRoot read = state.Read(server.Root);
                Register([.. state.WatchTopics, .. s_rights]);
                return read;
            }
        }

        public async ValueTask<bool> ChangeAsync(CancellationToken cancellation)
        {
            while (!server.Freshness.IsAside)
            {
                // Nothing wakes it for a leader that is back, or a token that expires or changes in another datacenter.
                WakeReason reason = await _first.WaitAsync(TimeSpan.FromSeconds(IsCurrent ? 60 : 1), cancellation).ConfigureAwait(false);
                // The end of the load releases all waits.
                if (server.IsLoading && reason != WakeReason.Released)
                    continue;
                if (reason == WakeReason.Released || await owner.CallerOfAsync(token, cancellation).ConfigureAwait(false) is not { } now
                    || !RemoteCallers.AreSame(now, caller))
                    return false;
                lock (_gate)
                {
                    (ulong bits, bool wasCurrent) = (_first.TakeChangedBits() | _missedBits, IsCurrent);
                    _missedBits = 0;
                    IsCurrent = !server.Freshness.Contact.IsLost;
                    if (IsCurrent != wasCurrent || !state.Holds(server.Root, bits))
                        return true;
                }
            }

            return false;
        }

        public void Dispose()
        {
            lock (_gate)
            {
                IsOpen = false;
                _first.Dispose();
                Register([]);
            }
        }

        private void Register(WatchTopic[] topics)
        {
            bool isSame = topics.Length == _further.Count;
            for (int i = 0; isSame && i < topics.Length; i++)
                isSame = _further[i].Topic == topics[i];
            if (isSame)
                return;
            _further.ForEach(static ticket => ticket.Dispose());
            _further = new(topics.Length);
            foreach (WatchTopic topic in topics)
                _further.Add(server.Watches.Register(topic, _first));
            // A topic may have changed before it had its ticket.
            _missedBits = ulong.MaxValue;
            _first.Complete(WakeReason.Changed);
        }
    }
}
