using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>What is known about one input of a setup. Immutable.</summary>
internal sealed class Followed<T>(T? value, DatacenterFailure? failure = null) where T : class
{
    /// <summary>No attempt has ended yet.</summary>
    public static readonly Followed<T> Pending = new(null);

    /// <summary>The last good value; it outlives failures. Null if there never was one.</summary>
    public T? Value => value;

    /// <summary>Why the last attempt failed; null if it did not.</summary>
    public DatacenterFailure? Failure => failure;

    /// <summary>Why it comes by blocking queries, if a limit is the reason.</summary>
    public ProxyProblem? Obstacle { get; init; }

    public bool IsPending => value is null && failure is null;

    /// <summary>True if a server said that the thing is gone or forbidden, as opposed to not answering.</summary>
    public bool IsRefused => failure?.Rejection is Rejection.Forbidden or Rejection.NotFound;

    /// <summary>Returns it with an earlier value, if it has none.</summary>
    public Followed<T> Or(T? earlier) => value is null ? new(earlier, failure) : this;

    /// <summary>Returns the failure or the obstacle as a problem; null without both.</summary>
    public ProxyProblem? ProblemOf(string subject, ProblemKind kind) =>
        failure is not null ? new($"{subject}: {failure.Text}", kind, subject) { IsOfToken = failure.IsOfToken } : Obstacle;

    public bool IsSameAs(Followed<T> other) =>
        ReferenceEquals(value, other.Value) && failure?.Text == other.Failure?.Text && Obstacle == other.Obstacle;
}

/// <summary>Keeps one input current until it is cancelled. It reports failures as values.</summary>
internal delegate Task Follower<T>(Action<Followed<T>> publish, CancellationToken stopping) where T : class;

/// <summary>Runs a follower until it is disposed. Thread-safe.</summary>
internal class RunningFollower<T> : IAsyncDisposable where T : class
{
    private readonly Duties _duties;
    private volatile Followed<T> _latest = Followed<T>.Pending;

    public RunningFollower(Follower<T> follow, Action changed, TimeProvider time)
    {
        _duties = new Duties(time);
        _duties.Loop("proxy input", stopping => follow(state =>
        {
            _latest = state;
            changed();
        }, stopping));
    }

    public Followed<T> Latest => _latest;

    public ValueTask DisposeAsync() => _duties.DisposeAsync();
}
