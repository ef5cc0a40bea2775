using Praetor.Core.Background;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Runtime;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// Brings this agent's <see cref="ClockSkew"/> to the doctor of any other. It asks the servers when its clock was set, and now and then
/// because clocks drift.
/// </summary>
/// <param name="ownName">Node name of this agent.</param>
/// <param name="servers">The servers of the LAN pool.</param>
/// <param name="ask">Returns the time of a server; null without an answer.</param>
/// <param name="publish">Sets the tag.</param>
/// <param name="time">Clock.</param>
internal sealed class ClockWatch(string ownName, Func<IReadOnlyList<Member>> servers,
    Func<Member, CancellationToken, Task<DateTimeOffset?>> ask, Action<string> publish, TimeProvider time)
{
    /// <summary>Enough to outvote two wrong clocks.</summary>
    private const int MaxAsked = 5;

    /// <summary>All agents of a datacenter together ask a server at most this often a second, unless their clocks are set.</summary>
    private const double QuestionsPerSecond = 16;

    /// <summary>Less counts neither as a step of the clock, nor as another skew.</summary>
    private const long NoiseMs = 1_000;

    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(5);

    /// <summary>The period while there is a skew, which also ends when the servers' clocks are set, or while answers are missing.</summary>
    private static readonly TimeSpan s_inDoubt = TimeSpan.FromSeconds(30);

    private long _toldMs;

    /// <summary>Returns the size of the pool.</summary>
    public required Func<int> CountMembers { get; init; }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var due = Moment.Of(time);
        while (true)
        {
            await time.Delay(s_look, cancellation).ConfigureAwait(false);
            var now = Moment.Of(time);
            bool wasSet = Math.Abs((due.Wall - now.Wall - (due - now)).TotalMilliseconds) >= NoiseMs;
            if (wasSet || due - now <= TimeSpan.Zero)
                due = now + await MeasureAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the time until the next measurement.</summary>
    private async Task<TimeSpan> MeasureAsync(CancellationToken cancellation)
    {
        Member[] asked = [.. servers().Where(static server => server.Status == MemberStatus.Alive).Take(MaxAsked)];
        long?[] skews = await Task.WhenAll(asked.Select(server => SkewToAsync(server, cancellation))).ConfigureAwait(false);
        long skewMs = ClockSkew.MsOfMost(Array.ConvertAll(skews, static skew => skew ?? 0));
        // Each new value is a rumour for the whole pool.
        if (Math.Abs(skewMs - _toldMs) >= NoiseMs)
            publish(ClockSkew.TagOf(_toldMs = skewMs));
        if (asked.Length == 0)
            return TimeSpan.Zero;
        bool isInDoubt = skewMs != 0 || skews.Count(static skew => skew is null) * 2 >= skews.Length;
        double seconds = Math.Max((isInDoubt ? s_inDoubt : s_period).TotalSeconds, CountMembers() / QuestionsPerSecond);
        // The random part distributes the questions of agents that started together.
        return TimeSpan.FromSeconds(seconds * (1 + Random.Shared.NextDouble()));
    }

    private async Task<long?> SkewToAsync(Member server, CancellationToken cancellation)
    {
        if (server.Name == ownName)
            return 0;
        DateTimeOffset asked = time.GetUtcNow();
        DateTimeOffset? told = await ask(server, cancellation).ConfigureAwait(false);
        return told is null ? null : ClockSkew.MsOf(asked, told.Value, time.GetUtcNow());
    }
}
