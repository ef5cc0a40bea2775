using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Doctor;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>The steps that replace the gossip key. The old ones are valid until every live member has the new one in its files.</summary>
internal static class GossipRotation
{
    private const string Keyring = "/v1/operator/keyring";

    /// <summary>False if gossip is not encrypted.</summary>
    public static async Task<bool> TryAddAsync(Change change)
    {
        if (!await change.Api.IsEncryptedAsync())
            return false;
        // The keyring changes in all datacenters.
        change.NeedReports(await change.Others.MembersAsync());
        change.Judged.Add(Topics.Encryption);
        string Key() => change.Journal.Kept("gossip-key", NewCluster.NewGossipKey);
        async Task<string?> SendAsync(HttpMethod method, string key) =>
            (await change.Api.SendAsync(method, Keyring, Encoding.UTF8.GetBytes($$"""{"Key": "{{key}}"}"""))).Error;
        async Task<string?> UseAsync() => await SendAsync(HttpMethod.Post, Key()) ?? await SendAsync(HttpMethod.Put, Key());
        Task SpreadAsync() => Repairs.SpreadGossipKeyAsync(change, Key(), member => member.Secrets.Uses(Key()));

        // Ends when the keyrings show no other key. A member may have returned meanwhile.
        async Task<string?> RemoveOthersAsync()
        {
            if (await UseAsync() is { } unused)
                return unused;
            using JsonDocument? pools = (await change.Api.SendAsync(HttpMethod.Get, Keyring)).ReadJson(out string? error);
            HashSet<string> others = [];
            foreach (JsonElement pool in pools?.RootElement.Elements() ?? [])
                others.UnionWith(pool.Field("Keys").Members().Select(static key => key.Name).Except([Key()]));
            foreach (string old in others)
                error ??= await SendAsync(HttpMethod.Delete, old);
            return error ?? (others.Count > 0 ? "A keyring still has an old key." : null);
        }

        change.Add("Install a new gossip key on all members, and use it", () => change.UntilAsync(UseAsync));
        change.Add("Write the gossip key into all files", SpreadAsync);
        change.Add("Remove all other gossip keys", async () =>
        {
            await change.UntilAsync(RemoveOthersAsync);
            await SpreadAsync();
        });
        change.Report.Remedy += "\nOn those that were down, delete serf/*.keyring in the data directory before the next start. "
            + "After a move from Consul, serf is in praetor-move there.";
        return true;
    }
}
