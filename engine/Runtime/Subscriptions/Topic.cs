using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Subscriptions;

/// <summary>Which subscribers of a topic use one subscription.</summary>
public enum Sharing
{
    /// <summary>Those with the same token.</summary>
    ByToken,

    /// <summary>Each has its own, which begins with all committed writes.</summary>
    None,

    /// <summary>All. It needs no token.</summary>
    Public,

    /// <summary>All. Each has checked its permission, and the subscription uses their tokens in turn.</summary>
    AcrossTokens,
}

/// <summary>Declares a value that can be subscribed to, and how each source reads it. Immutable.</summary>
/// <param name="Key">Equal for equal topics of one type.</param>
/// <param name="Policy">Timing, and what a refusal does.</param>
public sealed record Topic<T>(string Key, SubscriptionPolicy Policy) where T : class
{
    /// <summary>What a server watches in its state, and a client agent in a view. Null if only requests read the value.</summary>
    public ViewTopic? View { get; init; }

    /// <summary>A remote datacenter; empty for the local one.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>Reads the value from a server's state or from a view, which look alike.</summary>
    public Func<StateRoot, DatacenterAnswer<T>>? FromState { get; init; }

    /// <summary>Takes the place of <see cref="FromState"/> for a value that reads its watch only when it is used.</summary>
    public Func<ITopicWatch, T>? FromWatch { get; init; }

    /// <summary>The escaped path and query of the GET that reads the value. The default is the key.</summary>
    public string Path { get => field ?? Key; init; }

    /// <summary>Reads the value from the body of a response. It may throw. Null if only a watch has the value.</summary>
    public Func<ReadOnlyMemory<byte>, T>? FromBody { get; init; }

    /// <summary>Gets that response in another way than by that GET. The given call adds token, index and wait.</summary>
    public Func<DatacenterCall, CancellationToken, ValueTask<DatacenterAnswer>>? Fetch { get; init; }

    /// <summary>Takes the place of all sources for a value that this process computes. It publishes until it is cancelled.</summary>
    public Func<Subscription<T>, CancellationToken, Task>? Compute { get; init; }

    /// <summary>Tells whether a value is no change. The default is <see cref="object.Equals(object)"/>.</summary>
    public Func<T, T, bool>? AreEqual { get; init; }

    /// <summary>Which subscribers use one subscription.</summary>
    public Sharing Sharing { get; init; }

    /// <summary>Checks the permissions that a watch has opened with: a subscriber's token may just have lost some. Optional.</summary>
    public Func<Authorizer, bool>? Accepts { get; init; }

    /// <summary>True if a shared subscription outlasts its last subscriber for <see cref="SubscriptionHub.Linger"/>.</summary>
    public bool Lingers { get; init; }

    /// <summary>Gets 1 before a subscription starts, and -1 at its end, under the hub's lock. It may throw to refuse a start.</summary>
    public Action<int>? Count { get; init; }

    /// <summary>Returns the request that reads the value without <see cref="Fetch"/>.</summary>
    public DatacenterRequest Request() => new("GET", Path) { Datacenter = Datacenter };
}
