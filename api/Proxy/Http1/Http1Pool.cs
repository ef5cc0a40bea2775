using System.Net;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;

namespace Praetor.Api.Proxy.Http1;

/// <summary>
/// The unused HTTP/1.1 connections to an instance, and the requests that wait for one. The newest connection is used first, so that spare
/// ones age and close. Thread-safe.
/// </summary>
internal sealed class Http1Pool(Instance instance)
{
    private readonly List<Http1Call> _idle = [];

    /// <summary>Each gets a connection that has become free, or null and with it a place among the openings.</summary>
    private readonly LinkedList<TaskCompletionSource<Http1Call?>> _waiting = new();
    private int _openings;
    private TimeSpan? _fastestOpening;
    private bool _isReused;

    /// <summary>
    /// To a near instance a handshake is work, and many at once starve the requests that would free connections. To a far one it is
    /// mostly waiting. If connections never come back, only new ones help.
    /// </summary>
    private int MaxOpenings => _fastestOpening is not { } fastest ? ProxyLimits.FewOpenings
        : !_isReused ? ProxyLimits.MaxOpenings
        : (int)Math.Clamp(fastest / ProxyLimits.OpeningPace, ProxyLimits.FewOpenings, ProxyLimits.MaxOpenings);

    /// <summary>Returns null if there is no usable connection.</summary>
    public Http1Call? Take()
    {
        while (Pop() is { } call)
        {
            if (IsUsable(call))
                return call;
            call.Dispose();
        }

        return null;
    }

    /// <summary>
    /// Opens a connection, a few at a time. A request that has to wait takes the next connection that becomes free, and fails if an
    /// attempt fails meanwhile.
    /// </summary>
    /// <exception cref="UpstreamException">The instance cannot be reached.</exception>
    public async Task<Http1Call> OpenAsync(CancellationToken cancellation)
    {
        while (await WaitAsync(cancellation).ConfigureAwait(false) is { } free)
        {
            if (IsUsable(free))
                return free;
            free.Dispose();
        }

        long began = instance.Cluster.Time.GetTimestamp();
        try
        {
            Link link = await instance.ConnectAsync(HttpVersion.Version11, cancellation).ConfigureAwait(false);
            EndOpening(instance.Cluster.Time.GetElapsedTime(began), null);
            return new Http1Call(link, this) { OpenedAt = instance.Cluster.Time.GetTimestamp() };
        }
        catch (Exception error)
        {
            EndOpening(null, error as UpstreamException);
            throw;
        }
    }

    public void Return(Http1Call call)
    {
        call.IdleSince = instance.Cluster.Time.GetTimestamp();
        lock (_idle)
        {
            _isReused = true;
            if (NextWaiter() is { } waiter)
            {
                waiter.SetResult(call);
                return;
            }

            if (_idle.Count < instance.Cluster.MaxIdle)
            {
                _idle.Add(call);
                return;
            }
        }

        call.Dispose();
    }

    /// <summary>Closes the connections that are too old, or that the instance has closed.</summary>
    public void Sweep() => Close(all: false);

    public void Clear() => Close(all: true);

    private bool IsUsable(Http1Call call) =>
        (instance.Cluster.MaxConnectionAge is not { } age || instance.Cluster.Time.GetElapsedTime(call.OpenedAt) < age) && call.IsQuiet;

    private Http1Call? Pop()
    {
        lock (_idle)
        {
            if (_idle is not [.., var newest])
                return null;
            _idle.RemoveAt(_idle.Count - 1);
            return newest;
        }
    }

    private async Task<Http1Call?> WaitAsync(CancellationToken cancellation)
    {
        LinkedListNode<TaskCompletionSource<Http1Call?>> waiter;
        lock (_idle)
        {
            if (_openings < MaxOpenings)
            {
                _openings++;
                return null;
            }

            if (Pop() is { } free)
                return free;
            waiter = _waiting.AddLast(new TaskCompletionSource<Http1Call?>(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        await ((Task)waiter.Value.Task).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_idle)
        {
            if (waiter.List is not null)
            {
                _waiting.Remove(waiter);
                throw new OperationCanceledException(cancellation);
            }
        }

        return await waiter.Value.Task.ConfigureAwait(false);
    }

    private void EndOpening(TimeSpan? took, UpstreamException? failure)
    {
        lock (_idle)
        {
            _openings--;
            if (_fastestOpening is null || took < _fastestOpening)
                _fastestOpening = took;
            while (failure is not null && NextWaiter() is { } waiter)
                waiter.SetException(failure.Copy());
            for (; _openings < MaxOpenings && NextWaiter() is { } waiter; _openings++)
                waiter.SetResult(null);
        }
    }

    private TaskCompletionSource<Http1Call?>? NextWaiter()
    {
        if (_waiting.First is not { } first)
            return null;
        _waiting.RemoveFirst();
        return first.Value;
    }

    private void Close(bool all)
    {
        lock (_idle)
        {
            for (int at = _idle.Count - 1; at >= 0; at--)
            {
                if (!all && instance.Cluster.Time.GetElapsedTime(_idle[at].IdleSince!.Value) < ProxyLimits.IdleConnection
                    && IsUsable(_idle[at]))
                    continue;
                _idle[at].Dispose();
                _idle.RemoveAt(at);
            }
        }
    }
}
