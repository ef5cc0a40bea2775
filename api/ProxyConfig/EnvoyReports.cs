using System.Security.Cryptography;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyConfig;

/// <summary>
/// Reports all Envoys of an agent to the leader (mesh 14). It sends one report at a time, and only the newest state of a proxy, so
/// nothing piles up behind a slow leader. A lost report changes nothing for the traffic. Thread-safe.
/// </summary>
/// <param name="agent">The name of this agent.</param>
/// <param name="ask">Sends a request to the servers, with the token in it.</param>
/// <param name="time">The clock.</param>
internal sealed class EnvoyReports(string agent, DatacenterCall ask, TimeProvider time)
{
    /// <summary>An unchanged report is repeated within this time, for a new leader and to show that the agent is alive.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Changes within this time make one report.</summary>
    public static readonly TimeSpan Look = TimeSpan.FromSeconds(2);

    /// <summary>The end of a stream is given up after this many attempts. Its proxy or token may be gone.</summary>
    private const int MaxFailuresOfEnd = 4;

    /// <summary>The same once a leader has taken it. These attempts outlast a quarter of an hour without a leader.</summary>
    private const int MaxFailuresOfRepeat = 20;

    private static readonly Backoff s_backoff = new(Look, Interval) { Jitter = (0.75, 1) };

    private readonly long _start = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private TaskCompletionSource? _firstStream;

    /// <summary>
    /// Begins to report a stream, and its end until the leader refuses that. Of several of one proxy, the newest open one counts,
    /// a served one before a refused one, and that before one which anybody can have opened.
    /// </summary>
    public void Add(IEnvoyStream stream)
    {
        string key = $"{stream.Node}\0{stream.Id}";
        lock (_gate)
        {
            Entry entry = _entries.GetValueOrDefault(key) ?? (_entries[key] = new Entry(key));
            entry.Streams.RemoveAll(static each => each.EndCause is not null);
            entry.Streams.Add(stream);
            _firstStream?.TrySetResult();
        }
    }

    /// <summary>Reports until the agent stops. Without an Envoy, it has no timer.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task any = Task.CompletedTask;
            lock (_gate)
            {
                if (_entries.Count == 0)
                    any = (_firstStream = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await any.WaitAsync(stopping).ConfigureAwait(false);
            await time.Delay(Look, stopping).ConfigureAwait(false);
            await LookAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Sends the reports that are due. Calls must not overlap.</summary>
    internal async Task LookAsync(CancellationToken stopping)
    {
        Entry[] entries;
        lock (_gate)
            entries = [.. _entries.Values];
        foreach (Entry entry in entries)
        {
            IEnvoyStream stream;
            lock (_gate)
                stream = entry.Current();
            bool hasEnded = stream.EndCause is not null;
            await ReportAsync(entry, stream, hasEnded, stopping).ConfigureAwait(false);
            if (!hasEnded)
                continue;
            lock (_gate)
            {
                if (entry.Current() != stream)
                    continue;
                if (entry.IsRefused || entry.Failures >= (stream is EndedEnvoy ? MaxFailuresOfRepeat : MaxFailuresOfEnd))
                    _entries.Remove(entry.Key);
                else if (entry.Failures == 0 && stream is not EndedEnvoy)
                    entry.Seen = entry.Streams[0] = new EndedEnvoy(stream);
            }
        }
    }

    private async ValueTask ReportAsync(Entry entry, IEnvoyStream stream, bool hasEnded, CancellationToken stopping)
    {
        int revision = stream.Revision;
        bool isDue = time.GetElapsedTime(_start) >= entry.Due;
        if (!isDue && entry.Seen == stream && (entry.Failures > 0 || stream is EndedEnvoy || (entry.Revision == revision && !hasEnded)))
            return;
        IReadOnlyList<XdsStatus> status = stream.Status();
        // The revision does not change when pending endpoints are accepted.
        (entry.Seen, entry.Revision) = (stream, status.Any(static each => each.Pending.Count > 0) ? null : revision);
        DatacenterRequest request = EnvoyReport.Of(stream, status, agent) with { Token = stream.Token };
        byte[] hash = SHA256.HashData(request.Body.Span);
        if (!isDue && hash.AsSpan().SequenceEqual(entry.Hash))
            return;
        Task<DatacenterAnswer> sent = request.SendAsync(ask, time, stopping).AsTask();
        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.ThrowIfCancellationRequested();
        DatacenterAnswer? answer = sent.IsCompletedSuccessfully ? await sent.ConfigureAwait(false) : null;
        bool isKept = answer is { Failure: null };
        // The token or the proxy is gone, or another stream or proxy has taken over.
        entry.IsRefused = hasEnded && answer?.Failure?.Rejection is Rejection.Forbidden or Rejection.NotFound or Rejection.Conflict;
        (entry.Hash, entry.Failures) = (hash, isKept ? 0 : entry.Failures + 1);
        // Envoys that have connected together do not stay in step.
        double chance = Random.Shared.NextDouble();
        TimeSpan pause = isKept ? (Interval - Look) * (1 - (chance / 5)) : s_backoff.After(entry.Failures, chance);
        entry.Due = time.GetElapsedTime(_start) + pause;
    }

    /// <summary>One proxy. Its streams are guarded by the gate; only <see cref="LookAsync"/> uses the rest.</summary>
    private sealed class Entry(string key)
    {
        public string Key => key;

        public List<IEnvoyStream> Streams { get; } = new(1);

        public IEnvoyStream? Seen { get; set; }

        public int? Revision { get; set; }

        public byte[] Hash { get; set; } = [];

        public TimeSpan Due { get; set; }

        public int Failures { get; set; }

        public bool IsRefused { get; set; }

        /// <summary>Returns the stream that counts, and drops the others that have ended.</summary>
        public IEnvoyStream Current()
        {
            for (int i = 0; i < Streams.Count && Streams.Count > 1; i++)
            {
                if (Streams[i].EndCause is not null)
                    Streams.RemoveAt(i--);
            }

            return Streams.FindLast(static each => each.IsServed) ?? Streams.FindLast(static each => each.IsProven) ?? Streams[^1];
        }
    }
}
