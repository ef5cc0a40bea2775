using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Reads;

/// <summary>The topics that a blocking query waits for, nearly always one. Dispose it to end the registration. Not thread-safe.</summary>
internal sealed class WatchedTopics : IDisposable
{
    private readonly WatchTicket _first;
    private List<WatchTicket>? _further;
    private object? _version;

    private WatchedTopics(WatchTicket first) => _first = first;

    /// <summary>Registers the topics of a read.</summary>
    /// <exception cref="TooManyWaitersException">The limit is reached. Nothing is registered.</exception>
    public static WatchedTopics Register(WatchHub hub, WatchableQuery read, StateRoot root)
    {
        var watched = new WatchedTopics(hub.Register(read.Topic));
        try
        {
            watched.RegisterFurther(hub, read, root);
            return watched;
        }
        catch
        {
            watched.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the further topics if they may have changed, and then returns true: the caller must read the root again.</summary>
    /// <exception cref="TooManyWaitersException">The limit is reached.</exception>
    public bool Renew(WatchHub hub, WatchableQuery read, StateRoot root)
    {
        if (ReferenceEquals(_version, read.TopicsVersion(root)))
            return false;
        DisposeFurther();
        RegisterFurther(hub, read, root);
        return true;
    }

    /// <summary>Waits until a topic changes or the time is up, or throws <see cref="OperationCanceledException"/>. Only one wait at a time.</summary>
    public ValueTask<WakeReason> WaitAsync(TimeSpan timeout, CancellationToken aborted) => _first.WaitAsync(timeout, aborted);

    /// <inheritdoc/>
    public void Dispose()
    {
        _first.Dispose();
        DisposeFurther();
    }

    private void DisposeFurther()
    {
        _further?.ForEach(static ticket => ticket.Dispose());
        _further = null;
    }

    private void RegisterFurther(WatchHub hub, WatchableQuery read, StateRoot root)
    {
        _version = read.TopicsVersion(root);
        foreach (WatchTopic topic in read.FurtherTopics(root))
            (_further ??= []).Add(hub.Register(topic, _first));
    }
}
