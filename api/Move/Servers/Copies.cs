using Praetor.Api.Config;
using Praetor.Core;
using Praetor.Core.Consensus;
using Praetor.Core.Gossip;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;
using Praetor.Storage;

namespace Praetor.Api.Move.Servers;

/// <summary>The leader's imports of Consul's state, and its writes of the move. Call one method at a time.</summary>
internal sealed class Copies(ServerRuntime server, ConsulApi consul, ArchiveJobs archives, AgentConfig config, TimeProvider time)
{
    private volatile Obstacle? _shortage;
    private bool _hasReplaced;

    /// <summary>Set if the last import found too little memory for a switch.</summary>
    public Obstacle? Shortage => _shortage;

    /// <summary>True if memory is scarce, and no import of this server has shown yet whether one fits beside the copy.</summary>
    public bool IsUntried => !_hasReplaced && IsScarce;

    /// <summary>What the last import of this server has changed; null if it was no snapshot of Consul's.</summary>
    public ImportReport? Report { get; private set; }

    /// <summary>How long it took, with Consul's snapshot.</summary>
    public TimeSpan Time { get; private set; }

    private bool IsScarce => _shortage is not null || server.Admission is { FitsTwice: false };

    /// <summary>Replaces the copy, and follows Consul's set of servers.</summary>
    /// <param name="token">The token for Consul, from now on.</param>
    /// <param name="rehearsal">The rehearsal that begins with this copy; 0 for none.</param>
    /// <param name="cancellation">Cancels the import.</param>
    public async Task<MoveState> RefreshAsync(string token, long rehearsal, CancellationToken cancellation)
    {
        MoveState move = server.Root.Move ?? new MoveState();
        if (move.Phase != MovePhase.Copying)
            throw new MoveRefusedException(MoveStatus.NextOf(move));
        if (server.Root.FeatureLevel < FeatureLevel.Move)
            await server.ProposeAsLeaderAsync(new SetFeatureLevel(FeatureLevel.Move).Encode()).ConfigureAwait(false);
        MoveServer[] servers = await ServersAsync(token, cancellation).ConfigureAwait(false);
        Task SaveAsync(Stream archive) => consul.SaveAsync(token, isStale: false, archive, cancellation);
        return await ReplaceAsync(SaveAsync, next => next with { Token = token, Servers = servers, Rehearsal = rehearsal }, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Lets an archive be written, and makes its state the copy, in a revision that the caller amends.</summary>
    public async Task<MoveState> ReplaceAsync(Func<Stream, Task> save, Func<MoveState, MoveState> amend, CancellationToken cancellation)
    {
        _hasReplaced |= server.Root.Move is not null;
        MoveState move = await MakeRoomAsync(cancellation).ConfigureAwait(false);
        await using StagedArchive staged = await StageAsync(save, new ImportOptions(), cancellation).ConfigureAwait(false);
        move = await WriteAsync(amend(move.Next(MovePhase.Copying)), staged).ConfigureAwait(false);
        _shortage = server.Admission is { } admission && await admission.ShortageAsync(server.Root).ConfigureAwait(false) is { } full
            ? ShortageOf($"after the switch, the servers would refuse new data: {full}")
            : null;
        return move;
    }

    /// <summary>
    /// Takes most keys out of the copy if memory is scarce, and returns the move. The next import brings them back before anything reads
    /// them. The other tables must stay: they judge tokens, and answer DNS during the hold.
    /// </summary>
    public async Task<MoveState> MakeRoomAsync(CancellationToken cancellation)
    {
        MoveState? move = server.Root.Move;
        if (move is null || !IsScarce)
            return move ?? new MoveState();
        await using FileStream spool = SpoolFile.Create(config.DataDirectory);
        try
        {
            await using StagedArchive? rest = await archives.StageWithoutKeysAsync(server, spool, cancellation).ConfigureAwait(false);
            MoveState next = move.Next(MovePhase.Copying) with { Rehearsal = 0 };
            return rest is null ? move : await ProposeAsync(next, rest).ConfigureAwait(false);
        }
        catch (ArchiveException refused) when (refused.IsForMemory)
        {
            NoteShortage(refused);
            throw;
        }
    }

    /// <summary>Lets an archive be written, and puts its state beside the current one.</summary>
    public async Task<StagedArchive> StageAsync(Func<Stream, Task> save, ImportOptions options, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        await using FileStream archive = SpoolFile.Create(config.DataDirectory);
        await save(archive).ConfigureAwait(false);
        try
        {
            StagedArchive staged = await archives.StageAsync(server, archive, options with { IsMove = true }, cancellation)
                .ConfigureAwait(false);
            (Report, Time) = (staged.Import, time.GetElapsedTime(begun));
            return staged;
        }
        catch (ArchiveException refused) when (refused.IsForMemory)
        {
            NoteShortage(refused);
            throw;
        }
    }

    /// <summary>Writes the next revision as the leader, optionally with a staged state, and returns it.</summary>
    public Task<MoveState> WriteAsync(MoveState next, StagedArchive? staged = null) => ProposeAsync(
        staged is null ? next : next with { CopyIndex = staged.Index, CopiedAtMs = time.GetUtcNow().ToUnixTimeMilliseconds() }, staged);

    /// <summary>Takes one step towards Consul's set of servers: a new one is added when it reports, and votes one step later.</summary>
    public Task FollowServersAsync(MoveState move, HostTable hosts)
    {
        var now = new ClusterConfiguration(server.Status.Servers);
        MoveServer[] wanted = move.OwnServers;
        MoveServer? added = Array.Find(wanted, each => !now.IsVoter(each.Id) && hosts.HasServer(each.Id));
        ServerMember? gone = now.Servers.FirstOrDefault(each => each.Id != config.NodeId && !wanted.Any(other => other.Id == each.Id));
        // A refused change is tried again by the next round.
        return added is not null
            ? server.ChangeServersAsync(now.With(new ServerMember(added.Id, ExtraPort.Beside(added.Address), now.Contains(added.Id))))
            : gone is not null ? server.ChangeServersAsync(now.Without(gone.Id))
            : Task.CompletedTask;
    }

    private static Obstacle ShortageOf(string text) =>
        new("memory", text, "Give the servers more memory, or delete data in Consul. Then run `praetor move start` again");

    private void NoteShortage(ArchiveException refused) =>
        _shortage = ShortageOf($"the next import does not fit beside the copy: {refused.Message}");

    private async Task<MoveState> ProposeAsync(MoveState next, StagedArchive? staged)
    {
        CommandResult result = await (staged?.CommitAsync(next) ?? server.ProposeAsLeaderAsync(new SetMove(next).Encode()).AsTask())
            .ConfigureAwait(false);
        return result.IsApplied ? next : throw new IOException(result.Refusal ?? "another step of the move came first");
    }

    private async Task<MoveServer[]> ServersAsync(string token, CancellationToken cancellation)
    {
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
