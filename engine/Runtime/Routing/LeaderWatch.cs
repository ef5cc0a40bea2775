using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Runtime.Routing;

/// <summary>
/// Moves a router away from a server that has lost its leader or stands aside, as <see cref="LeaderSearch"/> decides (gossip-raft 8).
/// One call waits at the server in use, so no kind of request has to notice the loss itself.
/// </summary>
/// <param name="router">The router.</param>
/// <param name="calls">Sends the questions.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class LeaderWatch(ServerRouter router, IRpcClient calls, TimeProvider time, ILogger log)
{
    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        router.IsWatched = true;
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            // The first choice of a server counts as a change.
            router.Living();
            Task changed = router.NextChange;
            if (router.TakeProposed() is { } id && router.Living().Find(server => server.Id == id) is { } proposed
                && await AskAsync(proposed, LeaderQuestion.Now, stopping).ConfigureAwait(false) is { IsRecent: true })
                router.Use(id);
            using var round = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            Task<Move> search = SearchAsync(round.Token);
            await Task.WhenAny(search, changed).ConfigureAwait(false);
            await round.CancelAsync().ConfigureAwait(false);
            await ((Task)search).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopping.ThrowIfCancellationRequested();
            if (!search.IsCanceled)
                await MoveAsync(await search.ConfigureAwait(false), stopping).ConfigureAwait(false);
        }
    }

    private async Task<Move> SearchAsync(CancellationToken cancellation)
    {
        var search = new LeaderSearch();
        DatacenterServer? used = null;
        while (true)
        {
            await time.Delay(TimeSpan.FromMilliseconds(search.PauseMs), cancellation).ConfigureAwait(false);
            List<DatacenterServer> living = router.Living();
            DatacenterServer? asked = search.Place < living.Count ? living[search.Place] : null;
            used = search.Place == 0 ? asked : used;
            LeaderContact? contact = asked is null ? null : await AskAsync(asked, search.Question, cancellation).ConfigureAwait(false);
            if (search.OnAnswer(contact, router.Living().Count))
                return new Move(used!, asked!);
        }
    }

    private async Task MoveAsync(Move move, CancellationToken cancellation)
    {
        RouterLog.Left(log, move.From.Name, move.To.Name);
        router.Use(move.To.Id);
        router.Leave(move.From.Id);
        if (router.HasWrites)
            await AskAsync(move.From, LeaderQuestion.Release, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns null without an answer. Failed calls are the router's matter.</summary>
    private async Task<LeaderContact?> AskAsync(DatacenterServer server, LeaderQuestion question, CancellationToken cancellation)
    {
        bool waits = question == LeaderQuestion.Watch;
        // Another datacenter may be far, and a new connection to it takes several round trips.
        int answerMs = server.Datacenter.Length > 0 ? 3 * LeaderSearch.AnswerMs : LeaderSearch.AnswerMs;
        TimeSpan timeout = TimeSpan.FromMilliseconds(answerMs + (waits ? LeaderSearch.WatchMs : 0));
        return (await CallAsync(calls, server, question, timeout, cancellation).ConfigureAwait(false))?.Contact;
    }

    /// <summary>Asks a server about its leader. Returns null without an answer.</summary>
    internal static async Task<LeaderAnswer?> CallAsync(
        IRpcClient calls, DatacenterServer server, LeaderQuestion question, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            byte[] request = [(byte)question];
            ReadOnlyMemory<byte> answer =
                await calls.CallAsync(server.Target, ServerMethod.Leader, request, timeout, cancellation).ConfigureAwait(false);
            var reader = new FieldReader(answer.Span);
            return LeaderAnswer.Read(ref reader);
        }
        catch (Exception lost) when (IsNoAnswer(lost))
        {
            return null;
        }
    }

    private static bool IsNoAnswer(Exception failure) => failure is ServerCallException or ServerErrorException or InvalidDataException;

    private sealed record Move(DatacenterServer From, DatacenterServer To);
}
