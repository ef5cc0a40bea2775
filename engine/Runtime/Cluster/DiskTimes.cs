using System.Buffers.Binary;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Telemetry;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// How long the disk of each server takes to make writes durable, and the leader to commit them (ui 4.1, 4.13). A server measures itself and asks the others now and then, apart from the messages of consensus.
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

    private Dictionary<string, byte[]> _answers = [];

    /// <summary>The commits that this server leads. Optional.</summary>
    public SyncTimes? Commits { get; init; }

    /// <summary>The time in which a server ends 99 of 100 syncs. Null if it is unknown: it has no disk, or does not answer.</summary>
    /// <param name="id">Node id of the server.</param>
    public TimeSpan? Of(string id) => id == ownId ? own?.Percentile99 : Answered(id, 0);

    /// <summary>The median time of the commits that a server has led lately. Null if there was none, or it is unknown.</summary>
    /// <param name="id">Node id of the server.</param>
    public TimeSpan? CommitOf(string id) => id == ownId ? Commits?.Median : Answered(id, sizeof(uint));

    /// <summary>True if another server was a candidate at its last answer.</summary>
    /// <param name="id">Node id of the server.</param>
    public bool IsCandidate(string id) => Volatile.Read(ref _answers).GetValueOrDefault(id)?.Length % sizeof(uint) == 1;

    /// <summary>Asks the other servers until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var timer = time.Ticker(s_period);
        do
        {
            IEnumerable<DatacenterServer> others = directory.All.Where(server => server.Id != ownId && server.Status == MemberStatus.Alive);
            (string Id, byte[] Times)[] answers = await Task.WhenAll(others.Select(server => AskAsync(server, cancellation))).ConfigureAwait(false);
            Volatile.Write(ref _answers, answers.Where(static answer => answer.Times.Length > 0).ToDictionary(static answer => answer.Id, static answer => answer.Times));
        }
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false));
    }

    /// <summary>Answers another server in microseconds: the disk, then commits if there were any. A candidate appends one byte.</summary>
    internal static ReadOnlyMemory<byte> Encode(SyncTimes? own, SyncTimes? commits, bool isCandidate)
    {
        TimeSpan[] times = own?.Percentile99 is not { } disk ? [] : commits?.Median is { } commit ? [disk, commit] : [disk];
        byte[] answer = new byte[(times.Length * sizeof(uint)) + (isCandidate ? 1 : 0)];
        for (int i = 0; i < times.Length; i++)
            BinaryPrimitives.WriteUInt32LittleEndian(answer.AsSpan(i * sizeof(uint)), (uint)Math.Min(times[i].TotalMicroseconds, uint.MaxValue));
        return answer;
    }

    private TimeSpan? Answered(string id, int offset) => Volatile.Read(ref _answers).TryGetValue(id, out byte[]? times) && times.Length >= offset + sizeof(uint)
        ? TimeSpan.FromMicroseconds(BinaryPrimitives.ReadUInt32LittleEndian(times.AsSpan(offset)))
        : null;

    private async Task<(string Id, byte[] Times)> AskAsync(DatacenterServer server, CancellationToken cancellation)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await calls.CallAsync(server.Target, ServerMethod.SyncTime, default, s_patience, cancellation).ConfigureAwait(false);
            return (server.Id, answer[..Math.Min(answer.Length, (2 * sizeof(uint)) + 1)].ToArray());
        }
        catch (Exception silent) when (silent is ServerCallException or ServerErrorException)
        {
            return (server.Id, []);
        }
    }
}
