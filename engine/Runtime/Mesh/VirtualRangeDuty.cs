using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Mesh;

/// <summary>
/// Duty of the leader: puts the ranges of virtual addresses from its configuration into force, so that all servers give the same ones. A
/// range that it lacks stays as it is: a server with an older file must not move the addresses back.
/// </summary>
public sealed class VirtualRangeDuty(ServerRuntime server, VirtualRange? ipv4, VirtualRange? ipv6, TimeProvider time, ILogger log)
{
    private readonly DutyState _room = DutyState.Lapsing("virtual addresses");
    private bool _wasFull;

    /// <summary>Called when the ranges are in force, or do not fit.</summary>
    public Action? Finished { get; init; }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        new DutyRounds(server, time, WatchTable.VirtualIps).RunAsync(() => WorkAsync(server.Root), cancellation);

    /// <summary>False if the write has failed or does not fit, or the range is full.</summary>
    private async Task<bool> WorkAsync(StateRoot root)
    {
        VirtualIps given = root.Catalog.VirtualIps;
        var wanted = new VirtualRanges(ipv4 ?? given.Ranges.IPv4, ipv6 ?? given.Ranges.IPv6);
        VirtualRange smaller = wanted.IPv4.Capacity < wanted.IPv6.Capacity ? wanted.IPv4 : wanted.IPv6;
        bool isFull = given.Last > smaller.Capacity;
        if (isFull && !_wasFull)
            VirtualRangeLog.Full(log, smaller.Text);
        _wasFull |= isFull;
        _room.Set(isFull ? $"the range {smaller.Text} is used up" : null);
        if (wanted == given.Ranges)
        {
            Finished?.Invoke();
            return !isFull;
        }

        if (!await FitsAsync(wanted, root).ConfigureAwait(false))
        {
            // Clients must be able to free memory meanwhile.
            Finished?.Invoke();
            return false;
        }

        if (await server.TryProposeAsLeaderAsync(new SetVirtualRanges(wanted).Encode()).ConfigureAwait(false) is null)
            return false;
        VirtualRangeLog.Moved(log, wanted.IPv4.Text, wanted.IPv6.Text);
        Finished?.Invoke();
        return true;
    }

    /// <summary>The move writes all proxies again in one entry. Admission logs its refusal.</summary>
    private async Task<bool> FitsAsync(VirtualRanges wanted, StateRoot root)
    {
        using CommandBuffer command = new SetVirtualRanges(wanted).Encode();
        return server.Admission is not { } admission || await admission.RefusalAsync(command, root).ConfigureAwait(false) is null;
    }
}

/// <summary>Log events of the ranges of virtual addresses.</summary>
internal static partial class VirtualRangeLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "virtual addresses have moved to the configured ranges: ipv4={V4} ipv6={V6}")]
    public static partial void Moved(ILogger log, string v4, string v6);

    [LoggerMessage(Level = LogLevel.Warning, Message = "too few virtual addresses, further services use the default range: range={Range}")]
    public static partial void Full(ILogger log, string range);
}
