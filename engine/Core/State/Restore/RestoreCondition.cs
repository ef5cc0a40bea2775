using System.Globalization;
using Praetor.Core.Codec;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.Restore;

/// <summary>Makes a restore a check-and-set of the whole state (http-core 8.4).</summary>
/// <param name="Stamp">The state that the caller has read.</param>
/// <param name="KeepsKeys">True if the archive has only the keys that differ from that state (<see cref="PartialKeys"/>).</param>
public sealed record RestoreCondition([Field(1)] string Stamp, [Field(2)] bool KeepsKeys)
{
    /// <summary>
    /// Changes with every restore and with every change of an object that clients write, but not with coordinates, <see cref="RunningAgents"/> or a new leader.
    /// Applying the log depends on it, so another formula needs a feature level.
    /// </summary>
    public static string StampOf(StateRoot root)
    {
        AclTables acl = root.Acl;
        ReadOnlySpan<long> tables =
        [
            root.Kv.TableIndex, root.Sessions.Index, root.Queries.Index,
            acl.Tokens.Index, acl.Policies.Index, acl.Roles.Index, acl.AuthMethods.Index, acl.BindingRules.Index,
            root.ConfigEntries.Index, root.CertificateAuthority.Index, root.Peerings.Index, root.Autopilot?.ModifyIndex ?? 0,
        ];
        (int nodes, long last) = RunningAgents.OtherNodes(root.Catalog);
        foreach (long index in tables)
            last = Math.Max(last, index);
        return string.Create(CultureInfo.InvariantCulture, $"{last}.{nodes}.{root.Catalog.VirtualIps.ManualSum()}.{root.LastRestore}");
    }

    /// <summary>True if a conditional restore replaces the whole catalog of a state, as a plain one does.</summary>
    public static bool KeepsNoNodeOf(StateRoot root) => RunningAgents.OtherNodes(root.Catalog).Count == root.Catalog.NodeCount;
}

/// <summary>Commits a restore if the state still has a stamp, and aborts it otherwise.</summary>
public sealed partial record CommitRestoreIf([Field(1)] CommitRestore Commit, [Field(2)] RestoreCondition Condition)
    : ICommand<CommitRestoreIf>
{
    public static CommandKind Kind => CommandKind.RestoreCommitIf;

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial CommitRestoreIf Read(ref FieldReader from);

    public CommandResult Apply(long index, StateBatch state)
    {
        // The plain command answers a retry and a superseded restore.
        if (state.Root.LastRestore == Commit.Id || state.Root.Staged is not { } staged || staged.Id != Commit.Id || staged.Next != Commit.Pieces)
            return Commit.Apply(index, state);
        // Earlier entries of this batch count, too.
        state.Continue(state.Commit(state.Root.Index));
        if (RestoreCondition.StampOf(state.Root) != Condition.Stamp)
        {
            StagedRestore.Drop(state);
            return new CommandResult(index, CommandOutcome.NotApplied);
        }

        if (Condition.KeepsKeys)
        {
            // The keys move to the staged state, so that the swap does not free their values.
            KvTable keys = PartialKeys.Complete(staged.Root.Kv, state.Root.Kv, state.Changes);
            state.Root = state.Root with { Kv = KvTable.Empty, Staged = staged with { Root = staged.Root with { Kv = keys } } };
        }

        StateRoot before = state.Root;
        CommandResult result = Commit.Apply(index, state);
        // The restore may have raised the index that clients see for this entry.
        RunningAgents.Keep(index - before.IndexOffset + state.Root.IndexOffset, before.Catalog, state);
        return result;
    }
}
