using Praetor.Core.Doctor;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>The steps that replace the gossip key. The old ones are valid until every live member has the new one in its files.</summary>
internal static class GossipRotation
{
    /// <summary>False if gossip is not encrypted.</summary>
    public static async Task<bool> TryAddAsync(Change change)
    {
        if (!await change.Api.IsEncryptedAsync())
            return false;
        // The keyring changes in all datacenters that are not left out.
        change.NeedReports(await change.Others.MembersAsync());
        change.Judged.Add(Topics.Encryption);
        string Key() => change.Journal.Kept("gossip-key", NewCluster.NewGossipKey);
        change.Add("Install a new gossip key on all members, and use it", () => change.Keyrings.UseAsync(Key()));
        change.Add("Write the gossip key into all files", () => SpreadAsync(change, Key()));
        change.Add("Remove all other gossip keys", async () =>
        {
            await change.Keyrings.RemoveOthersAsync(Key());
            await SpreadAsync(change, Key());
        });
        change.Report.Remedy += "\nOn those that were down, delete serf/*.keyring in the data directory before the next start. "
            + "After a move from Consul, serf is in praetor-move there.";
        return true;
    }

    public static Task SpreadAsync(Change change, string key) =>
        Repairs.SpreadGossipKeyAsync(change, key, member => member.Secrets.Uses(key));
}
