using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Gossip;

/// <summary>Result of one attempt to join.</summary>
/// <param name="Contacted">Number of members that answered.</param>
/// <param name="Errors">Errors of the others.</param>
public readonly record struct JoinResult(int Contacted, IReadOnlyList<string> Errors);

/// <summary>Settings of repeated joining (gossip-raft 3.2).</summary>
/// <param name="Addresses">Addresses to try.</param>
/// <param name="DefaultPort">Port for addresses without one.</param>
/// <param name="Interval">Time between two rounds.</param>
/// <param name="MaxAttempts">Maximum number of rounds; 0 means no limit.</param>
public sealed record RetryJoinOptions(IReadOnlyList<string> Addresses, int DefaultPort, TimeSpan Interval, int MaxAttempts)
{
    /// <summary>Additional sources of addresses, queried for every attempt.</summary>
    public IReadOnlyList<ISeedSource> Sources { get; init; } = [];

    /// <summary>Fails while the attempts fail and the pool has no other datacenter. Null for the LAN pool.</summary>
    public DutyState? Federation { get; init; }
}

/// <summary>Finds members that are not in the configuration, for example through the API of a cloud.</summary>
public interface ISeedSource
{
    /// <summary>Name for logs, without secrets.</summary>
    string Name { get; }

    /// <summary>Returns the current addresses.</summary>
    /// <exception cref="IOException">The source is unavailable. The message is logged.</exception>
    Task<IReadOnlyList<string>> FindAsync(CancellationToken cancellation);
}

/// <summary>Joins a pool, once or until it succeeds. Thread-safe.</summary>
public static class RetryJoin
{
    /// <summary>
    /// Interval of the first rounds. Members that start together must not wait for half a minute if the first was slightly late.
    /// </summary>
    private static readonly TimeSpan s_firstInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Longest interval at which an agent that has joined checks that it still has its servers.</summary>
    private static readonly TimeSpan s_watchInterval = TimeSpan.FromSeconds(2);

    /// <summary>Tries all addresses concurrently. None waits for the lookup of another.</summary>
    public static Task<JoinResult> JoinAsync(
        GossipLoop pool, IReadOnlyList<string> addresses, int defaultPort, HostResolver resolve, CancellationToken cancellation) =>
        new JoinRound(pool.JoinAsync, defaultPort, resolve).JoinAsync(addresses, cancellation);

    /// <summary>
    /// Repeats until another member answers. All members often share one list of addresses, which then includes this node. An answer from
    /// this node itself is only sufficient if there is no other address; otherwise a node that starts first could stay alone. Returns false
    /// when all attempts have failed and not even this node has answered.
    /// </summary>
    public static async Task<bool> RunAsync(GossipLoop pool, RetryJoinOptions options, HostResolver resolve, TimeProvider time, ILogger log, CancellationToken cancellation)
    {
        string name = NameOf(pool);
        JoinLog.Trying(log, name, string.Join(' ', options.Addresses.Concat(options.Sources.Select(source => source.Name))));
        var backoff = new Backoff(s_firstInterval, options.Interval);
        // The interval may be zero.
        var pace = new LoopPace(time, cancellation);
        for (int attempt = 1; ; attempt++)
        {
            JoinResult result = await JoinAllAsync(pool, options, resolve, log, cancellation).ConfigureAwait(false);
            bool isLast = options.MaxAttempts > 0 && attempt >= options.MaxAttempts;
            if (result.Contacted > 0 && (result.Errors.Count == 0 || isLast
                || pool.Members.Any(member => member.Name != pool.Name && member.Status == MemberStatus.Alive)))
            {
                JoinLog.Joined(log, name, result.Contacted);
                options.Federation?.Set(null);
                return true;
            }

            string errors = string.Join("; ", result.Errors);
            if (isLast)
            {
                JoinLog.GivenUp(log, name, errors);
                return false;
            }

            TimeSpan pause = backoff.After(attempt);
            JoinLog.Failed(log, name, pause.TotalSeconds, errors);
            options.Federation?.Set(KnowsNoOtherDatacenter(pool) ? errors : null);
            await time.Delay(pause, cancellation).ConfigureAwait(false);
            await pace.NextRoundAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Joins again whenever the agent has a need, until cancelled. A need can last for ever, as that of a single server. So only the
    /// first attempt and new errors are logged.
    /// </summary>
    public static async Task KeepJoinedAsync(GossipLoop pool, RetryJoinOptions options, Func<JoinNeed> needNow, HostResolver resolve,
        TimeProvider time, ILogger log, CancellationToken cancellation)
    {
        string name = NameOf(pool);
        var backoff = new Backoff(s_firstInterval, options.Interval > s_firstInterval ? options.Interval : s_firstInterval);
        TimeSpan watch = backoff.Longest < s_watchInterval ? backoff.Longest : s_watchInterval;
        (JoinNeed need, int attempts, long attemptedAt, string logged) = (JoinNeed.None, 0, 0, "");
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            TimeSpan left = backoff.After(attempts) - time.GetElapsedTime(attemptedAt);
            await time.Delay(left > TimeSpan.Zero && left < watch ? left : watch, cancellation).ConfigureAwait(false);
            JoinNeed before = need;
            // A join would announce a member that has just left.
            need = needNow() is not JoinNeed.None and var found && IsAlive(pool) ? found : JoinNeed.None;
            if (need != before)
                (attempts, logged) = (0, "");
            if (need == JoinNeed.None)
                options.Federation?.Set(null);
            if (need == JoinNeed.None || time.GetElapsedTime(attemptedAt) < backoff.After(attempts))
                continue;
            LogLevel level = need == JoinNeed.Server ? LogLevel.Warning : LogLevel.Information;
            string cause = JoinNeeds.Describe(need);
            if (attempts == 0)
                JoinLog.Again(log, level, cause, name);
            attemptedAt = time.GetTimestamp();
            ILogger ofSources = attempts++ == 0 ? log : NullLogger.Instance;
            JoinResult result = await JoinAllAsync(pool, options, resolve, ofSources, cancellation).ConfigureAwait(false);
            string errors = string.Join("; ", result.Errors);
            if (errors.Length > 0 && errors != logged && needNow() != JoinNeed.None)
                JoinLog.Failed(log, name, backoff.Longest.TotalSeconds, errors);
            logged = errors;
            options.Federation?.Set(errors.Length > 0 && KnowsNoOtherDatacenter(pool) ? errors : null);
        }
    }

    private static string NameOf(GossipLoop pool) => pool.Kind == PoolKind.Lan ? "LAN" : "WAN";

    private static bool KnowsNoOtherDatacenter(GossipLoop pool) => pool.Members
        .Where(static member => member.Status == MemberStatus.Alive).DistinctBy(static member => member.Tags.GetValueOrDefault("dc"))
        .Count() < 2;

    private static bool IsAlive(GossipLoop pool) =>
        pool.Members.Any(member => member.Name == pool.Name && member.Status == MemberStatus.Alive);

    /// <summary>Makes one attempt with the configured addresses and those from the sources.</summary>
    private static Task<JoinResult> JoinAllAsync(
        GossipLoop pool, RetryJoinOptions options, HostResolver resolve, ILogger log, CancellationToken cancellation) =>
        new JoinRound(pool.JoinAsync, options.DefaultPort, resolve).JoinAsync(options.Addresses, options.Sources, log, cancellation);
}

/// <summary>Log events of joining.</summary>
internal static partial class JoinLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Joining cluster... cluster={Pool} addresses={Addresses}")]
    public static partial void Trying(ILogger log, string pool, string addresses);

    [LoggerMessage(Message = "{Cause}; retry_join begins again: cluster={Pool}")]
    public static partial void Again(ILogger log, LogLevel level, string cause, string pool);

    [LoggerMessage(Level = LogLevel.Information, Message = "Discovered servers: address={Source} servers={Addresses}")]
    public static partial void Discovered(ILogger log, string source, string addresses);

    [LoggerMessage(Level = LogLevel.Error, Message = "Cannot discover address: address={Source} error={Error}")]
    public static partial void CannotDiscover(ILogger log, string source, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "Join cluster completed. Synced with initial agents: cluster={Pool} num_agents={Count}")]
    public static partial void Joined(ILogger log, string pool, int count);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Join cluster failed, will retry: cluster={Pool} retry_interval={Seconds}s error={Error}")]
    public static partial void Failed(ILogger log, string pool, double seconds, string error);

    [LoggerMessage(Level = LogLevel.Error, Message = "max join {Pool} retry exhausted, exiting: error={Error}")]
    public static partial void GivenUp(ILogger log, string pool, string error);
}
