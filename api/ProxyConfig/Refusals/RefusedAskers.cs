using Praetor.Api.MeshTopics;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>
/// Answers the built-in proxies in other processes whose token is refused, and reports them to the leader in their place. Thread-safe.
/// </summary>
/// <param name="judge">Of the agent.</param>
/// <param name="time">Clock.</param>
internal sealed class RefusedAskers(AccessJudge judge, TimeProvider time) : IAsyncDisposable
{
    /// <summary>The first question waits so long for the intentions, so that the proxy is not told that no deny can arrive.</summary>
    private static readonly TimeSpan s_firstWait = TimeSpan.FromSeconds(2);

    /// <summary>Between two equal reports. An asker is forgotten after as long a silence.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    private readonly Duties _duties = new(time);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Asker> _askers = new(StringComparer.Ordinal);
    private ITimer? _sweeps;

    public async ValueTask<MarkAnswer> AnswerAsync(MarkQuestion question, CancellationToken cancellation)
    {
        string key = KeyOf(question);
        Asker? asker;
        Task? firstRead;
        lock (_gate)
        {
            asker = AskerOf(key, question);
            Task? change = asker?.Changed.Next;
            firstRead = asker?.Watched.Judge() is null ? change : null;
        }

        if (firstRead is not null)
            await firstRead.WithinAsync(s_firstWait, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (asker is null || _askers.GetValueOrDefault(key) != asker)
                return new(AccessVerdict.Unknown, IsRegistered: false);
            MarkVerdict verdict = asker.Watched.Judge() ?? MarkVerdict.Unknown;
            bool isRegistered = judge.IsRegistered(question.Node, question.Id, question.Mark.Subject);
            if (isRegistered && question.Refusal is { } told)
                Report(asker, question, told, verdict);
            return new(verdict.Verdict, isRegistered);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _duties.DisposeAsync().ConfigureAwait(false);
        Sweep(TimeSpan.MinValue);
    }

    /// <summary>A seal has one place for each registration, and one more, however its holder varies the digests and the node.</summary>
    private string KeyOf(MarkQuestion question) =>
        $"{question.Mark.Seal}\0{question.Id}\0{judge.Find(question.Node, question.Id)?.Node}";

    /// <summary>Requires the lock. Null for an unknown mark.</summary>
    private Asker? AskerOf(string key, MarkQuestion question)
    {
        Asker? asker = _askers.GetValueOrDefault(key);
        if (asker?.Watched.Mark.Text != question.Mark.Text)
        {
            var changed = new ChangeSignal();
            if (judge.Watch(question.Id, question.Mark, deniesByDefault: false, changed.Raise) is not { } mark)
                return null;
            // The new one joins first, so that the intentions stay followed.
            mark.Judge();
            asker?.Watched.Dispose();
            _askers[key] = asker = new Asker(mark, changed) { Sending = asker?.Sending ?? Task.CompletedTask };
            _sweeps ??= _duties.Timer("refused proxies", () => Sweep(s_interval)).Every(s_interval);
        }

        asker.AskedAt = time.GetTimestamp();
        return asker;
    }

    /// <summary>Requires the lock.</summary>
    private void Report(Asker asker, MarkQuestion question, RefusalReport told, MarkVerdict verdict)
    {
        RefusalReport refusal = told.Protection is Protection.Closed or Protection.Callees ? told
            : told with { Protection = ProxyRefusal.After(verdict.Verdict) };
        string news = $"{refusal.Protection} {verdict.Unchanged.Length}";
        if (!asker.Sending.IsCompleted || (news == asker.Reported && time.GetElapsedTime(asker.ReportedAt) < s_interval))
            return;
        asker.Reported = news;
        asker.ReportedAt = time.GetTimestamp();
        var report = new OwnReport(question.Node, question.Id, IsOfEnvoy: false,
            () => ProblemJson.ObjectOf([FeedLog.Refused(refusal)], new ProxyStanding(verdict.Unchanged, refusal, refusal.Since).Members));
        _duties.Track("report of a refused proxy", asker.Sending = Task.Run(() => SendAsync(report)));
    }

    /// <summary>A lost report changes nothing for the traffic.</summary>
    private async Task SendAsync(OwnReport report)
    {
        Task sent = judge.Subscriptions.SendAsync(report, judge.AgentToken, _duties.Stopping).AsTask();
        await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Sweep(TimeSpan silence)
    {
        lock (_gate)
        {
            foreach ((string key, Asker asker) in _askers)
            {
                if (time.GetElapsedTime(asker.AskedAt) > silence && _askers.Remove(key))
                    asker.Watched.Dispose();
            }
        }
    }

    /// <summary>One proxy. The lock guards it.</summary>
    private sealed record Asker(WatchedMark Watched, ChangeSignal Changed)
    {
        public long AskedAt { get; set; }

        public string Reported { get; set; } = "";

        public long ReportedAt { get; set; }

        public Task Sending { get; set; } = Task.CompletedTask;
    }
}
