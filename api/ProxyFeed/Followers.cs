using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Mesh.Identities;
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
    /// <summary>Changed rights of a token wake no query, and a silent loss of the connection ends none. Both are noticed after about this time.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromMinutes(1);

    /// <summary>Changes that follow each other faster are read together.</summary>
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Short, because a proxy with an old plan sends calls to the wrong places.</summary>
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3.2)) { Jitter = (0.5, 1.5) };

    private static readonly DatacenterAnswer s_leaderless = DatacenterAnswer.Failed(new NoLeaderException().Message);

    /// <summary>Follows an answer with blocking queries.</summary>
    public Follower Blocking(DatacenterRequest request, Func<ReadOnlyMemory<byte>, object> read) =>
        Repeated((index, stopping) => AskAsync(request.After(index, s_wait), stopping), read, s_shortestPause);

    /// <summary>Follows a question by its topic. While that cannot be had, it asks, and reads the JSON of another process.</summary>
    public Follower Topic(WatchedQuestion question, Func<ReadOnlyMemory<byte>, object> read, string datacenter = "")
    {
        Follower asked = Blocking(question.Request with { Datacenter = datacenter }, read);
        object? Read(ITopicWatch watch) => watch.Read() is { } root && question.Answer!(root) is var answer ? answer.Value ?? answer : null;
        return question.Topic is { } topic ? Watched(topic, Read, asked, datacenter, s_shortestPause) : asked;
    }

    /// <summary>The same with the watch itself, and a pause after each change. A null value is not published.</summary>
    public Follower Watched(ViewTopic topic, Func<ITopicWatch, object?> read, Follower otherwise, string datacenter = "",
        TimeSpan pause = default) => open is null ? otherwise : (publish, stopping) =>
    {
        object? value = null;
        void Publish(Followed state) => publish(state with { Value = value = state.Value ?? value });
        Task TakeAsync(ITopicWatch watch)
        {
            if (read(watch) is { } next)
                Publish(next is DatacenterAnswer failure ? new(null, failure) : new(next, watch.IsCurrent ? null : s_leaderless));
            return Task.Delay(pause, time, stopping);
        }

        return TopicSources.FollowAsync(
            () => open(topic, datacenter, stopping), TakeAsync, ended => otherwise(Publish, ended), time, stopping);
    };

    /// <summary>Follows the whole plan of a proxy.</summary>
    public Follower Plan(ProxySource source) => open is null ? AskedPlan(source) : async (publish, stopping) =>
    {
        var changed = new ChangeSignal();
        var plan = new FollowedPlan(source, time, changed.Raise);
        await using (plan.ConfigureAwait(false))
        {
            for (Followed last = Followed.Pending; ;)
            {
                (Task change, Followed next) = (changed.Next, plan.Whole());
                if (next != Followed.Pending)
                {
                    publish(last = next with { Value = next.Value ?? last.Value });
                    await Task.Delay(s_shortestPause, time, stopping).ConfigureAwait(false);
                }

                await change.WaitAsync(stopping).ConfigureAwait(false);
            }
        }
    };

    /// <summary>Follows it by asking the HTTP API for its changes (mesh 14).</summary>
    public Follower AskedPlan(ProxySource source) => (publish, stopping) =>
    {
        var copy = new PlanCopy();
        DatacenterRequest request = new WantedPlan(source.Agent?.Node ?? "", source.Id, source.IsForEnvoy).RequestOf(source.PlanQuery);
        return Repeated(
            (index, cancel) => AskAsync(request.With($"since={Uri.EscapeDataString(copy.Version)}").After(index, s_wait), cancel),
            answer => copy.Apply(answer.Span),
            s_shortestPause)(publish, stopping);
    };

    /// <summary>Follows a value of this process that has no event.</summary>
    public Follower Polled(Func<object> read, TimeSpan interval) =>
        Repeated((_, _) => new(DatacenterAnswer.Of(read())), static _ => throw new UnreachableException(), interval);

    /// <summary>Follows an answer that no query can wait for.</summary>
    public Follower Polled(DatacenterRequest request, Func<ReadOnlyMemory<byte>, object> read, TimeSpan interval) =>
        Repeated((_, stopping) => AskAsync(request, stopping), read, interval);

    /// <summary>Fetches bytes again and again, and publishes their value when they have changed.</summary>
    /// <param name="fetch">Gets the index of the last good answer, or 0. It may throw.</param>
    /// <param name="read">Makes the value. It may throw.</param>
    /// <param name="interval">Pause after a good answer.</param>
    public Follower Repeated(Func<long, CancellationToken, ValueTask<DatacenterAnswer>> fetch, Func<ReadOnlyMemory<byte>, object> read, TimeSpan interval) => async (publish, stopping) =>
    {
        // The last good answer is known by its hash, because each proxy of an agent would hold a copy of it.
        (object? value, byte[]? hash, long index, int failures) = (null, null, 0, 0);

        async Task FetchAsync()
        {
            DatacenterAnswer answer;
            try
            {
                answer = await fetch(index, stopping).ConfigureAwait(false);
                if (answer.Status == 200)
                {
                    byte[] next = SHA256.HashData(answer.Body.Span);
                    if (!next.AsSpan().SequenceEqual(hash) || answer.Value?.Equals(value) == false)
                        publish(new Followed(value = answer.Value ?? read(answer.Body), null));
                    (hash, index, failures) = (next, answer.Index, 0);
                    return;
                }
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                answer = DatacenterAnswer.Failed(failure.Message);
            }

            (hash, index, failures) = (null, 0, failures + 1);
            publish(new Followed(value, answer));
        }

        while (true)
        {
            await FetchAsync().ConfigureAwait(false);
            await Task.Delay(failures > 0 ? PauseAfter(failures) : interval, time, stopping).ConfigureAwait(false);
        }
    };

    /// <summary>Has a certificate signed, and renews it in time (mesh 1.5).</summary>
    /// <param name="identity">The identity.</param>
    /// <param name="hosts">DNS names.</param>
    /// <param name="signingKeyId">The key that is expected to sign.</param>
    /// <param name="held">The certificate of another key, which serves until then. Optional.</param>
    /// <param name="spread">A held certificate is replaced at a random moment within this time.</param>
    /// <param name="gauges">Show the certificate while it is followed. Optional.</param>
    public Follower Leaf(SpiffeId identity, IReadOnlyList<string> hosts, string signingKeyId, ProxyCertificate? held, TimeSpan spread,
        LeafGauges? gauges = null) => async (publish, stopping) =>
    {
        var requests = new LeafRequests(AskAsync);
        var watched = new WatchedLeaf(identity.Kind == IdentityKind.MeshGateway ? "mesh-gateway" : identity.Name);
        using var unwatch = new Unwatch(gauges, watched);
        var due = Moment.Of(time);
        if (held is not null)
        {
            publish(new Followed(held, null));
            due += spread * Random.Shared.NextDouble();
        }

        for (int failures = 0; !stopping.IsCancellationRequested;)
        {
            // Certificates expire by the wall clock, and timers stand still while a machine sleeps.
            while (Moment.Of(time).UntilEither(due) is { TotalMilliseconds: >= 1 } left)
                await Task.Delay(left < s_wait ? left : s_wait, time, stopping).ConfigureAwait(false);
            (LeafCertificate? leaf, DatacenterAnswer? refusal) = await requests.SignAsync(identity, hosts, "", 0, stopping).ConfigureAwait(false);
            held = leaf is null ? held : new ProxyCertificate(leaf.Chain, leaf.PrivateKey);
            if (gauges is not null && (leaf?.ValidBefore ?? EndOf(held)) is { } end)
                gauges.Set(watched, end, hasFailed: leaf is null);
            publish(new Followed(held, refusal));
            failures = leaf is null ? failures + 1 : 0;
            // A server that lags may still have signed with the key before.
            due = leaf?.SigningKeyId == signingKeyId ? new RenewalTimes(Random.Shared).Regular(leaf, Moment.Of(time))
                : Moment.Of(time) + (leaf is null ? PauseAfter(failures) : RenewalTimes.Window);
        }
    };

    private static DateTimeOffset? EndOf(ProxyCertificate? held)
    {
        try
        {
            using X509Certificate2? certificate = held is null ? null : X509Certificate2.CreateFromPem(held.ChainPem);
            return certificate?.NotAfter.ToUniversalTime();
        }
        catch (CryptographicException)
        {
            // It comes from a damaged file, and the proxy reports that.
            return null;
        }
    }

    private static TimeSpan PauseAfter(int failures) => s_backoff.After(failures, Random.Shared.NextDouble());

    /// <summary>Sends one request, and gives up on an answer that is overdue.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(request.Wait + (s_wait / 2), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping, limit.Token);
        return await ask(request, either.Token).ConfigureAwait(false);
    }

    private sealed class Unwatch(LeafGauges? gauges, WatchedLeaf leaf) : IDisposable
    {
        public void Dispose() => gauges?.Remove(leaf);
    }
}
