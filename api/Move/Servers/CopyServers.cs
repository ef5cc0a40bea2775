using Praetor.Api.Config;
using Praetor.Core;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.State.Move;

namespace Praetor.Api.Move.Servers;

/// <summary>The leader keeps the servers of the copy equal to Consul's. Call one method at a time.</summary>
internal sealed class CopyServers(LeaderParts parts)
{
    /// <summary>Returns the next change towards the servers of a move, or null. One that has left must not count for the quorum.</summary>
    public static ClusterConfiguration? Step(ClusterConfiguration now, MoveState move, HostTable hosts, string ownId)
    {
        MoveServer[] wanted = move.OwnServers;
        if (now.Servers.FirstOrDefault(each => each.Id != ownId && !wanted.Any(other => other.Id == each.Id)) is { } gone)
            return now.Without(gone.Id);
        bool IsDue(string id) => now.Contains(id) ? !now.IsVoter(id) && hosts.HasCaughtUp(id, move.Revision) : hosts.HasServer(id);
        return Array.Find(wanted, each => IsDue(each.Id)) is { } next
            ? now.With(new ServerMember(next.Id, ExtraPort.Beside(next.Address), IsVoter: now.Contains(next.Id)))
            : null;
    }

    /// <summary>Takes one step. A refused one is tried again by the next call.</summary>
    public async Task FollowAsync(string token, CancellationToken cancellation)
    {
        MoveState move = parts.Server.Root.Move!;
        ConsulServer[] own = await parts.Consul.ServersAsync(token, cancellation).ConfigureAwait(false);
        if (!own.Select(static each => each.Id + each.Address).SequenceEqual(move.OwnServers.Select(static each => each.Id + each.Address)))
        {
            MoveServer[] servers = await ListAsync(token, cancellation).ConfigureAwait(false);
            move = await parts.Copies.WriteAsync(move.Next(MovePhase.Copying) with { Servers = servers }).ConfigureAwait(false);
        }

        if (Step(new ClusterConfiguration(parts.Server.Status.Servers), move, parts.Hosts, parts.Config.NodeId) is { } changed)
            await parts.Server.ChangeServersAsync(changed).ConfigureAwait(false);
    }

    /// <summary>For a new cluster: returns a revision that no host has passed in an earlier one; 0 if there was none.</summary>
    public async Task<long> UsedRevisionsAsync(MoveServer[] servers)
    {
        var none = new MoveState { Servers = servers };
        await parts.Hosts.WaitForAsync(none, withClients: false, TimeSpan.FromSeconds(15)).ConfigureAwait(false);
        return parts.Hosts.SilentServer(none) is { } silent
            ? throw new MoveRefusedException($"the server {silent.Name} does not report. Look at its log, and try again")
            : (parts.Hosts.HighestKnown + MoveState.Formation - 1) / MoveState.Formation * MoveState.Formation;
    }

    /// <summary>Returns Consul's servers of all datacenters.</summary>
    public async Task<MoveServer[]> ListAsync(string token, CancellationToken cancellation)
    {
        (ConsulApi consul, AgentConfig config) = (parts.Consul, parts.Config);
        ConsulServer[] own = await consul.ServersAsync(token, cancellation).ConfigureAwait(false);
        Member[] lan = await consul.MembersAsync(token, isWan: false, cancellation).ConfigureAwait(false);
        Member[] wan =
            config.Addresses.SerfWan is null ? [] : await consul.MembersAsync(token, isWan: true, cancellation).ConfigureAwait(false);
        MoveServer Near(ConsulServer each) =>
            new("", each.Id, each.Node, each.Address, Array.Find(lan, member => member.Name == each.Node)?.Port ?? config.Ports.SerfLan);
        MoveServer Far(Member each) => new(Tag(each, "dc"), Tag(each, "id"), each.Name, AddressOf(each), each.Port);
        MoveServer[] servers =
            [.. own.Select(Near), .. wan.Where(each => Tag(each, "dc") is { Length: > 0 } name && name != config.Datacenter).Select(Far)];
        Array.ForEach(servers, static each => ExtraPort.Parse(each.Address));
        return servers;
    }

    private static string AddressOf(Member server) =>
        $"{(Hosts.IsIPv6(server.Addr) ? $"[{server.Addr}]" : server.Addr)}:{Tag(server, "port")}";

    private static string Tag(Member member, string name) => member.Tags.GetValueOrDefault(name, "");
}
