using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Simulation.Datacenters;

/// <summary>The calls of one server to the primary. They take time, and fail at a cut or a crash: before the request has arrived, or after.</summary>
/// <param name="from">The caller.</param>
/// <param name="primary">The primary datacenter.</param>
/// <param name="isCut">True while the link is cut.</param>
/// <param name="answer">What a server of the primary does with a request.</param>
/// <param name="random">Determines the delays.</param>
/// <param name="sabotage">A deliberate fault.</param>
internal sealed class SimulatedWan(SimulatedHost from, SimulatedDatacenter primary, Func<bool> isCut, Func<SimulatedHost, ServerMethod, ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>> answer,
    Random random, WanSabotage sabotage) : IRpcClient
{
    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
    {
        await TravelAsync();
        cancellation.ThrowIfCancellationRequested();
        SimulatedHost callee = primary.Hosts[to.Id];
        if (isCut() || !callee.Runs)
            throw new ServerCallException("no connection", mayHaveRun: false);
        Task<ReadOnlyMemory<byte>> answering = answer(callee, method, request);
        long endMs = primary.NowMs + ((long)timeout.TotalMilliseconds / SimulatedFederation.Haste);
        await from.UntilAsync(() => answering.IsCompleted || cancellation.IsCancellationRequested || isCut() || !callee.IsAlive || primary.NowMs >= endMs);
        await TravelAsync();
        cancellation.ThrowIfCancellationRequested();
        if (isCut() || !answering.IsCompleted)
            throw new ServerCallException("the connection was lost", mayHaveRun: sabotage != WanSabotage.LostWriteRepeated);
        return answering.Exception?.InnerException switch
        {
            NoLeaderException or NotLeaderException => throw new ServerErrorException((byte)ServerError.NotLeader, "no leader"),
            LeadershipLostException lost => throw new ServerErrorException((byte)ServerError.LeadershipLost, lost.Message),
            _ => await answering,
        };
    }

    public void Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest) =>
        throw new NotSupportedException();

    public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => throw new NotSupportedException();

    public Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation) => throw new NotSupportedException();

    private Task TravelAsync()
    {
        long arrivesMs = primary.NowMs + random.Next(5, 40);
        return from.UntilAsync(() => primary.NowMs >= arrivesMs);
    }
}
