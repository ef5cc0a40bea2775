using System.Diagnostics;

namespace Praetor.Bench.Fleet;

/// <summary>When the indexes of one service have reached one agent or watcher. Thread-safe.</summary>
internal sealed class Arrivals(int service)
{
    private readonly List<(long Index, long At)> _all = [];

    public int Service => service;

    public void Add(long index, long at)
    {
        lock (_all)
            _all.Add((index, at));
    }

    /// <summary>Returns the timestamp of the first arrival that includes an index; null if there is none yet.</summary>
    public long? Of(long index)
    {
        lock (_all)
        {
            long? first = null;
            for (int i = _all.Count - 1; i >= 0 && _all[i].Index >= index; i--)
                first = _all[i].At;
            return first;
        }
    }
}

/// <summary>Who follows which service. The choice is the same in every run.</summary>
internal sealed class Audience(int services)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    private readonly List<Arrivals>[] _byService = [.. Enumerable.Range(0, services).Select(static _ => new List<Arrivals>())];
    private readonly Random _random = new(services);

    /// <summary>Adds a follower of the common service and of random others.</summary>
    public Arrivals[] Add(int views)
    {
        HashSet<int> chosen = [CatalogWriter.Common];
        while (chosen.Count < views)
            chosen.Add(_random.Next(services));
        Arrivals[] added = [.. chosen.Select(static service => new Arrivals(service))];
        foreach (Arrivals arrivals in added)
            _byService[arrivals.Service].Add(arrivals);
        return added;
    }

    /// <summary>Waits until each change has reached all its followers. Returns the milliseconds from its start, for each of them.</summary>
    /// <exception cref="TimeoutException">A change is missed.</exception>
    public async Task<List<double>> DelaysAsync(Change[] changes)
    {
        long start = Stopwatch.GetTimestamp();
        List<double> delays = [];
        foreach (Change change in changes)
        {
            foreach (Arrivals arrivals in _byService[change.Service])
            {
                long? at;
                while ((at = arrivals.Of(change.Index)) is null)
                {
                    if (Stopwatch.GetElapsedTime(start) > s_limit)
                        throw new TimeoutException($"index {change.Index} of service {change.Service} has not reached all followers");
                    await Task.Delay(50);
                }

                delays.Add(Stopwatch.GetElapsedTime(change.StartedAt, at.Value).TotalMilliseconds);
            }
        }

        return delays;
    }
}
