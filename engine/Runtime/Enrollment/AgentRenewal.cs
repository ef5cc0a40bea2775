using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Enrollment;

/// <summary>A client agent that has its certificate from the servers. Thread-safe.</summary>
public interface IEnrolledAgent
{
    /// <summary>The names in its certificate.</summary>
    AgentNames Names { get; }

    /// <summary>The certificate in use.</summary>
    AgentCertificate Certificate { get; }

    /// <summary>The agent token. Secret.</summary>
    string Token { get; }

    /// <summary>Uses a renewed certificate.</summary>
    void Use(AgentCertificate certificate);

    /// <summary>Asks each server once as a caller without a certificate, and uses the answer. False if none gave one.</summary>
    Task<bool> TryEnrollAsync(CancellationToken cancellation);
}

/// <summary>Has the certificate of a client agent renewed, and enrolls again if it has expired or is refused (datacenters 7).</summary>
/// <param name="agent">The agent.</param>
/// <param name="ask">Asks the datacenter, with the current certificate.</param>
/// <param name="time">Clock.</param>
/// <param name="seed">Seed of the random numbers that spread the requests of many agents.</param>
/// <param name="log">Log.</param>
public sealed class AgentRenewal(IEnrolledAgent agent, DatacenterCall ask, TimeProvider time, int seed, ILogger log)
{
    private static readonly TimeSpan s_afterExpiry = TimeSpan.FromSeconds(10);

    /// <summary>Pause between enrollments.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);

    /// <summary>
    /// A refused certificate is replaced after this time. Not at once: servers that wait for a restore refuse it too, and that keeps
    /// their empty state away from this agent's proxies and DNS.
    /// </summary>
    private static readonly TimeSpan s_afterRefusal = TimeSpan.FromMinutes(10);

    /// <summary>Short at first: an agent that starts knows no server yet, and must not miss a change of the roots.</summary>
    private static readonly Backoff s_withoutRoots = new(TimeSpan.FromMilliseconds(100), RenewalTimes.Window);

    private static readonly DatacenterFailure s_leftToEnrollment = new("it has expired");

    private readonly RenewalTimes _times = new(new Random(seed));
    private readonly TaskCompletionSource _firstRoots = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Raised by a first refusal, and by other roots.</summary>
    private readonly ChangeSignal _news = new();
    private volatile TrustedRoots? _roots;

    /// <summary>The first refusal since the last answer; null for none.</summary>
    private Moment? _refusedSince;

    /// <summary>Null on an agent without views.</summary>
    public ITopicSource? Topics { get; init; }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var answers = new WatchedAnswers(AskAsync, time, new Random(seed + 1), log) { Topics = Topics };
        var duties = new Duties(time);
        var renewal = new CertificateRenewal<AgentCertificate>(_times, time, duties.Stopping)
        {
            Sign = SignAsync,
            Use = agent.Use,
            Report = Log,
        };
        await using (answers.ConfigureAwait(false))
        await using (renewal.ConfigureAwait(false))
        await using (duties.ConfigureAwait(false))
        {
            renewal.Hold(agent.Certificate);
            renewal.Start();
            _ = duties.Loop("agent certificate", stopping => FollowRootsAsync(answers, renewal, stopping), beginsHere: true);
            while (true)
            {
                await UntilUselessAsync(cancellation).ConfigureAwait(false);
                if (await EnrollAsync(cancellation).ConfigureAwait(false))
                    renewal.Hold(agent.Certificate);
                // Also after a success: by a clock far ahead, every new certificate has expired.
                await time.Delay(s_period, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>An ordinary rotation keeps the former root in the list.</summary>
    private bool MayHaveLostRoot => _roots is { Pems.Count: 1 } roots && roots.SigningKeyId != agent.Certificate.SigningKeyId;

    private TimeSpan UntilEnrollment(DateTimeOffset now) => agent.Certificate.ValidBefore + s_afterExpiry - now;

    private bool IsRefused(Moment now) => Volatile.Read(ref _refusedSince) is { } since
        && (MayHaveLostRoot || now.Wall < agent.Certificate.ValidAfter || now - since >= s_afterRefusal);

    private async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        DatacenterAnswer answer;
        try
        {
            answer = await ask(request, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            // A refused certificate fails the connection, with the words of the server.
            answer = new(new DatacenterFailure(failure.Message, Kind: RequestFailure.OfWire(failure.Message).Kind));
        }

        if (answer.Failure is null)
            Volatile.Write(ref _refusedSince, null);
        else if (answer.Failure.Kind == FailureKind.AgentRefused
            && Interlocked.CompareExchange(ref _refusedSince, Moment.Of(time), null) is null)
            _news.Raise();
        return answer;
    }

    private async Task<bool> EnrollAsync(CancellationToken cancellation)
    {
        if (IsRefused(Moment.Of(time)))
            EnrollmentLog.Refused(log);
        else
            EnrollmentLog.Expired(log);
        if (!await agent.TryEnrollAsync(cancellation).ConfigureAwait(false))
            return false;
        Volatile.Write(ref _refusedSince, null);
        return true;
    }

    /// <summary>Waits until the certificate has expired, or the servers refuse it.</summary>
    private async Task UntilUselessAsync(CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task news = _news.Next;
            var now = Moment.Of(time);
            TimeSpan left = UntilEnrollment(now.Wall);
            if (left <= TimeSpan.Zero || IsRefused(now))
                return;
            await news.WithinAsync(left < RenewalTimes.LongestWait ? left : RenewalTimes.LongestWait, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowRootsAsync(WatchedAnswers answers, CertificateRenewal<AgentCertificate> renewal, CancellationToken stopping)
    {
        long index = 0;
        int failures = 0;
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            DatacenterAnswer<TrustedRoots> answer =
                (await answers.ReadAsync(TrustedRoots.Question, "", index, s_period, stopping).ConfigureAwait(false)).Answer;
            if (answer.Value is not { } roots)
            {
                await time.Delay(s_withoutRoots.After(++failures), stopping).ConfigureAwait(false);
                continue;
            }

            // The first roots may come from a view, after queries that were refused.
            if (answer.Index != index)
                Volatile.Write(ref _refusedSince, null);
            index = answer.Index;
            failures = 0;
            _roots = roots;
            _firstRoots.TrySetResult();
            renewal.Expect(roots.SigningKeyId, _times.AfterRootChange());
            _news.Raise();
        }
    }

    private async Task<DatacenterAnswer<AgentCertificate>> SignAsync(CancellationToken cancellation)
    {
        if (UntilEnrollment(time.GetUtcNow()) <= TimeSpan.Zero)
            return new(s_leftToEnrollment);
        await _firstRoots.Task.WaitAsync(cancellation).ConfigureAwait(false);
        (string key, byte[] csr) = agent.Names.NewRequest(_roots!.TrustDomain);
        DatacenterAnswer answer = await AskAsync(new WantedCertificate(csr) { Token = agent.Token }, cancellation).ConfigureAwait(false);
        if (answer.Failure is { } failure)
            return new(failure);
        using JsonDocument json = JsonDocument.Parse(answer.Body);
        return new(new AgentCertificate(json.RootElement.GetProperty("CertPEM").GetString() ?? "", key));
    }

    private void Log(DatacenterFailure? failure)
    {
        if (failure is not null && failure != s_leftToEnrollment)
            EnrollmentLog.NotRenewed(log, failure.Text);
    }
}
