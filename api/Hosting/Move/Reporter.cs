using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Core.State.Move;

namespace Praetor.Api.Hosting.Move;

/// <summary>Tells the leader how far this host has come, and brings back each revision, until the finish is confirmed.</summary>
internal sealed class Reporter(MovingHost host, AgentContext context, IRpcClient calls)
{
    /// <summary>So many failed reports in a row are logged.</summary>
    private const int Patience = 8;

    private static readonly TimeSpan s_callTime = TimeSpan.FromSeconds(2);
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(3));

    private int _turn = Random.Shared.Next(1000);
    private bool _asksItself;

    public async Task RunAsync(CancellationToken cancellation)
    {
        ServerAddress? target = null;
        int failures = 0;
        var pace = new LoopPace(context.Time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            try
            {
                target ??= await NextServerAsync(cancellation).ConfigureAwait(false);
                (HostReport report, HostOrder? order) = await ReportAsync(target.Value, cancellation).ConfigureAwait(false);
                if (order is null)
                    continue;
                host.Learn(report, order);
                failures = order.Leader is null ? 0 : failures;
                if (host.Known is { Phase: MovePhase.Finished } last && report.Done == last.Revision && order.Leader is null)
                    return;
                // A server without a leader may be cut off from the others.
                target = order.Leader ?? (order.IsNoted || order.Refusal.Length > 0 ? target : null);
                if (order.Move?.Phase == MovePhase.Finished || order.Move?.Revision < report.Known)
                    await context.Time.Delay(s_backoff.First, cancellation).ConfigureAwait(false);
            }
            catch (Exception silent) when (MoveControl.IsExpected(silent) && !cancellation.IsCancellationRequested)
            {
                target = null;
                if (++failures == Patience)
                    host.Note("it cannot reach Praetor's leader, or store its answer", silent);
                // From then on there are more addresses to try.
                int round = failures < Patience ? failures : failures - Patience + 1;
                TimeSpan pause = s_backoff.After(host.Known is { IsSwitching: true } ? Math.Min(round, 4) : round);
                await context.Time.Delay(pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns no order if there is more to report, or this server has another leader.</summary>
    private async Task<(HostReport, HostOrder?)> ReportAsync(ServerAddress server, CancellationToken cancellation)
    {
        Task outdated = Task.WhenAny(host.NextDone, host.OwnServer?.NextLeader ?? host.NextDone);
        HostReport report = host.Report(context);
        ServerMethod method = context.Config.Server ? ServerMethod.MoveServerReport : ServerMethod.MoveReport;
        using var replaced = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<ReadOnlyMemory<byte>> call = server.Id == host.NodeId && host.OwnServer is { } own
            ? own.AnswerAsync(report.Encode(), isServer: true, replaced.Token).AsTask()
            : calls.CallAsync(server, method, report.Encode(), HostReport.WaitIn(host.Known) + s_callTime, replaced.Token).AsTask();
        if (await Task.WhenAny(call, outdated).ConfigureAwait(false) != call)
            await replaced.CancelAsync().ConfigureAwait(false);
        // The answer arrives on the loop that reads the connection, and a revision is written to disk.
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        cancellation.ThrowIfCancellationRequested();
        return (report, call.IsCanceled ? null : HostOrder.Decode((await call.ConfigureAwait(false)).Span));
    }

    /// <summary>A server asks itself every other time, since it usually knows the leader.</summary>
    private async Task<ServerAddress> NextServerAsync(CancellationToken cancellation)
    {
        if (host.OwnServer is not null && (_asksItself = !_asksItself))
            return new ServerAddress(host.NodeId, "");
        string[] servers = await ServerFinder.FindAsync(host, context, cancellation).ConfigureAwait(false);
        return servers.Length > 0 ? new ServerAddress("", servers[_turn++ % servers.Length])
            : host.OwnServer is not null ? new ServerAddress(host.NodeId, "")
            : throw new IOException("Consul names no server");
    }
}
