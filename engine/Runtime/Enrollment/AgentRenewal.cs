using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Enrollment;

/// <summary>A client agent that has its certificate from the servers. Thread-safe.</summary>
public interface IEnrolledAgent
{
    /// <summary>The names in its certificate.</summary>
    AgentNames Names { get; }

    /// <summary>The certificate in use.</summary>
    AgentCertificate Certificate { get; }

    /// <summary>The trust domain in that certificate.</summary>
    string TrustDomain { get; }

    /// <summary>The agent token. Secret.</summary>
    string Token { get; }

    /// <summary>The number of members of its datacenter.</summary>
    int CountMembers();

    /// <summary>Uses a renewed certificate.</summary>
    void Use(AgentCertificate certificate);

    /// <summary>Asks each server once as a caller without a certificate, and uses the answer. False if none gave one.</summary>
    Task<bool> TryEnrollAsync(EnrollmentTerms terms, CancellationToken cancellation);
}

/// <summary>Has the certificate of a client agent renewed, and runs its <see cref="Reenrollment"/> (datacenters 7).</summary>
/// <param name="agent">The agent.</param>
/// <param name="hub">Reaches the datacenter, with the current certificate.</param>
/// <param name="time">Clock.</param>
/// <param name="seed">Seed of the random numbers that spread the requests of many agents.</param>
/// <param name="log">Log.</param>
public sealed class AgentRenewal(IEnrolledAgent agent, SubscriptionHub hub, TimeProvider time, int seed, ILogger log)
{
    private static readonly DatacenterFailure s_leftToEnrollment = new("it has expired");

    private readonly RenewalTimes _times = new(new Random(seed));
    private readonly TaskCompletionSource _firstRoots = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TrustedRoots? _roots;

    /// <summary>Must get the end of each attempt to connect to a server.</summary>
    public OwnRefusals Refusals { get; } = new(time);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var enrollment = new Reenrollment(agent, Refusals, time, new Random(seed + 2), log);
        var duties = new Duties(time);
        var renewal = new CertificateRenewal<AgentCertificate>(_times, time, duties.Stopping)
        {
            Sign = stopping => SignAsync(enrollment, stopping),
            Use = agent.Use,
            Report = Log,
        };
        await using (renewal.ConfigureAwait(false))
        await using (duties.ConfigureAwait(false))
        {
            renewal.Hold(agent.Certificate);
            renewal.Start();
            _ = duties.Loop("agent certificate", stopping => WatchRootsAsync(renewal, enrollment, stopping), beginsHere: true);
            await enrollment.RunAsync(() => renewal.Hold(agent.Certificate), cancellation).ConfigureAwait(false);
        }
    }

    private async Task WatchRootsAsync(CertificateRenewal<AgentCertificate> renewal, Reenrollment enrollment, CancellationToken stopping)
    {
        var changed = new ChangeSignal();
        Topic<TrustedRoots> topic = TrustedRoots.Topic with { Policy = SubscriptionPolicy.Enrollment, Sharing = Sharing.None };
        using Subscriber<TrustedRoots> subscriber = hub.Subscribe(topic, "", changed.Raise);
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task change = changed.Next;
            if (subscriber.Latest.Match(unknown: null, current: static all => all, stale: static all => all, refused: null) is { } roots)
            {
                _roots = roots;
                enrollment.NoteMesh(roots.TrustDomain);
                _firstRoots.TrySetResult();
                renewal.Expect(roots.SigningKeyId, _times.AfterRootChange());
            }

            await change.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    private async Task<DatacenterAnswer<AgentCertificate>> SignAsync(Reenrollment enrollment, CancellationToken cancellation)
    {
        if (enrollment.UntilExpiry(time.GetUtcNow()) <= TimeSpan.Zero)
            return new(s_leftToEnrollment);
        await _firstRoots.Task.WaitAsync(cancellation).ConfigureAwait(false);
        (string key, byte[] csr) = agent.Names.NewRequest(_roots!.TrustDomain);
        DatacenterAnswer answer = await hub.Send(new WantedCertificate(csr) { Token = agent.Token }, cancellation).ConfigureAwait(false);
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
