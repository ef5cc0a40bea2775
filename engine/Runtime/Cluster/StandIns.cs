using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// Lets other servers stand in for this one while its state is behind and theirs is not (gossip-raft 8.2). It asks them only then, so a
/// healthy cluster pays nothing.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="others">The way to the other servers of its cluster.</param>
/// <param name="calls">Sends the questions.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class StandIns(ServerRuntime server, ServerRouter others, IRpcClient calls, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan s_answerTime = TimeSpan.FromMilliseconds(LeaderSearch.AnswerMs);

    private long _changedAt;

    private Freshness Own => server.Freshness;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            LeaderContact own = Own.Contact;
            bool isBehind = server.HasPeers && AsideRule.IsBehind(own, Own.IsBehind);
            Take(isBehind && await FindAsync(cancellation).ConfigureAwait(false));
            // A state cannot age faster than time passes.
            long pauseMs = isBehind ? AsideRule.PeriodMs : Math.Max(LeaderContact.BehindMs - own.AgeMs, AsideRule.PeriodMs);
            await time.Delay(TimeSpan.FromMilliseconds(pauseMs), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>True if this server must stand aside. Its requests then go to one that keeps up.</summary>
    private async Task<bool> FindAsync(CancellationToken cancellation)
    {
        List<DatacenterServer> living = others.Living();
        LeaderAnswer?[] answers = await Task.WhenAll(living.Select(
            other => LeaderWatch.CallAsync(calls, other, LeaderQuestion.Now, s_answerTime, cancellation))).ConfigureAwait(false);
        if (Array.FindIndex(answers, AsideRule.KeepsUp) is >= 0 and int place)
            others.Use(living[place].Id);
        // It may have caught up meanwhile, for example after a pause of its process.
        LeaderContact own = Own.Contact;
        return AsideRule.IsBehind(own, Own.IsBehind) && AsideRule.StandsAside(own, Own.IsBehind, Own.HasBacklog, answers);
    }

    private void Take(bool isBehind)
    {
        if (isBehind && Own.IsBehind && time.GetElapsedTime(_changedAt).TotalMilliseconds >= AsideRule.GiveWayMs)
            server.GiveWay("its state is behind that of the followers");
        if (isBehind == Own.IsBehind)
            return;
        Own.IsBehind = isBehind;
        _changedAt = time.GetTimestamp();
        if (isBehind)
        {
            StandInLog.Aside(log, (long)Own.Age.TotalSeconds);
            server.Watches.ReleaseAll();
            server.Consensus.InterruptWaits();
        }
        else
        {
            StandInLog.Back(log, (long)Own.Age.TotalSeconds);
        }
    }
}

/// <summary>Log lines of <see cref="StandIns"/>.</summary>
internal static partial class StandInLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "this server is behind, so other servers answer in its place: age={Seconds}s")]
    public static partial void Aside(ILogger log, long seconds);

    [LoggerMessage(Level = LogLevel.Information, Message = "this server answers again: age={Seconds}s")]
    public static partial void Back(ILogger log, long seconds);
}
