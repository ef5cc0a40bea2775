using Praetor.Api.Config;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;
using Praetor.Storage;

namespace Praetor.Api.Move.Servers;

/// <summary>The leader's imports of Consul's state, and its writes of the move. Call one method at a time.</summary>
internal sealed class Copies(ServerRuntime server, ArchiveJobs archives, AgentConfig config, TimeProvider time)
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

    /// <summary>True if another import is quick enough to make the copy much newer, and has room.</summary>
    public bool IsCheap => !IsScarce && Time < TimeSpan.FromSeconds(5);

    private bool IsScarce => _shortage is not null || server.Admission is { FitsTwice: false };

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
}
