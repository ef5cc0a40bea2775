using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyFeed;

/// <summary>Follows an input once for all proxies of an agent that need it. Thread-safe.</summary>
/// <param name="ask">Asks the datacenter.</param>
/// <param name="time">Clock.</param>
/// <param name="topics">Null in an agent without views.</param>
internal sealed class SharedFollowers(DatacenterCall ask, TimeProvider time, ITopicSource? topics = null) : IAsyncDisposable
{
    /// <summary>An input outlasts its last proxy this long, so that a proxy that returns needs no new leaf.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Group> _groups = new(StringComparer.Ordinal);
    private bool _isDisposed;

    public ITopicSource? Topics => topics;

    /// <summary>Returns the followers of one token, which share nothing.</summary>
    public Followers Of(string token) => Of(() => token, accepts: null);

    /// <summary>Returns a follower that passes on the states of a shared one.</summary>
    public Follower Join(string key, string token, Func<Followers, Follower> make) => async (publish, stopping) =>
    {
        using Member member = Join(new SharedInput(key, make), token, publish);
        await Task.Delay(Timeout.InfiniteTimeSpan, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    };

    /// <summary>Joins the proxies that follow an input.</summary>
    /// <param name="input">The input.</param>
    /// <param name="token">The shared follower asks with the tokens of its members, in turn. The caller has checked its rights.</param>
    /// <param name="publish">Gets the present state and all later ones, under a lock.</param>
    public Member Join(SharedInput input, string token, Action<Followed> publish)
    {
        lock (_gate)
        {
            if (!_groups.TryGetValue(input.Key, out Group? group))
                _groups[input.Key] = group = Start(input, token);
            var member = new Member(this, group, token, publish);
            group.Members.AddFirst(member.Node);
            if (group.Latest != Followed.Pending)
                publish(group.Latest);
            return member;
        }
    }

    public async ValueTask DisposeAsync()
    {
        Group[] groups;
        lock (_gate)
        {
            (_isDisposed, groups) = (true, [.. _groups.Values]);
            _groups.Clear();
        }

        foreach (Group group in groups)
            await group.EndAsync().ConfigureAwait(false);
    }

    private Followers Of(Func<string> token, Func<Authorizer, bool>? accepts)
    {
        return new((request, cancellation) => ask(request with { Token = token() }, cancellation), time, topics is null ? null : OpenAsync);

        async ValueTask<ITopicWatch?> OpenAsync(ViewTopic topic, string datacenter, CancellationToken cancellation)
        {
            ITopicWatch? watch = await topics!.OpenAsync(token(), topic, datacenter, cancellation).ConfigureAwait(false);
            if (watch is null || accepts?.Invoke(watch.Caller.Authorizer) != false)
                return watch;
            watch.Dispose();
            return null;
        }
    }

    private Group Start(SharedInput input, string token)
    {
        var group = new Group(input.Key) { LastToken = token };
        if (_isDisposed)
            return group;
        if (input.Lingers)
            group.Idle = time.CreateTimer(_ => EndIfUnused(group), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        group.Running = new RunningFollower(input.Make(Of(() => NextToken(group), input.Accepts)), () => Publish(group), time);
        return group;
    }

    private string NextToken(Group group)
    {
        lock (_gate)
        {
            if (group.Members.First is { } member)
            {
                group.Members.Remove(member);
                group.Members.AddLast(member);
                group.LastToken = member.Value.Token;
            }

            return group.LastToken;
        }
    }

    private void Publish(Group group)
    {
        lock (_gate)
        {
            Followed state = group.Running!.Latest;
            // The refusal of one member's token says nothing about the others.
            group.Latest = state.IsRefused
                ? state with { Failure = DatacenterAnswer.Failed(state.Failure!.Text, state.Failure.Kind) }
                : state;
            foreach (Member member in group.Members)
                member.Publish();
        }
    }

    private void EndIfUnused(Group group)
    {
        lock (_gate)
        {
            if (group.Members.Count > 0 || _groups.GetValueOrDefault(group.Key) != group)
                return;
            _groups.Remove(group.Key);
        }

        group.EndAsync().Detach("end of a proxy input");
    }

    /// <summary>One proxy's place among those that follow an input.</summary>
    internal sealed class Member(SharedFollowers owner, Group group, string token, Action<Followed> publish) : IDisposable
    {
        private bool _hasNews;

        public string Key => group.Key;

        public Followed Latest => group.Latest;

        public string Token => token;

        public LinkedListNode<Member> Node => field ??= new(this);

        /// <summary>True if there has been a new state since the last call. Read <see cref="Latest"/> after it.</summary>
        public bool TakeNews() => Interlocked.Exchange(ref _hasNews, false);

        public void Publish()
        {
            Volatile.Write(ref _hasNews, true);
            publish(group.Latest);
        }

        public void Dispose()
        {
            lock (owner._gate)
            {
                group.Members.Remove(Node);
                if (group.Idle is null)
                    owner.EndIfUnused(group);
                else if (group.Members.Count == 0 && !owner._isDisposed)
                    group.Idle.Change(Linger, Timeout.InfiniteTimeSpan);
            }
        }
    }

    internal sealed class Group(string key)
    {
        public string Key => key;

        public LinkedList<Member> Members { get; } = new();

        public Followed Latest { get; set; } = Followed.Pending;

        public required string LastToken { get; set; }

        public ITimer? Idle { get; set; }

        public RunningFollower? Running { get; set; }

        public Task EndAsync()
        {
            Idle?.Dispose();
            return Running?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        }
    }
}

/// <summary>An input that proxies follow together.</summary>
/// <param name="Key">Equal for equal inputs. It may contain a token.</param>
/// <param name="Make">Makes the follower, if there is none.</param>
/// <param name="Lingers">False if it ends with its last proxy.</param>
/// <param name="Accepts">Tests the rights with which a topic is opened: a member's token may just have lost some. Optional.</param>
internal sealed record SharedInput(string Key, Func<Followers, Follower> Make, bool Lingers = true, Func<Authorizer, bool>? Accepts = null);

/// <summary>What one proxy may take from <see cref="SharedFollowers"/>. It is made anew when the rights change. Immutable.</summary>
/// <param name="shared">The followers of the agent.</param>
/// <param name="token">The token of the proxy.</param>
/// <param name="rights">Its rights.</param>
internal sealed class FollowerShare(SharedFollowers shared, string token, Authorizer rights)
{
    /// <summary>Follows what needs no token.</summary>
    public Follower Public(string key, Func<Followers, Follower> make) => shared.Join(key, "", make);

    /// <summary>Follows what needs a right. Null without that right: the proxy then asks by itself, and is refused.</summary>
    public Follower? Guarded(string key, AclRight needed, Func<Followers, Follower> make) =>
        rights.Allows(needed) ? shared.Join(key, token, make) : null;
}
