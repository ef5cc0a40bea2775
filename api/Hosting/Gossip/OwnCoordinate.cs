using Praetor.Api.Shapes;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Doctor;
using Praetor.Core.Json;
using Praetor.Core.State.Coordinates;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Tells the servers the coordinate of this agent.</summary>
internal sealed record CoordinateReport(NodeCoordinate Place) : TypedRequest("PUT", "/v1/coordinate/update")
{
    public override ReadOnlyMemory<byte> Body => CompactJson.BytesOf(json => CoordinateJson.OfNode(json, Place));
}

/// <summary>Regularly reports this agent's network coordinate (gossip-raft 3).</summary>
internal sealed class OwnCoordinate(AgentContext context, IDatacenter datacenter)
{
    /// <summary>All agents of a datacenter together send at most this many reports a second.</summary>
    private const double ReportsPerSecond = 64;

    private static readonly TimeSpan s_leastPeriod = TimeSpan.FromSeconds(15);

    private readonly DutyState _rights = context.Duties.State(DutyChecks.NodeRights);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var random = new Random(Environment.TickCount ^ 1);
        while (true)
        {
            // The random part distributes the reports of agents that started together.
            double seconds = Math.Max(s_leastPeriod.TotalSeconds, datacenter.Pools.LanMembers.Count / ReportsPerSecond) * (1 + random.NextDouble());
            await context.Time.Delay(TimeSpan.FromSeconds(seconds), cancellation).ConfigureAwait(false);
            var place = new NodeCoordinate(context.Config.NodeName, datacenter.Pools.Lan.Loop.Coordinate);
            await ReportAsync(place, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Sends one report. After a failure the next one follows soon.</summary>
    private async Task ReportAsync(NodeCoordinate place, CancellationToken cancellation)
    {
        DatacenterAnswer answer;
        try
        {
            var request = new CoordinateReport(place) { Token = context.Tokens.OfAgent };
            answer = await datacenter.AskAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is IOException or OverloadedException)
        {
            answer = DatacenterAnswer.Failed(failed.Message);
        }

        // An unknown token and an outage have findings of their own.
        _rights.Set(answer.Failure is { Kind: FailureKind.Denied } ? answer.Text : null);
        if (answer.Failure is { IsOfToken: true })
            HostLog.CoordinateBlocked(context.Log, answer.Text);
        else if (answer.Failure is not null)
            HostLog.CoordinateNotTaken(context.Log, answer.Text);
    }
}
