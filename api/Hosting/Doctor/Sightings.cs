using Praetor.Core.Codec;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>The hosts at which one fault keeps showing. Strangers can cause it, so number and names are bounded. Thread-safe.</summary>
internal sealed class Sightings(TimeProvider time)
{
    private const int MaxHosts = 64;
    private const int MaxNameLength = 128;

    /// <summary>Agents repeat a join or an enrollment about every 30 s, and not always at the same server.</summary>
    private static readonly TimeSpan s_kept = TimeSpan.FromSeconds(90);

    /// <summary>Longer than late packets arrive, or than a new cluster needs for its tokens.</summary>
    private static readonly TimeSpan s_lasting = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Streak> _hosts = [];

    public void Note(string host)
    {
        host = GoQuote.Printable(host[..Math.Min(host.Length, MaxNameLength)]);
        lock (_gate)
        {
            long now = time.GetTimestamp();
            ForgetOld();
            if (_hosts.TryGetValue(host, out Streak? streak))
                (streak.Unbroken, streak.Last) = (time.GetElapsedTime(streak.Last, now) < s_lasting ? streak.Unbroken : now, now);
            else if (_hosts.Count < MaxHosts)
                _hosts[host] = new Streak { First = now, Unbroken = now, Last = now };
        }
    }

    public void Forget(string host)
    {
        lock (_gate)
            _hosts.Remove(host);
    }

    /// <summary>The hosts whose fault lasts, sorted. One that is a live member counts only while it shows without a pause.</summary>
    public List<string> Lasting(Func<string, bool> isAlive)
    {
        List<string> hosts = [];
        lock (_gate)
        {
            ForgetOld();
            foreach ((string host, Streak streak) in _hosts)
            {
                if (isAlive(host)
                    ? time.GetElapsedTime(streak.Unbroken, streak.Last) >= s_lasting * 2 && time.GetElapsedTime(streak.Last) < s_lasting
                    : time.GetElapsedTime(streak.First, streak.Last) >= s_lasting)
                    hosts.Add(host);
            }
        }

        hosts.Sort(StringComparer.Ordinal);
        return hosts;
    }

    private void ForgetOld()
    {
        foreach ((string host, Streak streak) in _hosts)
        {
            if (time.GetElapsedTime(streak.Last) >= s_kept)
                _hosts.Remove(host);
        }
    }

    private sealed class Streak
    {
        public long First { get; init; }

        public long Unbroken { get; set; }

        public long Last { get; set; }
    }
}
