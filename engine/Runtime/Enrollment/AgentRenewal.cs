using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;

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

    private readonly RenewalTimes _times = new(new Random(seed));
    private TrustedRoots? _roots;
    private long _rootsIndex;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var answers = new WatchedAnswers(ask, time, new Random(seed + 1), log);
        await using (answers.ConfigureAwait(false))
        {
            while (true)
            {
                if (!await RenewInTimeAsync(answers, cancellation).ConfigureAwait(false))
                {
                    EnrollmentLog.Expired(log);
                    await agent.TryEnrollAsync(cancellation).ConfigureAwait(false);
                }

                // Also after a success: with a wrong clock, every new certificate is due at once.
                await Task.Delay(s_period, time, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Waits until the certificate is due and renews it. False if it expires first.</summary>
    private async Task<bool> RenewInTimeAsync(WatchedAnswers answers, CancellationToken cancellation)
    {
        AgentCertificate current = agent.Certificate;
        DateTimeOffset end = current.ValidBefore + s_afterExpiry;
        DateTimeOffset due = _times.Regular(current.ValidAfter, current.ValidBefore);
        int failures = 0;
        for (DateTimeOffset now = time.GetUtcNow(); now < end; now = time.GetUtcNow())
        {
            if (failures == 0 && _roots is not null && _roots.SigningKeyId != current.SigningKeyId)
                due = Earlier(due, now + _times.AfterRootChange());
            if (now < due || _roots is null)
                await FollowRootsAsync(answers, Earlier(Earlier(now < due ? due : end, end), now + s_period) - now, cancellation).ConfigureAwait(false);
            else if (await TryRenewAsync(_roots.TrustDomain, cancellation).ConfigureAwait(false))
                return true;
            else
                due = time.GetUtcNow() + _times.AfterFailures(++failures);
        }

        return false;
    }

    private static DateTimeOffset Earlier(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;

    /// <summary>Waits until the roots change, at most for the given time.</summary>
    private async Task FollowRootsAsync(WatchedAnswers answers, TimeSpan wait, CancellationToken cancellation)
    {
        DatacenterAnswer answer = (await answers.ReadAsync(TrustedRoots.Path, "", _rootsIndex, wait, cancellation).ConfigureAwait(false)).Answer;
        if (answer.Status == 200)
            (_roots, _rootsIndex) = (answer.Read(TrustedRoots.Read), answer.Index);
        else
            await Task.Delay(wait < RenewalTimes.Window ? wait : RenewalTimes.Window, time, cancellation).ConfigureAwait(false);
    }

    private async Task<bool> TryRenewAsync(string trustDomain, CancellationToken cancellation)
    {
        try
        {
            (string key, byte[] csr) = agent.Names.NewRequest(trustDomain);
            var request = new DatacenterRequest("PUT", LeafRequests.Target) { Token = agent.Token, Body = Encoding.ASCII.GetBytes(PemEncoding.WriteString("CERTIFICATE REQUEST", csr)) };
            DatacenterAnswer answer = await ask(request, cancellation).ConfigureAwait(false);
            using JsonDocument json = answer.Status == 200 ? JsonDocument.Parse(answer.Body) : throw new IOException(answer.Text);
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
