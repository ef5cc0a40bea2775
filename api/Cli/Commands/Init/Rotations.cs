using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The steps that replace a secret: both are valid until every live member uses the new one.</summary>
internal static class Rotations
{
    private const string Keyring = "/v1/operator/keyring";

    /// <summary>Refuses to begin with a member of which it would never learn that it has a new secret.</summary>
    public static void NeedReports(Change change, IEnumerable<ListedMember> members)
    {
        string[] silent = [.. members.Where(each => !change.IsAway(each) && each.Secrets.Length == 0).Select(static each => each.Name)];
        if (silent.Length > 0)
        {
            throw new IOException($"These members do not report which secrets they use: {CliOutput.Plain(string.Join(", ", silent))}. "
                + "Upgrade them, and keep auto_reload_config on. Or leave them out with -skip.");
        }
    }

    public static async Task AddGossipKeyAsync(Change change)
    {
        string Key() => change.Journal.Kept("gossip-key", NewCluster.NewGossipKey);
        async Task<string?> SendAsync(HttpMethod method, string key) =>
            (await change.Api.SendAsync(method, Keyring, Encoding.UTF8.GetBytes($$"""{"Key": "{{key}}"}"""))).Error;
        async Task<string?> UseAsync() => await SendAsync(HttpMethod.Post, Key()) ?? await SendAsync(HttpMethod.Put, Key());

        change.Add("Install a new gossip key on all members, and use it", () => change.UntilAsync(UseAsync));
        change.Add("Write the gossip key into all files", () => change.SpreadAsync(
            (_, _, text) => AgentFile.Set(text, "encrypt", $"\"{Key()}\""), member => member.Uses(Key())));
        change.Add("Remove all other gossip keys", () => change.UntilAsync(async () =>
        {
            // A member may have returned meanwhile.
            string? error = await UseAsync();
            HashSet<string> keys = [];
            foreach (JsonElement pool in error is null ? (await change.Api.GetAsync(Keyring)).Elements() : [])
                keys.UnionWith(pool.Field("Keys").Members().Select(static key => key.Name));
            foreach (string old in keys.Except([Key()]))
                error ??= await SendAsync(HttpMethod.Delete, old);
            return error;
        }));
        change.Remedy += "\nOn those that were down, delete /opt/consul/serf/*.keyring before the next start.";
        if (await IsFederatedAsync(change))
            change.Notes.Add("The other datacenters use the new gossip key, too. Put it into their files.");
    }

    /// <summary>Replaces the tokens that all agents share, or all of the directory.</summary>
    public static void AddTokens(Change change, bool isForAll)
    {
        (ClusterDirectory directory, ClusterApi api) = (change.Directory, change.Api);
        List<InitialToken> shared = [directory.Token(NewCluster.ClientsToken), directory.Token("dns")];
        Dictionary<string, string> successors = [];
        change.Add(isForAll ? "Create a successor for each token of init" : "Create new tokens for clients and DNS", async () =>
        {
            foreach (InitialToken token in isForAll ? directory.Tokens : shared)
            {
                string old = change.Journal.Kept($"old-{token.Name}", () => token.Secret);
                successors[old] = change.Journal.Kept($"new-{token.Name}", NewCluster.NewSecret);
                await api.CreateAsync(new(token.Name, successors[old], token.Rules), old);
            }

            directory.Retire(successors.Keys);
        });
        change.Add("Write the tokens into all files, and wait until the members use them", () =>
        {
            foreach (string file in (string[])[ManagementToken, MetricsToken])
            {
                if (successors.TryGetValue(directory.Read(file), out string? next))
                    Write(directory.PathOf(file), next + "\n");
            }

            api.Token = isForAll ? directory.Read(ManagementToken) : api.Token;
            HashSet<string> old = [.. successors.Keys.Select(SecretsTag.MarkOf)];
            return change.SpreadAsync(
                (_, _, text) => string.Join('"', text.Split('"').Select(part => successors.GetValueOrDefault(part, part))),
                member => member.Secrets.Length > 0 && !old.Overlaps(member.Secrets.Split(',')));
        });
        change.Add("Delete the old tokens", async () =>
        {
            await api.DeleteAsync(successors.Keys);
            HashSet<string> dead = [.. directory.Retired.Select(SecretsTag.MarkOf)];
            foreach (ListedMember member in (await api.MembersAsync()).Where(member => dead.Overlaps(member.Secrets.Split(','))))
                change.Missed.TryAdd(member.Name, "has missed an earlier rotation");
        });
        if (isForAll)
            change.Notes.Add($"Give Prometheus the new {change.Shown}/{MetricsToken}.");
    }

    public static async Task AddAuthorityAsync(Change change, bool onlyPrepares)
    {
        if (await IsFederatedAsync(change))
            throw new IOException("Other datacenters trust this CA, and would lose contact. Replace it by hand: see the runbook Rotate.");
        (ClusterDirectory directory, TimeProvider time) = (change.Directory, change.Io.Time);
        foreach (ListedMember member in (await change.Api.MembersAsync()).Where(static member => member.IsAlive && member.IsServer))
        {
            if (change.IsAway(member) || !directory.Servers.Exists(server => server.Node == member.Name && server.Is(member.Address)))
            {
                throw new IOException($"The server {member.Name} would lose contact with the others: it is skipped, or {change.Shown} "
                    + $"does not have it at {member.Address}. Correct that, or stop the server.");
            }
        }

        (string old, string next, string key) = ("", "", "");
        change.Add("Make a new CA, and wait until all members trust both", () =>
        {
            old = change.Journal.Kept("old-ca", () => FirstIn(directory.Read(Authority)));
            string both = change.Journal.Kept("new-ca", () => directory.Read(NextAuthority) is [_, ..] made ? made : NewAuthority(time));
            (next, key) = (FirstIn(both), Without(both, FirstIn(both)));
            Write(directory.PathOf(NextAuthority), both);
            Write(directory.PathOf(Authority), $"{old}\n{next}\n");
            return change.SpreadAsync((_, file, text) => file == Trusted ? $"{Without(text, next)}{next}\n" : text,
                member => member.Uses(next));
        });
        change.Notes.Add($"Give {change.Shown}/{Authority} to Prometheus and other callers of port 8501."
            + (onlyPrepares ? $" Then run: {change.Io.ProgramName} rotate ca -dir={change.Shown}" : ""));
        if (onlyPrepares)
            return;
        change.Add("Give the servers certificates of the new CA", async () =>
        {
            using X509Certificate2 root = X509Certificate2.CreateFromPem(next, key), former = X509Certificate2.CreateFromPem(old);
            Dictionary<string, string> pairs = directory.Servers.ToDictionary(static server => server.Node,
                server => Renewed(root, Path.Join(server.Folder, KeyPair), time));
            await change.SpreadAsync((agent, file, text) => file == KeyPair && agent is { IsServer: true } ? pairs[agent.Node] : text,
                member => member.Uses(next) && !member.Uses(former.Subject));
        });
        change.Add("Remove the old CA", async () =>
        {
            await change.SpreadAsync((_, file, text) => file == Trusted ? $"{Without(Without(text, old), next)}{next}\n" : text,
                member => member.Uses(next) && !member.Uses(old));
            Write(directory.PathOf(AuthorityKey), key);
            Write(directory.PathOf(Authority), next + "\n");
            File.Delete(directory.PathOf(NextAuthority));
        });
    }

    public static async Task<bool> IsFederatedAsync(Change change) =>
        (await change.Api.GetAsync("/v1/catalog/datacenters")).GetArrayLength() > 1;

    private static string NewAuthority(TimeProvider time)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 root = AgentAuthority.CreateRoot(key, "", [], time, AgentAuthority.DefaultDays);
        return $"{root.ExportCertificatePem()}\n{key.ExportECPrivateKeyPem()}\n";
    }

    private static string FirstIn(string bundle)
    {
        using var first = X509Certificate2.CreateFromPem(bundle);
        return first.ExportCertificatePem();
    }

    private static string Without(string bundle, string certificate) =>
        $"{bundle.ReplaceLineEndings("\n").TrimEnd()}\n".Replace(certificate + "\n", "", StringComparison.Ordinal).TrimStart();
}
