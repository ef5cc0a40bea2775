using System.Buffers.Binary;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// How long the disk of each server takes to make writes durable (ui 4.13). A server measures its own disk and asks the others now and then, apart from the messages of consensus.
/// Thread-safe.
/// </summary>
/// <param name="own">This server's measurements; null without a disk.</param>
/// <param name="ownId">Node id of this server.</param>
/// <param name="directory">The servers.</param>
/// <param name="calls">Asks them.</param>
/// <param name="time">Clock.</param>
public sealed class DiskTimes(SyncTimes? own, string ownId, ServerDirectory directory, IRpcClient calls, TimeProvider time)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private Dictionary<string, TimeSpan> _others = [];

    /// <summary>The time in which a server ends 99 of 100 syncs. Null if it is unknown: it has no disk, an older release, or does not answer.</summary>
    /// <param name="id">Node id of the server.</param>
    public TimeSpan? Of(string id) => id == ownId ? own?.Percentile99 : Volatile.Read(ref _others).TryGetValue(id, out TimeSpan known) ? known : null;

    /// <summary>Asks the other servers until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(s_period, time);
        do
        {
            // Releases before this feature level do not know the question.
            IEnumerable<DatacenterServer> others = directory.All.Where(server => server.Id != ownId && server.Status == MemberStatus.Alive && server.FeatureLevel >= FeatureLevel.History);
            (string Id, TimeSpan? Time)[] answers = await Task.WhenAll(others.Select(server => AskAsync(server, cancellation))).ConfigureAwait(false);
            Volatile.Write(ref _others, answers.Where(static answer => answer.Time is not null).ToDictionary(static answer => answer.Id, static answer => answer.Time!.Value));
        }
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false));
    }

    /// <summary>Answers another server: microseconds, or nothing.</summary>
    internal static ReadOnlyMemory<byte> Encode(SyncTimes? own)
    {
        if (own?.Percentile99 is not { } known)
            return default;
        byte[] answer = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(answer, (uint)Math.Min(known.TotalMicroseconds, uint.MaxValue));
        return answer;
    }

    private async Task<(string Id, TimeSpan? Time)> AskAsync(DatacenterServer server, CancellationToken cancellation)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await calls.CallAsync(server.Target, ServerMethod.SyncTime, default, s_patience, cancellation).ConfigureAwait(false);
            return (server.Id, BinaryPrimitives.TryReadUInt32LittleEndian(answer.Span, out uint microseconds) ? TimeSpan.FromMicroseconds(microseconds) : null);
        }
        catch (Exception silent) when (silent is ServerCallException or ServerErrorException)
        {
            return (server.Id, null);
        }
    }
}
