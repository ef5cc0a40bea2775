using Praetor.Core;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>When certificates are renewed (mesh 1.5). The random parts spread the requests of all agents. Thread-safe.</summary>
/// <param name="random">Source of the random parts.</param>
public sealed class RenewalTimes(Random random)
{
    /// <summary>After a change of the root, all certificates are renewed within this time. Later attempts are spread over windows of the same length.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    /// <summary>A certificate in use is renewed at once after this part of its lifetime.</summary>
    public const double LatestPart = 0.9;

    /// <summary>The wall clock is read at least this often: it can be set, and timers stand still while a machine sleeps.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private const double EarliestPart = 0.6;

    /// <summary>The start of the window for the next attempt. There are ten windows.</summary>
    private static readonly Backoff s_backoff = new(Window, 9 * Window) { Power = 1 };

    private static readonly Backoff s_early = new(TimeSpan.FromSeconds(1), LongestWait) { Jitter = (0.5, 1) };

    private readonly Lock _gate = new();

    /// <summary>
    /// Returns the time of the regular renewal of a new certificate: by its dates, and by its age for a clock that is behind. Never now:
    /// by a clock far ahead, each new certificate is due.
    /// </summary>
    public Moment Regular(IRenewable certificate, Moment now)
    {
        TimeSpan age = (certificate.ValidBefore - certificate.ValidAfter) * (EarliestPart + ((LatestPart - EarliestPart) * Draw()));
        TimeSpan left = certificate.ValidAfter + age - now.Wall;
        return left > Window ? new Moment(now.Wall + left, now.Monotonic + (left < age ? left : age)) : now + Window;
    }

    /// <summary>False if a reader must not get the certificate without an attempt to renew it.</summary>
    public static bool IsFresh(IRenewable certificate, DateTimeOffset now) =>
        certificate.ValidAfter <= now && now < certificate.ValidAfter + ((certificate.ValidBefore - certificate.ValidAfter) * LatestPart);

    /// <summary>Returns the delay after a change of the root.</summary>
    public TimeSpan AfterRootChange() => Window * Draw();

    /// <summary>Returns the delay after failed attempts. Each failure moves the next attempt to a later window.</summary>
    public TimeSpan AfterFailures(int failures) => s_backoff.After(failures - 1) + (Window * Draw());

    /// <summary>Returns the delay after attempts that have left only a certificate from the future. It is short at first.</summary>
    public TimeSpan AfterEarlyOnes(int attempts) => s_early.After(attempts, Draw());

    private double Draw()
    {
        lock (_gate)
            return random.NextDouble();
    }
}
