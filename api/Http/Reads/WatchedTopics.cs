using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Reads;

/// <summary>The topics that a blocking query waits for, nearly always one. Dispose it to end the registration. Not thread-safe.</summary>
internal sealed class WatchedTopics : IDisposable
{
    private readonly List<WatchTicket> _tickets = new(1);
    private object? _version;

    private WatchedTopics()
    {
    }

    /// <summary>Registers the topics of a read.</summary>
    /// <exception cref="TooManyWaitersException">The limit is reached. Nothing is registered.</exception>
    public static WatchedTopics Register(WatchHub hub, WatchableQuery read, StateRoot root)
    {
        var watched = new WatchedTopics();
        try
        {
            watched._tickets.Add(hub.Register(read.Topic));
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
        for (int i = 1; i < _tickets.Count; i++)
            _tickets[i].Dispose();
        _tickets.RemoveRange(1, _tickets.Count - 1);
        RegisterFurther(hub, read, root);
        return true;
    }

    /// <summary>Waits until a topic changes or the time is up, or throws <see cref="OperationCanceledException"/>. Only one wait at a time.</summary>
    public ValueTask<WakeReason> WaitAsync(TimeSpan timeout, CancellationToken aborted) => _tickets[0].WaitAsync(timeout, aborted);

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (WatchTicket ticket in _tickets)
            ticket.Dispose();
    }

    private void RegisterFurther(WatchHub hub, WatchableQuery read, StateRoot root)
    {
        _version = read.TopicsVersion(root);
        foreach (WatchTopic topic in read.FurtherTopics(root))
            _tickets.Add(hub.Register(topic, _tickets[0]));
    }
}
