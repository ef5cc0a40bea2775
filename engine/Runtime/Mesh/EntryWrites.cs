using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Entries.Gateways;
using Praetor.Core.Mesh.Graph;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Mesh;

/// <summary>
/// Writes config entries (mesh 3). A change is made from the current entries, checked together with them, and only applied if none of them has changed since.
/// Otherwise it is made again. Thread-safe.
/// </summary>
/// <param name="runtime">The server.</param>
/// <param name="patchProblem">Returns what is wrong with an override or extension that a client adds, or null. Optional.</param>
#pragma warning disable CA1001 // SemaphoreSlim holds no handle unless AvailableWaitHandle is used.
public sealed class EntryWrites(ServerRuntime runtime, Func<ProxyPatch, string?>? patchProblem = null)
#pragma warning restore CA1001
{
    /// <summary>More conflicts than this mean that other servers write all the time.</summary>
    private const int MaxAttempts = 100;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly SemaphoreSlim _checking = new(1);

    /// <summary>Makes and writes a change.</summary>
    /// <param name="change">Makes the change from the state. It is called again for each attempt.</param>
    /// <param name="caller">The client that wants it; null for a duty of the servers, which needs no right.</param>
    /// <param name="cancellation">Ends the wait for a turn or a leader.</param>
    /// <returns>
    /// <see cref="CommandOutcome.Applied"/> also if there was nothing to change, <see cref="CommandOutcome.NotApplied"/> if the stored entry has not the expected index, and
    /// <see cref="CommandOutcome.Refused"/> with a text for the client.
    /// </returns>
    /// <exception cref="PermissionDeniedException">The caller lacks a right.</exception>
    /// <exception cref="OverloadedException">Other entries change all the time. Nothing was written.</exception>
    public async Task<CommandResult> ApplyAsync(Func<StateRoot, EntryChange> change, Caller? caller, CancellationToken cancellation = default)
    {
        if (await TryAsync(change, caller, cancellation).ConfigureAwait(false) is { } result)
            return result;
        // Many writers at the same time would hinder each other again and again.
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            for (int attempt = 1; attempt < MaxAttempts; attempt++)
            {
                if (await TryAsync(change, caller, cancellation).ConfigureAwait(false) is { } later)
                    return later;
            }
        }
        finally
        {
            _turn.Release();
        }

        throw new OverloadedException();
    }

    /// <summary>Returns why a change would be refused now, or null, and adds the values of a conflict to a list. Writes nothing.</summary>
    /// <exception cref="PermissionDeniedException">The caller lacks a right.</exception>
    public async Task<string?> CheckAsync(EntryChange change, Caller caller, List<string> blamed, CancellationToken cancellation)
    {
        StateRoot root = await runtime.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        var (command, decided) = await InTurnAsync(() => Decide(change, caller, root, blamed), cancellation).ConfigureAwait(false);
        command?.Dispose();
        return decided.Refusal;
    }

    /// <summary>Returns null if another entry has changed meanwhile.</summary>
    private async Task<CommandResult?> TryAsync(Func<StateRoot, EntryChange> change, Caller? caller, CancellationToken cancellation)
    {
        StateRoot root = await runtime.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        var (command, decided) = await InTurnAsync(() => Decide(change(root), caller, root, null), cancellation).ConfigureAwait(false);
        if (command is null)
            return decided;
        CommandResult result = await runtime.ProposeAsync(command, CancellationToken.None).ConfigureAwait(false);
        return result.Outcome == CommandOutcome.NotApplied ? null : result;
    }

    /// <summary>One change at a time is checked: that can compile the chains of all services, and other requests need the processors, too.</summary>
    private async Task<T> InTurnAsync<T>(Func<T> decide, CancellationToken cancellation)
    {
        await _checking.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return decide();
        }
        finally
        {
            _checking.Release();
        }
    }

    /// <summary>Checks a change in the order that clients see (mesh 3). Returns the command, or only the result if there is nothing to write.</summary>
    private (CommandBuffer? Command, CommandResult Decided) Decide(EntryChange change, Caller? caller, StateRoot root, List<string>? blamed)
    {
        var done = new CommandResult(root.ClientIndex, CommandOutcome.Applied);
        IReadOnlyList<ProxyPatch> patches = caller is null || change.Entry is not { } written
            ? []
            : ProxyPatch.Added(written.Patches, root.ConfigEntries.Find(written.Kind.Name, written.Name)?.Entry?.Patches ?? []);
        AclRight? missing = caller is null || change.Kind is null
            ? null
            : MissingRight(change.Kind, change.Name, change.Entry, caller.Authorizer, root)
                ?? ProxyPatch.MissingRight(caller.Authorizer, patches);
        if (change.RefusalFor(mayWrite: missing is null) is { } invalid)
            return (null, done with { Outcome = CommandOutcome.Refused, Refusal = invalid });
        if (change.Kind is not { } kind)
            return (null, done);
        if (caller is not null && kind.Rights == EntryRights.ServersOnly)
            throw new PermissionDeniedException("Permission denied: only writeable by controller");
        caller?.RefuseIfMissing(missing);
        if (ProxyPatch.FirstProblem(patches, patchProblem) is { } broken)
            return (null, done with { Outcome = CommandOutcome.Refused, Refusal = broken });
        if (change.Intention is { } intention)
            return (intention.Changes(root.ConfigEntries) ? Encode(intention, caller) : null, done);

        EntryRecord? stored = root.ConfigEntries.Find(kind.Name, change.Name);
        if (caller is not null && change.Entry?.NewlyUnusable(stored?.Entry) is { } unusable)
            return (null, done with { Outcome = CommandOutcome.Refused, Refusal = unusable });
        if (caller is not null && change.Entry is JudgedEntry judged)
            judged.KeepStatusOf(stored?.Entry);
        if (change.Entry is null ? stored is null : IsSame(change.Entry, stored?.Entry, hasStatus: caller is null))
            return (null, done);
        if (change.Expected is { } expected && expected != (stored?.ModifyIndex ?? 0))
            return (null, done with { Outcome = CommandOutcome.NotApplied });
        EntryTable entries = root.ConfigEntries;
        if (EntryGraph.Refusal(entries, kind, change.Name, change.Entry, runtime.Datacenter, entries.Links, blamed) is { } conflict)
            return (null, done with { Outcome = CommandOutcome.Refused, Refusal = conflict });

        long checkedAt = entries.Index;
        return (change.Entry is null
            ? Encode(new DeleteEntry(kind.Name, change.Name, checkedAt), caller)
            : Encode(new SetEntry(EntryRecord.Of(change.Entry), checkedAt), caller), done);
    }

    /// <summary>An entry with the same name in another case is replaced, so the caller needs the right to that name, too.</summary>
    private static AclRight? MissingRight(EntryKind kind, string name, ConfigEntry? written, Authorizer rights, StateRoot root) =>
        EntryAccess.MissingWrite(rights, kind.Name, name, written)
        ?? (root.ConfigEntries.Find(kind.Name, name) is { } stored && stored.Name != name ? EntryAccess.MissingWrite(rights, kind.Name, stored.Name, null) : null);

    private static bool IsSame(ConfigEntry wanted, ConfigEntry? stored, bool hasStatus) =>
        stored is not null && wanted.Kind.Encode(wanted, hasStatus).AsSpan().SequenceEqual(stored.Kind.Encode(stored, hasStatus));

    private static CommandBuffer Encode<T>(T command, Caller? caller) where T : IClientCommand<T> =>
        caller is null ? command.Encode() : command.EncodeFor(caller.AccessorId);
}
