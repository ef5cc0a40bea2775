using Praetor.Core.Acl;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Restore;

/// <summary>
/// Recognizes a cluster that no client has written to (config 5.14). After the loss of all servers, agents register their services
/// again and programs take their locks again, so neither counts. A cluster that is only used for discovery looks the same, so this alone
/// never shows a loss. Pure.
/// </summary>
public static class UnusedState
{
    /// <summary>
    /// Ends the id of a restore from this cluster's own, unused archive. Any other restore counts as use, but this one brings nothing
    /// back, so it must not hide a loss.
    /// </summary>
    public const string EmptyRestoreSuffix = "-unused";

    /// <summary>True if the state has only what servers and agents write by themselves.</summary>
    /// <param name="root">The state.</param>
    /// <param name="configuredEntries">The number of entries in <c>config_entries.bootstrap</c>.</param>
    public static bool Is(StateRoot root, int configuredEntries) =>
        (root.LastRestore.Length == 0 || root.LastRestore.EndsWith(EmptyRestoreSuffix, StringComparison.Ordinal))
        && IsEmpty(root, configuredEntries);

    private static bool IsEmpty(StateRoot root, int configuredEntries)
    {
        // A secondary datacenter copies entries and global tokens from the primary.
        bool isUsedHere = root.ReplicaSources.Count > 0
            ? root.Acl.Tokens.All().Any(static token => token.IsLocal)
            : HasAclObjects(root.Acl) || HasEntries(root, configuredEntries);
        return !isUsedHere && root.Peerings.Count == 0 && !root.Queries.All().Any() && !HasKeys(root)
            && root.Catalog.Nodes().All(node => HasAgent(root.Catalog, node));
    }

    private static bool HasKeys(StateRoot root)
    {
        // Without locks and copies, only a client can have written, even if it has deleted everything since.
        if (root.Sessions.Index == 0 && root.KeyReplicas.Length == 0 && root.Kv.TableIndex > 0)
            return true;
        foreach ((ReadOnlyMemory<byte> key, Kv.KvEntry entry) in root.Kv.Scan([]))
        {
            if (entry.LockIndex == 0 && !Array.Exists(root.KeyReplicas, replica => key.Span.StartsWith(replica.Destination)))
                return true;
        }

        return false;
    }

    private static bool HasEntries(StateRoot root, int configured) => configured == 0
        ? root.ConfigEntries.Index > 0
        : root.ConfigEntries.All().Skip(configured).Any()
            || root.ConfigEntries.All().Any(static each => each.ModifyIndex > each.CreateIndex);

    /// <summary>The first leader ends its writes with the read-only policy. An operator needs the bootstrap token for a restore.</summary>
    private static bool HasAclObjects(AclTables acl) => acl.FindPolicy(AclBuiltIn.GlobalReadOnly.Id) is { } last
        && (acl.Policies.Index > last.CreateIndex || acl.Roles.Count + acl.AuthMethods.Count > 0
            || acl.Tokens.All().Any(token => token.ModifyIndex > last.CreateIndex && token.ModifyIndex != acl.BootstrapIndex));

    /// <summary>An agent may register its node before the leader adds its check.</summary>
    private static bool HasAgent(CatalogTables catalog, NodeRecord node) =>
        catalog.FindCheck(node.Name, CatalogBatch.AgentCheck) is not null || node.Meta?.ContainsKey("consul-network-segment") == true;
}
