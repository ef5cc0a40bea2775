using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>What is known about one input of a setup. Immutable.</summary>
/// <param name="Value">The last good value; it outlives failures. Null if there never was one.</param>
/// <param name="Failure">Why the last attempt failed; null if it did not.</param>
internal sealed record Followed(object? Value, DatacenterAnswer? Failure)
{
    /// <summary>No attempt has ended yet.</summary>
    public static readonly Followed Pending = new(null, null);

    /// <summary>True if a server said that the thing is gone or forbidden, as opposed to not answering.</summary>
    public bool IsRefused => Failure is { Status: 403 or 404 };

    /// <summary>Why it comes by blocking queries, if a limit is the reason.</summary>
    public ProxyProblem? Obstacle { get; init; }

    /// <summary>Returns the failure or the obstacle as a problem; null without both.</summary>
    public ProxyProblem? ProblemOf(string subject, ProblemKind kind) =>
        Failure is not null ? new($"{subject}: {Failure.Text}", kind, subject) { IsOfToken = Failure.IsOfToken } : Obstacle;

    public bool IsSameAs(Followed other) =>
        ReferenceEquals(Value, other.Value) && Failure?.Text == other.Failure?.Text && Obstacle == other.Obstacle;
}

/// <summary>Keeps one input current until it is cancelled. It reports failures as values.</summary>
internal delegate Task Follower(Action<Followed> publish, CancellationToken stopping);

/// <summary>Runs a follower until it is disposed. Thread-safe.</summary>
internal class RunningFollower : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private volatile Followed _latest = Followed.Pending;

    public RunningFollower(Follower follow, Action changed, TimeProvider time) =>
        _running = BackgroundLoop.Run("proxy input", () => follow(state =>
        {
            _latest = state;
            changed();
        }, _stopping.Token), time, null, null, _stopping.Token);

    public Followed Latest => _latest;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }
}
