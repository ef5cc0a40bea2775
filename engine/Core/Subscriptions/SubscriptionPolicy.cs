using Praetor.Core.Acl;

namespace Praetor.Core.Subscriptions;

/// <summary>The timing of a subscription, and what a refusal does to it. All policies are declared here. Immutable.</summary>
public sealed record SubscriptionPolicy
{
    private SubscriptionPolicy()
    {
    }

    /// <summary>For the instances that a proxy calls. It retries within seconds, because old instances get calls that fail.</summary>
    public static SubscriptionPolicy Instances { get; } = new();

    /// <summary>For what a running proxy cannot do without, such as certificates. A refusal must not take its listeners away.</summary>
    public static SubscriptionPolicy LastGood { get; } = new() { KeepsAfterRefusal = true };

    /// <summary>For the config of a proxy, which may have a deny. Only its token or its registration can be refused.</summary>
    public static SubscriptionPolicy ProxyConfig { get; } = new()
    {
        WatchPause = TimeSpan.Zero,
        IsRefusal = static failure => failure.Rejection == Rejection.NotFound || (IsDenial(failure) && failure.IsOfToken),
    };

    /// <summary>For a value that many consumers share. The refusal of one token says nothing about the others.</summary>
    public static SubscriptionPolicy Shared { get; } = new() { WatchPause = TimeSpan.Zero, IsRefusal = static _ => false };

    /// <summary>For what gRPC programs call. An unknown token is no refusal: it ends their streams, and they keep what they have.</summary>
    public static SubscriptionPolicy GrpcPrograms { get; } = new()
    {
        IsRefusal = static failure =>
            failure is { IsFinal: true, Kind: not FailureKind.UnknownToken } && !Caller.IsOfDownPolicy(failure.Text),
    };

    /// <summary>For the agent's cache. It has thousands of entries, so it retries slowly.</summary>
    public static SubscriptionPolicy Cache { get; } = new()
    {
        Retry = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) { Jitter = (0.5, 1.5) },
        Reopen = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) { Jitter = (0.5, 1.5) },
        Wait = TimeSpan.FromMinutes(10),
        RequestPause = TimeSpan.Zero,
        WatchPause = TimeSpan.Zero,
        HasDeadline = false,
        UsesStaleWatch = false,
        TracksIndex = true,
        IsRefusal = static failure => failure is { IsFinal: true, Rejection: not Rejection.Redirected },
    };

    /// <summary>For the central defaults of an agent's proxies. Its wait is short, because new permissions end no query.</summary>
    public static SubscriptionPolicy CentralDefaults { get; } = Cache with
    {
        Retry = Cache.Retry with { Longest = TimeSpan.FromSeconds(30) },
        Wait = TimeSpan.FromMinutes(1),
        TracksIndex = false,
    };

    /// <summary>For the CA roots of an enrolled agent. It retries soon at first, because an agent knows no server at its start.</summary>
    public static SubscriptionPolicy Enrollment { get; } = Cache with
    {
        Retry = Cache.Retry with { First = TimeSpan.FromMilliseconds(100), Longest = TimeSpan.FromSeconds(30) },
        TracksIndex = false,
    };

    /// <summary>The pauses after failed requests.</summary>
    public Backoff Retry { get; private init; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3.2)) { Jitter = (0.5, 1.5) };

    /// <summary>The pauses between attempts to open a watch.</summary>
    public Backoff Reopen { get; private init; } = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5));

    /// <summary>How long a request blocks; zero if it cannot. New permissions of a token are noticed after about this time.</summary>
    public TimeSpan Wait { get; private init; } = TimeSpan.FromMinutes(1);

    /// <summary>False if only an agent uses it, whose calls to servers have deadlines already.</summary>
    public bool HasDeadline { get; private init; } = true;

    /// <summary>The pause after a response. Changes that follow each other faster are read together.</summary>
    public TimeSpan RequestPause { get; private init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The pause after a watch was read.</summary>
    public TimeSpan WatchPause { get; private init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>False if requests take the place of a watch that has no leader behind it. They then wait for an election.</summary>
    public bool UsesStaleWatch { get; private init; } = true;

    /// <summary>True if a new index alone is a change, as it is for blocking queries of clients.</summary>
    public bool TracksIndex { get; private init; }

    /// <summary>Tells a refusal from an outage.</summary>
    public Func<DatacenterFailure, bool> IsRefusal { get; private init; } =
        static failure => failure.Rejection == Rejection.NotFound || IsDenial(failure);

    /// <summary>True if a refusal leaves a cached value as a stale one. Otherwise it drops that value.</summary>
    public bool KeepsAfterRefusal { get; private init; }

    /// <summary>Returns this policy for a request that cannot block, because its route or file has no index.</summary>
    public SubscriptionPolicy PolledEvery(TimeSpan interval) => this with { Wait = TimeSpan.Zero, RequestPause = interval };

    /// <summary>A denial by a down policy only shows that the servers which know the token are away.</summary>
    private static bool IsDenial(DatacenterFailure failure) =>
        failure.Rejection == Rejection.Forbidden && !Caller.IsOfDownPolicy(failure.Text);
}
