using Praetor.Core.Comparison;
using Praetor.Core.Ports;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>What a server is asked to do before it reports. Wire format: existing values never change.</summary>
public enum ComparisonRequest : byte
{
    /// <summary>Nothing.</summary>
    Report = 0,

    /// <summary>Compare, unless it has just done so, and wait a moment for the verdict.</summary>
    Compare = 1,

    /// <summary>Begin to replace its state by that of the majority.</summary>
    Heal = 2,

    /// <summary>Answer from its state again, although that differs.</summary>
    Release = 3,
}

/// <summary>The calling end of <see cref="ServerMethod.Comparison"/>. Thread-safe.</summary>
internal sealed class ComparisonCalls(ServerRuntime server, IRpcClient calls)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <summary>Asks another server.</summary>
    /// <exception cref="ServerCallException">It does not answer.</exception>
    /// <exception cref="ServerErrorException">It refuses.</exception>
    public async Task<ComparisonReport> AskAsync(string id, ComparisonRequest request, CancellationToken cancellation)
    {
        ServerAddress address = server.Consensus.ServerAddressOf(id);
        ReadOnlyMemory<byte> answer = await calls
            .CallAsync(address, ServerMethod.Comparison, new[] { (byte)request }, s_patience, cancellation).ConfigureAwait(false);
        return ComparisonReport.Decode(answer.Span);
    }

    /// <summary>Asks all other servers at once, and returns the reports that arrive, by id.</summary>
    public async Task<Dictionary<string, ComparisonReport>> AskOthersAsync(ComparisonRequest request, CancellationToken cancellation)
    {
        ConsensusStatus status = server.Status;
        Dictionary<string, Task<ComparisonReport>> asked = status.Servers.Where(each => each.Id != status.ServerId)
            .ToDictionary(static each => each.Id, each => AskAsync(each.Id, request, cancellation));
        Dictionary<string, ComparisonReport> reports = [];
        foreach ((string id, Task<ComparisonReport> answer) in asked)
        {
            try
            {
                reports[id] = await answer.ConfigureAwait(false);
            }
            catch (Exception silent) when (silent is ServerCallException or ServerErrorException or InvalidDataException)
            {
                // A server without a report is not compared.
            }
        }

        return reports;
    }
}
