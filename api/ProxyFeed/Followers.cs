using System.Diagnostics;
using System.Security.Cryptography;
using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Views;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Views;

namespace Praetor.Api.ProxyFeed;

/// <summary>The ways to keep an input current: topics, blocking queries, polling, renewal. Thread-safe.</summary>
/// <param name="ask">Asks the HTTP API.</param>
/// <param name="time">Clock.</param>
/// <param name="open">Opens a topic of a datacenter with the same token. Null outside an agent, and in one without views.</param>
internal sealed class Followers(
    DatacenterCall ask, TimeProvider time, Func<ViewTopic, string, CancellationToken, ValueTask<ITopicWatch?>>? open = null)
{
    /// <summary>Changed rights of a token wake no query, and are noticed after about this time. The client finds a silent server.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromMinutes(1);

    /// <summary>Changes that follow each other faster are read together.</summary>
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Short, because a proxy with an old plan sends calls to the wrong places.</summary>
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3.2)) { Jitter = (0.5, 1.5) };

    private static readonly Backoff s_reopening = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5));

    private static readonly DatacenterFailure s_leaderless = new(new NoLeaderException().Message);

    /// <summary>Follows an answer with blocking queries.</summary>
    public Follower<T> Blocking<T>(DatacenterRequest request, Func<ReadOnlyMemory<byte>, T> read) where T : class =>
        Repeated((index, stopping) => AskPatientlyAsync(request.After(index, s_wait), stopping), read, s_shortestPause);

    /// <summary>Follows a question by its topic. While that cannot be had, it asks.</summary>
    public Follower<T> Topic<T>(WatchedQuestion<T> question) where T : class
    {
        Follower<T> asked = Blocking(question, question.Read);
        Followed<T>? Read(ITopicWatch watch) => watch.Read() is { } root && question.Answer(root) is var answer
            ? new(answer.Value, answer.Failure)
            : null;
        return question.Topic is { } topic ? Watched(topic, Read, asked, question.Datacenter, s_shortestPause) : asked;
    }

    /// <summary>The same with the watch itself, and a pause after each change. A null state is not published.</summary>
    public Follower<T> Watched<T>(ViewTopic topic, Func<ITopicWatch, Followed<T>?> read, Follower<T> otherwise, string datacenter = "",
        TimeSpan pause = default) where T : class => open is null ? otherwise : (publish, stopping) =>
    {
        Followed<T> last = Followed<T>.Pending;
        void Publish(Followed<T> state) => publish(last = state.Or(last.Value));
        Task TakeAsync(ITopicWatch watch)
        {
            if (read(watch) is { } next)
                Publish(next.Failure is null && !watch.IsCurrent ? new(next.Value, s_leaderless) : next);
            return time.Delay(pause, stopping);
        }

        return WatchAsync(topic, datacenter, TakeAsync, ended => otherwise(Publish, ended), stopping);
    };

    /// <summary>Follows the whole plan of a proxy.</summary>
    public Follower<ProxyPlan> Plan(ProxySource source) => open is null ? AskedPlan(source) : async (publish, stopping) =>
    {
        var changed = new ChangeSignal();
        var plan = new FollowedPlan(source, time, changed.Raise);
        await using (plan.ConfigureAwait(false))
        {
            Followed<ProxyPlan> last = Followed<ProxyPlan>.Pending;
            var pace = new LoopPace(time, stopping);
            while (await pace.NextRoundAsync().ConfigureAwait(false))
            {
                (Task change, Followed<ProxyPlan> next) = (changed.Next, plan.Whole());
                if (!next.IsPending)
                {
                    publish(last = next.Or(last.Value));
                    await time.Delay(s_shortestPause, stopping).ConfigureAwait(false);
                }

                await change.WaitAsync(stopping).ConfigureAwait(false);
            }
        }
    };

    /// <summary>Follows it by asking the HTTP API for its changes (mesh 14).</summary>
    public Follower<ProxyPlan> AskedPlan(ProxySource source) => (publish, stopping) =>
    {
        var copy = new PlanCopy();
        var request = new WantedPlan(source.Node, source.Id, source.IsForEnvoy, source.PlanQuery);
        return Repeated(
            (index, cancel) => AskPatientlyAsync((request with { Since = copy.Version }).After(index, s_wait), cancel),
            answer => copy.Apply(answer.Span),
            s_shortestPause)(publish, stopping);
    };

    /// <summary>Follows a value of this process that has no event.</summary>
    public Follower<T> Polled<T>(Func<T> read, TimeSpan interval) where T : class =>
        Repeated<T>((_, _) => new(new DatacenterAnswer<T>(read())), static _ => throw new UnreachableException(), interval);

    /// <summary>Follows an answer that no query can wait for.</summary>
    public Follower<T> Polled<T>(DatacenterRequest request, Func<ReadOnlyMemory<byte>, T> read, TimeSpan interval) where T : class =>
        Repeated((_, stopping) => AskAsync(request, stopping), read, interval);

    /// <summary>Fetches bytes again and again, and publishes their value when they have changed.</summary>
    /// <param name="fetch">Gets the index of the last good answer, or 0. It may throw.</param>
    /// <param name="read">Makes the value. It may throw.</param>
    /// <param name="interval">Pause after a good answer.</param>
    public Follower<T> Repeated<T>(Func<long, CancellationToken, ValueTask<DatacenterAnswer>> fetch, Func<ReadOnlyMemory<byte>, T> read,
        TimeSpan interval) where T : class => (publish, stopping) =>
    {
        // The last good answer is known by its hash, because each proxy of an agent would hold a copy of it.
        (T? value, byte[]? hash) = (null, null);
        return RepeatAsync(fetch, answer =>
        {
            byte[]? before = hash;
            hash = answer.Failure is null ? SHA256.HashData(answer.Body.Span) : null;
            if (hash is null)
                publish(new(value, answer.Failure));
            else if (!hash.AsSpan().SequenceEqual(before) || (answer as DatacenterAnswer<T>)?.Value?.Equals(value) == false)
                publish(new(value = answer.As(read).Value));
        }, interval, stopping);
    };

    /// <summary>Passes on a watch at its start and after each change. The other callback runs while there is none, never both.</summary>
    private async Task WatchAsync(ViewTopic topic, string datacenter, Func<ITopicWatch, Task> take, Func<CancellationToken, Task> otherwise,
        CancellationToken stopping)
    {
        while (true)
        {
            long begun = time.GetTimestamp();
            using (ITopicWatch watch = await open!(topic, datacenter, stopping).ConfigureAwait(false)
                ?? await BridgeAsync().ConfigureAwait(false))
            {
                do
                    await take(watch).ConfigureAwait(false);
                while (await watch.ChangeAsync(stopping).ConfigureAwait(false));
            }

            // Watches that end at once must not take a core.
            bool wasShort = time.GetElapsedTime(begun) < s_reopening.First;
            await time.Delay(wasShort ? s_reopening.First : TimeSpan.Zero, stopping).ConfigureAwait(false);
        }

        async Task<ITopicWatch> BridgeAsync()
        {
            await using var bridge = new Duties(time);
            _ = bridge.Loop("topic without a view", otherwise);
            for (int failures = 1; ; failures++)
            {
                await time.Delay(s_reopening.After(failures), stopping).ConfigureAwait(false);
                if (await open!(topic, datacenter, stopping).ConfigureAwait(false) is { } watch)
                    return watch;
            }
        }
    }

    /// <summary>Passes on each answer. If the taker throws for a good one, it gets that as a failure.</summary>
    private async Task RepeatAsync(Func<long, CancellationToken, ValueTask<DatacenterAnswer>> fetch, Action<DatacenterAnswer> take,
        TimeSpan interval, CancellationToken stopping)
    {
        (long index, int failures) = (0, 0);
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            await FetchAsync().ConfigureAwait(false);
            await time.Delay(failures > 0 ? PauseAfter(failures) : interval, stopping).ConfigureAwait(false);
        }

        // A method of its own, so that the pause holds no answer.
        async Task FetchAsync()
        {
            DatacenterAnswer answer;
            try
            {
                take(answer = await fetch(index, stopping).ConfigureAwait(false));
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                take(answer = DatacenterAnswer.Failed(failure.Message));
            }

            (index, failures) = answer.Failure is null ? (answer.Index, 0) : (0, failures + 1);
        }
    }

    private static TimeSpan PauseAfter(int failures) => s_backoff.After(failures, Random.Shared.NextDouble());

    /// <summary>Sends one request, and gives up on an answer that is overdue.</summary>
    public ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken stopping) =>
        AskAsync(request, request.Wait, stopping);

    /// <summary>A retry does not wait, but gets as much time. Otherwise a slow link that has lost an answer could never bring it.</summary>
    private ValueTask<DatacenterAnswer> AskPatientlyAsync(DatacenterRequest request, CancellationToken stopping) =>
        AskAsync(request, s_wait, stopping);

    private async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, TimeSpan wait, CancellationToken stopping)
    {
        using var limit = time.Deadline(wait + (s_wait / 2));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, limit.Token);
        return await ask(request, either.Token).ConfigureAwait(false);
    }
}
