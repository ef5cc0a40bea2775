using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Views;

namespace Praetor.Runtime.Enrollment;

/// <summary>A client agent that has its certificate from the servers.</summary>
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

/// <summary>Keeps the certificate of a client agent valid (datacenters 7). Not thread-safe.</summary>
/// <param name="agent">The agent.</param>
/// <param name="ask">Asks the datacenter, with the current certificate.</param>
/// <param name="time">Clock.</param>
/// <param name="seed">Seed of the random numbers that spread the requests of many agents.</param>
/// <param name="log">Log.</param>
public sealed class AgentRenewal(IEnrolledAgent agent, DatacenterCall ask, TimeProvider time, int seed, ILogger log)
{
    private static readonly TimeSpan s_afterExpiry = TimeSpan.FromSeconds(10);

    /// <summary>Pause between enrollments. Also the longest wait, because timers stand still while the machine sleeps.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);

    /// <summary>
    /// A refused certificate is replaced after this time. Not at once: servers that wait for a restore refuse it too, and that keeps
    /// their empty state away from this agent's proxies and DNS.
    /// </summary>
    private static readonly TimeSpan s_afterRefusal = TimeSpan.FromMinutes(10);

    /// <summary>Short at first: an agent that starts knows no server yet, and must not miss a change of the roots.</summary>
    private static readonly Backoff s_withoutRoots = new(TimeSpan.FromMilliseconds(100), RenewalTimes.Window);

    private readonly RenewalTimes _times = new(new Random(seed));
    private TrustedRoots? _roots;
    private long _rootsIndex;
    private int _rootsFailures;

    /// <summary>The first refusal since the last answer; null for none. The query in the background writes it.</summary>
    private Moment? _refusedSince;

    /// <summary>Null on an agent without views.</summary>
    public ITopicSource? Topics { get; init; }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var answers = new WatchedAnswers(AskAsync, time, new Random(seed + 1), log) { Topics = Topics };
        await using (answers.ConfigureAwait(false))
        {
            while (true)
            {
                if (!await RenewInTimeAsync(answers, cancellation).ConfigureAwait(false))
                    await EnrollAsync(cancellation).ConfigureAwait(false);

                // Also after a success: with a wrong clock, every new certificate is due at once.
                await time.Delay(s_period, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>True if the cluster that has signed the certificate now signs with another key.</summary>
    private bool HasNewSigner => _roots is not null && _roots.SigningKeyId != agent.Certificate.SigningKeyId;

    /// <summary>An ordinary rotation keeps the former root in the list.</summary>
    private bool MayHaveLostRoot => HasNewSigner && _roots!.Pems.Count == 1;

    private bool IsRefused(Moment now) =>
        Volatile.Read(ref _refusedSince) is { } since && (MayHaveLostRoot || now - since >= s_afterRefusal);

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
        else if (answer.Failure.Kind == FailureKind.AgentRefused)
            Interlocked.CompareExchange(ref _refusedSince, Moment.Of(time), null);
        return answer;
    }

    private async Task EnrollAsync(CancellationToken cancellation)
    {
        if (IsRefused(Moment.Of(time)))
            EnrollmentLog.Refused(log);
        else
            EnrollmentLog.Expired(log);
        if (await agent.TryEnrollAsync(cancellation).ConfigureAwait(false))
            Volatile.Write(ref _refusedSince, null);
    }

    /// <summary>Waits until the certificate is due and renews it. False if it expires first, or the servers refuse it.</summary>
    private async Task<bool> RenewInTimeAsync(WatchedAnswers answers, CancellationToken cancellation)
    {
        AgentCertificate current = agent.Certificate;
        DateTimeOffset end = current.ValidBefore + s_afterExpiry;
        Moment due = Moment.Of(time).At(_times.Regular(current.ValidAfter, current.ValidBefore));
        int failures = 0;
        for (var now = Moment.Of(time); now.Wall < end && !IsRefused(now); now = Moment.Of(time))
        {
            if (failures == 0 && HasNewSigner)
                due = now + Shorter(now.UntilEither(due), _times.AfterRootChange());
            TimeSpan left = now.UntilEither(due), wait = Shorter(end - now.Wall, s_period);
            // No timer waits for less than a millisecond.
            bool isDue = left.TotalMilliseconds < 1;
            if (!isDue || _roots is null)
                await FollowRootsAsync(answers, isDue ? wait : Shorter(left, wait), cancellation).ConfigureAwait(false);
            else if (await TryRenewAsync(_roots.TrustDomain, cancellation).ConfigureAwait(false))
                return true;
            else
                due = Moment.Of(time) + _times.AfterFailures(++failures);
        }

        return false;
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>Waits until the roots change, at most for the given time.</summary>
    private async Task FollowRootsAsync(WatchedAnswers answers, TimeSpan wait, CancellationToken cancellation)
    {
        DatacenterAnswer<TrustedRoots> answer =
            (await answers.ReadAsync(TrustedRoots.Question, "", _rootsIndex, wait, cancellation).ConfigureAwait(false)).Answer;
        // The first roots may come from a view, after queries that were refused.
        if (answer.Value is not null && answer.Index != _rootsIndex)
            Volatile.Write(ref _refusedSince, null);
        if (answer.Value is { } roots)
            (_roots, _rootsIndex, _rootsFailures) = (roots, answer.Index, 0);
        else
            await time.Delay(Shorter(wait, s_withoutRoots.After(++_rootsFailures)), cancellation).ConfigureAwait(false);
    }

    private async Task<bool> TryRenewAsync(string trustDomain, CancellationToken cancellation)
    {
        try
        {
            (string key, byte[] csr) = agent.Names.NewRequest(trustDomain);
            var request = new WantedCertificate(csr) { Token = agent.Token };
            DatacenterAnswer answer = await AskAsync(request, cancellation).ConfigureAwait(false);
            using JsonDocument json = answer.Failure is null ? JsonDocument.Parse(answer.Body) : throw new IOException(answer.Text);
            agent.Use(new AgentCertificate(json.RootElement.GetProperty("CertPEM").GetString() ?? "", key));
            return true;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            EnrollmentLog.NotRenewed(log, failure.Message);
            return false;
        }
    }
}
