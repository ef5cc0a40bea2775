using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyFeed;

/// <summary>Follows an input once for all proxies and gRPC clients of an agent that need it. Thread-safe.</summary>
/// <param name="ask">Asks the datacenter.</param>
/// <param name="time">Clock.</param>
/// <param name="topics">Null in an agent without views.</param>
internal sealed class SharedFollowers(DatacenterCall ask, TimeProvider time, ITopicSource? topics = null) : IAsyncDisposable
{
    /// <summary>An input outlasts its last proxy this long, so that a proxy that returns needs no new leaf.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private readonly Dictionary<(Type, string), IAsyncDisposable> _groups = [];
    private bool _isDisposed;

    public ITopicSource? Topics => topics;

    public SubscriptionHub Hub { get; init; } = null!;

    /// <summary>Returns the followers of one token, which share nothing.</summary>
    public Followers Of(string token) => Of(() => token, accepts: null);

    /// <summary>Returns a follower that passes on the states of a shared one.</summary>
    public Follower<T> Join<T>(string key, string token, Func<Followers, Follower<T>> make) where T : class => async (publish, stopping) =>
    {
        using Member<T> member = Join(new SharedInput<T>(key, make), token, publish);
        await time.Delay(Timeout.InfiniteTimeSpan, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    };

    /// <summary>Joins the proxies that follow an input.</summary>
    /// <param name="input">The input.</param>
    /// <param name="token">The shared follower asks with the tokens of its members, in turn. The caller has checked its rights.</param>
    /// <param name="publish">Gets the present state and all later ones, under a lock.</param>
    public Member<T> Join<T>(SharedInput<T> input, string token, Action<Followed<T>> publish) where T : class
    {
        lock (_gate)
        {
            if (_groups.GetValueOrDefault((typeof(T), input.Key)) is not Group<T> group)
                _groups[(typeof(T), input.Key)] = group = new(this, input, token, time);
            var member = new Member<T>(group, token, publish);
            group.Members.AddFirst(member.Node);
            if (!group.Latest.IsPending)
                publish(group.Latest);
            return member;
        }
    }

    public async ValueTask DisposeAsync()
    {
        IAsyncDisposable[] groups;
        lock (_gate)
        {
            (_isDisposed, groups) = (true, [.. _groups.Values]);
            _groups.Clear();
        }

        foreach (IAsyncDisposable group in groups)
            await group.DisposeAsync().ConfigureAwait(false);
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

    /// <summary>One proxy's place among those that follow an input.</summary>
    internal sealed class Member<T>(Group<T> group, string token, Action<Followed<T>> publish) : IDisposable where T : class
    {
        private bool _hasNews;

        public string Key => group.Key;

        public Followed<T> Latest => group.Latest;

        public string Token => token;

        public LinkedListNode<Member<T>> Node => field ??= new(this);

        /// <summary>True if there has been a new state since the last call. Read <see cref="Latest"/> after it.</summary>
        public bool TakeNews() => Interlocked.Exchange(ref _hasNews, false);

        public void Publish()
        {
            Volatile.Write(ref _hasNews, true);
            publish(group.Latest);
        }

        public void Dispose() => group.Leave(this);
    }

    /// <summary>One follower with its members. It is made under the owner's lock, which guards it.</summary>
    internal sealed class Group<T> : IAsyncDisposable where T : class
    {
        private readonly SharedFollowers _owner;
        private readonly Action? _ended;
        private readonly ITimer? _idle;
        private readonly RunningFollower<T>? _running;
        private string _lastToken;

        public Group(SharedFollowers owner, SharedInput<T> input, string token, TimeProvider time)
        {
            (_owner, Key, _lastToken) = (owner, input.Key, token);
            if (owner._isDisposed)
                return;
            _ended = input.Ended;
            if (input.Lingers)
                _idle = new DutyTimer(time, "end of a proxy input", EndIfUnused);
            _running = new(input.Make(owner.Of(NextToken, input.Accepts)), Publish, time);
        }

        public string Key { get; }

        public LinkedList<Member<T>> Members { get; } = new();

        public Followed<T> Latest { get; private set; } = Followed<T>.Pending;

        public void Leave(Member<T> member)
        {
            lock (_owner._gate)
            {
                Members.Remove(member.Node);
                if (_idle is null)
                    EndIfUnused();
                else if (Members.Count == 0 && !_owner._isDisposed)
                    _idle.Change(Linger, Timeout.InfiniteTimeSpan);
            }
        }

        public ValueTask DisposeAsync()
        {
            _idle?.Dispose();
            return _running?.DisposeAsync() ?? default;
        }

        private string NextToken()
        {
            lock (_owner._gate)
            {
                if (Members.First is { } member)
                {
                    Members.Remove(member);
                    Members.AddLast(member);
                    _lastToken = member.Value.Token;
                }

                return _lastToken;
            }
        }

        private void Publish()
        {
            lock (_owner._gate)
            {
                Followed<T> state = _running!.Latest;
                // The refusal of one member's token says nothing about the others.
                Latest = state.IsRefused ? new(state.Value, new(state.Failure!.Text, Kind: state.Failure.Kind)) : state;
                foreach (Member<T> member in Members)
                    member.Publish();
            }
        }

        private void EndIfUnused()
        {
            lock (_owner._gate)
            {
                if (Members.Count > 0 || _owner._groups.GetValueOrDefault((typeof(T), Key)) != this)
                    return;
                _owner._groups.Remove((typeof(T), Key));
                _ended?.Invoke();
            }

            Duties.OfProcess.Track("end of a proxy input", DisposeAsync().AsTask());
        }
    }
}

/// <summary>An input that proxies follow together.</summary>
/// <param name="Key">Equal for equal inputs of one type. It may contain a token.</param>
/// <param name="Make">Makes the follower, if there is none. It runs under the lock of all inputs.</param>
/// <param name="Lingers">False if it ends with its last proxy.</param>
/// <param name="Accepts">Tests the rights with which a topic is opened: a member's token may just have lost some. Optional.</param>
/// <param name="Ended">Called under the same lock when that follower is no longer needed. Optional.</param>
internal sealed record SharedInput<T>(string Key, Func<Followers, Follower<T>> Make, bool Lingers = true,
    Func<Authorizer, bool>? Accepts = null, Action? Ended = null) where T : class;
