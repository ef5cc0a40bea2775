using System.Text;
using Praetor.Api.Client;
using Praetor.Core.Consensus;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Archives;
using Praetor.Storage;

namespace Praetor.Api.Migration;

/// <summary>Gives a Praetor cluster the state of the source and the mark of the run, in one conditional restore.</summary>
internal static class StateWrite
{
    /// <summary>Returns how many keys of the source were sent. Null if the target has changed since it was read; nothing is written then.</summary>
    /// <exception cref="MigrationException">The target refuses the archive, or does not answer.</exception>
    public static async Task<int?> TryAsync(ConsulClient client, MigrationPlan plan, CancellationToken cancellation)
    {
        (ClusterCopy source, ClusterCopy target) = (plan.Source, plan.Target);
        (LoadedState from, LoadedState to) = (source.State, target.State);
        // After a restore, indexes continue above those of both states.
        long index = Math.Max(from.Root.ClientIndex, to.Index);
        HashSet<string> digests = [.. MigrationMark.DigestsOf(from.Root), .. plan.Kept.Select(MigrationMark.DigestOf)];
        byte[] mark = new MigrationMark(from.Index, index, IsBack: false, digests).Encode(source);
        StateRoot root = from.Machine.WithKey(Encoding.UTF8.GetBytes(MigrationMark.Key), mark, index);
        KvTable? part = PartialKeys.Of(root.Kv, to.Root.Kv, (wanted, present) => from.ValueOf(wanted).Span.SequenceEqual(to.ValueOf(present).Span));
        AclTables acl = from.Import is null || from.HasAccessControl ? KeptTokens.Keep(plan.Kept, to.Root.Acl, root.Acl) : to.Root.Acl;
        root = root with { Kv = part ?? root.Kv, Acl = acl, Autopilot = plan.Autopilot };

        using FileStream archive = SpoolFile.Create();
        var meta = new ArchiveMeta(root.ClientIndex, Term: 1, source.Time.ToUnixTimeMilliseconds(), new ClusterConfiguration([]), Size: 0);
        SnapshotArchive.Write(root, from.Heap, meta, archive, cancellation, isThrottled: false);
        archive.Position = 0;
        ApiAnswer answer = await client.UploadAsync(new ApiQuery("/v1/snapshot").With("cas", target.Stamp).WithFlag("keep-keys", part is not null), archive, cancellation).ConfigureAwait(false);
        if (answer.Status == 409)
            return null;
        if (answer.Error is { } error)
            throw new MigrationException($"{error}. The target has all changes or none; it is safe to run the command again");
        // The mark is not a key of the source.
        return root.Kv.Count - 1;
    }
}
