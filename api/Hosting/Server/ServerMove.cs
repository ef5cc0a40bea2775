using Praetor.Api.Hosting.Move;
using Praetor.Api.Move;
using Praetor.Api.Move.Copy;
using Praetor.Api.Move.Servers;
using Praetor.Core.Background;
using Praetor.Core.Ports;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>A server's part in a move from Consul. Every server answers, because a host may return long after the finish.</summary>
internal static class ServerMove
{
    /// <summary>Calls that use the extra port at the finish, its own among them, end in this time.</summary>
    private static readonly TimeSpan s_closingGrace = TimeSpan.FromSeconds(5);

    public static MoveControl Open(
        AgentContext context, ServerRuntime server, ICallerResolver? callers, IRpcClient calls, Federation others, ServerRpcHandler callee)
    {
        (TimeProvider time, MovingHost? move) = (context.Time, context.Setup.Move);
        var hosts = new HostTable(server, callers, time);
        var control = new MoveControl(server, callers, calls, hosts, time, context.Stopping);
        if (move?.Front is { } front)
        {
            var copies = new Copies(server, new ArchiveJobs(time, context.Log), context.Config, time);
            var single = new SingleServer(front.Program, context.Config, front.Consul, time);
            var parts = new LeaderParts(server, context.Config, front.Consul, single, copies, hosts, new OtherMoves(others, time),
                time, move.Log, context.Stopping);
            control = new MoveControl(server, callers, calls, hosts, time, context.Stopping)
            {
                Leader = new MoveLeader(parts),
                Consul = front.Consul,
                Formation = new Formation(parts, calls),
                // A Consul that cannot reach its primary for a token would hide rows, and say nothing.
                Survivor = context.Config is { Acl.Enabled: true, HasLocalTokens: false }
                    ? null
                    : new SurvivorReads(server, front.Consul, callers, context.Config.Http.BlockEndpoints, time),
            };
            context.Duties.Loop("move", control.Leader.RunAsync);
            context.Duties.Loop("formation", async stopping =>
            {
                if (await control.Formation.WatchAsync(() => move.Known, control, stopping).ConfigureAwait(false))
                    context.Fail(new LostCopyException());
            });
        }

        if (move is not null)
        {
            move.OwnServer = hosts;
            context.Duties.Loop("hosts of the move", hosts.RunAsync);
        }

        callee.Serve(ServerMethod.MoveReport, (report, cancelled) => hosts.AnswerAsync(report, isServer: false, cancelled));
        callee.Serve(ServerMethod.MoveServerReport, (report, cancelled) => hosts.AnswerAsync(report, isServer: true, cancelled));
        callee.Serve(ServerMethod.MoveControl, async (request, cancelled) =>
            (await control.AnswerAsync(MoveRequest.Decode(request.Span), cancelled).ConfigureAwait(false)).Encode());
        return control;
    }

    /// <summary>Listens at the extra port until the finish.</summary>
    /// <exception cref="AgentStartException">The port is in use.</exception>
    public static void Listen(AgentContext context, MovingHost move, ServerPort port)
    {
        port.Listen(context.Config.Ports.Server + ExtraPort.Offset);
        context.Duties.Loop("extra port", async stopping =>
        {
            await move.Finished.WaitAsync(stopping).ConfigureAwait(false);
            await context.Time.Delay(s_closingGrace, stopping).ConfigureAwait(false);
            await port.CloseAsync().ConfigureAwait(false);
        });
    }
}
