using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Runtime.Enrollment;

/// <summary>The terms of one enrollment.</summary>
/// <param name="Accepts">Judges a server by its first answer. One that fails is not asked for a certificate.</param>
/// <param name="IsRepeat">True if one ran within the last minute. It then logs no failure, and looks up no address.</param>
public sealed record EnrollmentTerms(Func<EnrollmentAnswer, bool> Accepts, bool IsRepeat = false)
{
    /// <summary>Any server that the agent trusts may issue the certificate.</summary>
    public static EnrollmentTerms Any { get; } = new(static _ => true);
}

/// <summary>
/// Enrolls a client agent again whose certificate has expired or is refused (datacenters 7). A refused one knows its cluster by the trust
/// domain of the mesh: a snapshot keeps that, and empty servers make up another.
/// </summary>
/// <param name="agent">The agent.</param>
/// <param name="refusals">What the servers say to its certificate.</param>
/// <param name="time">Clock.</param>
/// <param name="random">Spreads the attempts of many agents. Only used here.</param>
/// <param name="log">Log.</param>
internal sealed class Reenrollment(IEnrolledAgent agent, OwnRefusals refusals, TimeProvider time, Random random, ILogger log)
{
    private const int MaxMeshes = 8;

    private static readonly TimeSpan s_afterExpiry = TimeSpan.FromSeconds(10);

    /// <summary>The longest pause between attempts.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);

    /// <summary>The pause of a refused agent in a small datacenter.</summary>
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromSeconds(4);

    /// <summary>The pause grows with the datacenter, so that all its agents together ask about as often as a server signs.</summary>
    private static readonly TimeSpan s_pausePerMember = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Servers of an unknown mesh are accepted after this time. They may wait for a restore, and until then the refusal keeps their empty
    /// state away from this agent's proxies and DNS.
    /// </summary>
    private static readonly TimeSpan s_forRestore = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();

    /// <summary>The trust domains of the servers that have accepted this agent, the latest last.</summary>
    private readonly List<string> _meshes = [agent.TrustDomain];
    private long? _attemptedAt;
    private long? _loggedAt;

    /// <summary>The time until the certificate can no longer be renewed.</summary>
    public TimeSpan UntilExpiry(DateTimeOffset now) => agent.Certificate.ValidBefore + s_afterExpiry - now;

    /// <summary>Takes the trust domain of servers that have accepted this agent. Any thread may call it.</summary>
    public void NoteMesh(string trustDomain)
    {
        lock (_gate)
        {
            _meshes.Remove(trustDomain);
            _meshes.Add(trustDomain);
            if (_meshes.Count > MaxMeshes)
                _meshes.RemoveAt(0);
        }
    }

    /// <summary>Runs until cancelled, and calls <paramref name="enrolled"/> after each success.</summary>
    public async Task RunAsync(Action enrolled, CancellationToken cancellation)
    {
        while (true)
        {
            EnrollmentTerms? ofRefused = await UntilUselessAsync(cancellation).ConfigureAwait(false);
            if (ofRefused is null)
                EnrollmentLog.Expired(log);
            else if (!ofRefused.IsRepeat)
                EnrollmentLog.Refused(log);
            Task accepted = refusals.NextAcceptance;
            bool isEnrolled = await agent.TryEnrollAsync(ofRefused ?? EnrollmentTerms.Any, cancellation).ConfigureAwait(false);
            _attemptedAt = time.GetTimestamp();
            if (isEnrolled)
            {
                refusals.Forget();
                NoteMesh(agent.TrustDomain);
                enrolled();
            }

            // A success may not help: by a wrong clock on either side, every new certificate has expired or is refused.
            if (ofRefused is null)
                await time.Delay(s_period, cancellation).ConfigureAwait(false);
            else if (isEnrolled)
                await accepted.WithinAsync(s_period, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Waits until the certificate has expired, and returns null; or until refusals have lasted for a pause, and returns the terms. It acts
    /// only on a new refusal, so an agent that works through another server is left alone.
    /// </summary>
    private async Task<EnrollmentTerms?> UntilUselessAsync(CancellationToken cancellation)
    {
        double share = 0.5 + (random.NextDouble() / 2);
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            TimeSpan left = UntilExpiry(time.GetUtcNow());
            if (left <= TimeSpan.Zero)
                break;
            Task refusal = refusals.NextRefusal;
            await refusal.WithinAsync(left < RenewalTimes.LongestWait ? left : RenewalTimes.LongestWait, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            long ticks = Math.Clamp(s_pausePerMember.Ticks * agent.CountMembers(), s_shortestPause.Ticks, s_period.Ticks);
            TimeSpan pause = TimeSpan.FromTicks(ticks) * share;
            if (refusal.IsCompleted && refusals.Duration >= pause && HasPassed(_attemptedAt, pause))
                return TermsOfRefused();
        }

        return null;
    }

    private EnrollmentTerms TermsOfRefused()
    {
        bool isRepeat = !HasPassed(_loggedAt, s_period);
        if (!isRepeat)
            _loggedAt = time.GetTimestamp();
        return new(answer => refusals.Duration >= s_forRestore || IsOfKnownMesh(answer), isRepeat);
    }

    private bool HasPassed(long? since, TimeSpan span) => since is null || time.GetElapsedTime(since.Value) >= span;

    private bool IsOfKnownMesh(EnrollmentAnswer answer)
    {
        lock (_gate)
            return !answer.MayAwaitRestore && _meshes.Contains(answer.TrustDomain);
    }
}
