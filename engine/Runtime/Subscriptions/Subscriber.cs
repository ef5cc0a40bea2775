using Praetor.Core.Subscriptions;

namespace Praetor.Runtime.Subscriptions;

/// <summary>One consumer's use of a subscription. Dispose it to unsubscribe. For one caller at a time.</summary>
public sealed class Subscriber<T> : IDisposable where T : class
{
    private readonly Subscription<T> _subscription;

    /// <summary>Read directly, because each of thousands of proxies looks at all its endpoint sets after each change.</summary>
    private readonly SubscriptionMachine<T> _machine;

    internal Subscriber(Subscription<T> subscription, SubscriptionMachine<T> machine, string token, Action changed)
    {
        _subscription = subscription;
        _machine = machine;
        Token = token;
        Changed = changed;
        Taken = machine.State;
        Node = new(this);
    }

    /// <summary>The key of its topic.</summary>
    public string Key => _subscription.TopicKey;

    /// <summary>The token that it has subscribed with. Secret.</summary>
    public string Token { get; }

    /// <summary>The newest state. Any thread may read it.</summary>
    public SubscriptionState<T> Latest => _machine.State;

    /// <summary>The state at the last <see cref="Take"/>, or else at the start.</summary>
    public SubscriptionState<T> Taken { get; private set; }

    /// <summary>True if the state has changed since then.</summary>
    public bool HasChanged => Latest != Taken;

    /// <summary>About the memory of the value.</summary>
    public int Bytes => _subscription.Bytes;

    internal Action Changed { get; }

    internal LinkedListNode<Subscriber<T>> Node { get; }

    /// <summary>Returns the newest state, and remembers it.</summary>
    public SubscriptionState<T> Take() => Taken = Latest;

    /// <summary>Ends the pause after a failed request, because the next one may succeed now.</summary>
    public void RetryNow() => _subscription.RetryNow();

    /// <summary>Unsubscribes.</summary>
    public void Dispose() => _subscription.Remove(this);
}
