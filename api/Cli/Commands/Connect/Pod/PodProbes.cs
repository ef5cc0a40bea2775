using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Api.Cli.Commands.Connect.Pod;

/// <summary>
/// Runs the probes of a pod whose ports the kubelet cannot reach past the sidecar (kubernetes 6.3). Anybody can ask for one. So only the
/// listed ones run, nothing of a request reaches the program, and only a status leaves the pod. Thread-safe.
/// </summary>
internal sealed partial class PodProbes
{
    private const long LogPauseMs = 10_000;

    /// <summary>Requests share a run that is younger. The kubelet waits at least a second, so it never counts one run twice.</summary>
    private static readonly TimeSpan s_shared = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Runs> _probes = [];
    private readonly IPAddress _pod;
    private readonly TimeProvider _time;
    private readonly ILogger _log;

    /// <param name="probes">Each has the form of <see cref="ListedProbe"/>.</param>
    /// <param name="pod">The pod's address; 127.0.0.1 if it is not known.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Gets the causes of failures.</param>
    /// <exception cref="FormatException">One has another form, or two that differ have one name.</exception>
    public PodProbes(IEnumerable<string> probes, IPAddress pod, TimeProvider time, ILogger log)
    {
        _pod = pod;
        _time = time;
        _log = log;
        foreach (ListedProbe listed in probes.Select(ListedProbe.Parse))
        {
            if (_probes.GetValueOrDefault(listed.Name)?.Listed is { } earlier)
                RefuseClash(earlier, listed);
            _probes[listed.Name] = new(listed);
        }
    }

    /// <summary>Runs the probe of that name, and returns the status for the kubelet; null if it is not listed.</summary>
    public async Task<int?> StatusAsync(string name)
    {
        if (!_probes.TryGetValue(Uri.UnescapeDataString(name), out Runs? runs))
            return null;
        Task<KubeletResult> run;
        lock (_gate)
        {
            if (runs.Last is not { IsCompleted: false } || _time.GetElapsedTime(runs.Begun) > s_shared)
            {
                runs.Begun = _time.GetTimestamp();
                runs.Last = RunAsync(runs);
            }

            run = runs.Last;
        }

        KubeletResult result = await run;
        if (runs.Listed.IsNamed)
            return result.Status;
        return result.HasPassed ? 200 : 503;
    }

    private static void RefuseClash(ListedProbe earlier, ListedProbe later)
    {
        string name = GoQuote.Quote(later.Name);
        if (later.IsNamed)
            throw new FormatException($"-probe {name} is given twice");
        if (!earlier.Probe.Headers.SequenceEqual(later.Probe.Headers))
            throw new FormatException($"-probe {name} is given with different headers: begin each with a name of its own and =");
    }

    [LoggerMessage(9312, LogLevel.Warning, "a probe has failed: probe={Probe} error={Error}{More}")]
    private static partial void Failed(ILogger log, string probe, string error, string more);

    private async Task<KubeletResult> RunAsync(Runs runs)
    {
        using CancellationTokenSource limit = _time.Deadline(runs.Listed.Timeout);
        KubeletResult result = await runs.Listed.Probe.RunAsync(_pod, _time, limit.Token);
        if (!result.HasPassed && runs.Pace.MayWrite(0, (long)_time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            Failed(_log, runs.Listed.Name, result.Cause, LogPace.More(leftOut));
        return result;
    }

    private sealed record Runs(ListedProbe Listed)
    {
        public LogPace Pace { get; } = new(kinds: 1, LogPauseMs);

        public Task<KubeletResult>? Last { get; set; }

        public long Begun { get; set; }
    }
}
