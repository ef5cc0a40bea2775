using Praetor.Core;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>When certificates are renewed (mesh 1.5). The random parts spread the requests of all agents. Not thread-safe.</summary>
/// <param name="random">Source of the random parts.</param>
public sealed class RenewalTimes(Random random)
{
    /// <summary>After a change of the root, all certificates are renewed within this time. Later attempts are spread over windows of the same length.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(30);

    /// <summary>A certificate in use is renewed at once after this part of its lifetime.</summary>
    public const double LatestPart = 0.9;

    private const double EarliestPart = 0.6;

    /// <summary>The start of the window for the next attempt. There are ten windows.</summary>
    private static readonly Backoff s_backoff = new(Window, 9 * Window) { Power = 1 };

    /// <summary>Returns the time of the regular renewal. Never now: by a clock far ahead, each new certificate is due.</summary>
    public Moment Regular(LeafCertificate leaf, Moment now) =>
        Regular(leaf.ValidAfter, leaf.ValidBefore) - now.Wall is var left && left > Window ? now + left : now + Window;

    /// <summary>Returns the time of the regular renewal of a certificate with this validity.</summary>
    public DateTimeOffset Regular(DateTimeOffset begin, DateTimeOffset end) => At(begin, end, EarliestPart + ((LatestPart - EarliestPart) * random.NextDouble()));

    /// <summary>Returns the time after which a reader must not get the certificate without an attempt to renew it.</summary>
    public static DateTimeOffset Latest(LeafCertificate leaf) => At(leaf.ValidAfter, leaf.ValidBefore, LatestPart);

    /// <summary>Returns the delay after a change of the root.</summary>
    public TimeSpan AfterRootChange() => Window * random.NextDouble();

    /// <summary>Returns the delay after failed attempts. Each failure moves the next attempt to a later window.</summary>
    public TimeSpan AfterFailures(int failures) => s_backoff.After(failures - 1) + (Window * random.NextDouble());

    private static DateTimeOffset At(DateTimeOffset begin, DateTimeOffset end, double part) => begin + ((end - begin) * part);
}
