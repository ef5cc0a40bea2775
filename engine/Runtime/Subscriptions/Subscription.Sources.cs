using System.Security.Cryptography;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Subscriptions;

// Runs the source that the machine has chosen: a watch, or requests.
public sealed partial class Subscription<T>
{
    private readonly ChangeSignal _retry = new();

    internal void RetryNow() => _retry.Raise();

    private async Task RunSourcesAsync(CancellationToken ended)
    {
        if (_topic.View is null || _hub.Watches is null)
        {
            _machine.OnNoWatch();
            await RequestAsync(ended).ConfigureAwait(false);
            return;
        }

        Duties? requests = null;
        try
        {
            while (true)
            {
                using (ITopicWatch? watch = await OpenAsync(ended).ConfigureAwait(false))
                {
                    if (_machine.Source != SubscriptionSource.Requests)
                        await StopRequestsAsync().ConfigureAwait(false);
                    // The loop is here, and not in a method, because a server has thousands of these waits.
                    while (_machine.Source == SubscriptionSource.Watch && Read(watch!))
                    {
                        await _hub.Time.Delay(_topic.Policy.WatchPause, ended).ConfigureAwait(false);
                        if (!await watch!.ChangeAsync(ended).ConfigureAwait(false))
                            break;
                    }
                }

                if (_machine.Source == SubscriptionSource.Requests && requests is null)
                    _ = (requests = new Duties(_hub.Time)).Loop(TaskName, RequestAsync);
                TimeSpan pause;
                lock (_machine)
                    pause = _machine.OnClosed(_hub.Now, _hub.NextRandom());
                await _hub.Time.Delay(pause, ended).ConfigureAwait(false);
            }
        }
        finally
        {
            await StopRequestsAsync().ConfigureAwait(false);
        }

        ValueTask StopRequestsAsync() => Interlocked.Exchange(ref requests, null)?.DisposeAsync() ?? default;
    }

    private async ValueTask<ITopicWatch?> OpenAsync(CancellationToken ended)
    {
        lock (_machine)
            _machine.OnOpening();
        ITopicWatch? watch = null;
        try
        {
            watch = await _hub.Watches!.OpenAsync(NextToken(), _topic.View!.Value, _topic.Datacenter, ended).ConfigureAwait(false);
        }
        catch (Exception failure) when (!ended.IsCancellationRequested)
        {
            _hub.Duties.Report(TaskName, failure, DutyOutcome.Restarted);
        }

        lock (_machine)
        {
            if (watch is not null && _topic.Accepts?.Invoke(watch.Caller.Authorizer) != false)
                _machine.OnOpened(watch.IsCurrent, _hub.Now);
            else
                _machine.OnNoWatch();
        }

        return watch;
    }

    /// <summary>Publishes what a watch has. Returns false if it has ended, or is of no further use.</summary>
    private bool Read(ITopicWatch watch)
    {
        DatacenterAnswer<T> read;
        if (_topic.FromWatch is { } lazily)
            read = new(lazily(watch));
        else if (watch.Read() is { } root)
            read = _topic.FromState!(root);
        else
            return false;
        Bytes = read.Value is null ? Bytes : read.Bytes;
        SubscriptionState<T> before = State;
        lock (_machine)
        {
            if (!_machine.OnWatch(read.Value, read.Failure, read.Index, watch.IsCurrent, _hub.Now))
                return false;
        }

        NotifyAfter(before);
        return true;
    }

    private async Task RequestAsync(CancellationToken stopping)
    {
        if (_topic.FromBody is null)
        {
            Publish(null, DatacenterFailure.NoView);
            return;
        }

        // The last good response is known by its hash, so that it is neither kept nor parsed again.
        byte[]? lastHash = null;
        T? lastValue = null;
        var pace = new LoopPace(_hub.Time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task retry = _retry.Next;
            TimeSpan pause = await RequestOnceAsync().ConfigureAwait(false);
            Task paused = State.Failure is null ? _hub.Time.Delay(pause, stopping) : retry.WithinAsync(pause, _hub.Time, stopping);
            await paused.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A method of its own, so that the pause holds no response.
        async Task<TimeSpan> RequestOnceAsync()
        {
            DatacenterAnswer response;
            try
            {
                response = await FetchAsync(stopping).ConfigureAwait(false);
                byte[]? hash = response.Failure is null && !response.Body.IsEmpty ? SHA256.HashData(response.Body.Span) : null;
                if (hash is null || !hash.AsSpan().SequenceEqual(lastHash))
                    lastValue = response.ValueOf(_topic.FromBody);
                lastHash = hash;
            }
            catch (Exception failure) when (!stopping.IsCancellationRequested)
            {
                response = DatacenterAnswer.Failed(failure.Message);
                lastHash = null;
                lastValue = null;
            }

            stopping.ThrowIfCancellationRequested();
            Bytes = lastValue is null ? Bytes : response.Bytes;
            SubscriptionState<T> before = State;
            TimeSpan pause;
            lock (_machine)
                pause = _machine.OnResponse(lastValue, response.Failure, response.Index, _hub.Now, _hub.NextRandom());
            NotifyAfter(before);
            return pause;
        }
    }

    /// <summary>A retry does not block, but gets as much time. Otherwise a slow link could never bring a lost response.</summary>
    private ValueTask<DatacenterAnswer> FetchAsync(CancellationToken stopping)
    {
        long index;
        lock (_machine)
            index = _machine.OnRequest(_hub.Now);
        TimeSpan wait = _topic.Policy.Wait;
        ValueTask<DatacenterAnswer> BlockAsync(DatacenterRequest request, CancellationToken cancellation)
        {
            request = request.After(index, wait) with { Token = NextToken() };
            return _topic.Policy.HasDeadline
                ? request.SendAsync(_hub.Send, _hub.Time, cancellation, wait)
                : _hub.Send(request, cancellation);
        }

        return _topic.Fetch?.Invoke(BlockAsync, stopping) ?? BlockAsync(_topic.Request(), stopping);
    }
}
