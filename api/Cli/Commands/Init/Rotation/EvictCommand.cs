using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>evict (cli 13.2).</summary>
internal sealed class EvictCommand() : ChangeCommand(hasOut: true)
{
    public override string Usage => "evict [options] NODE";

    public override string Description => """
        Shuts a stolen host out of a cluster. Block the host in your firewall first: a member receives each new gossip
        key. The command removes the node, deletes its tokens, and replaces the secrets in its files. Finally, it lists
        the risks that remain. After an interruption, or exit code 3 with -out, run the same command again.
        """;

    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation) => call.Arguments is [{ Length: > 0 } node]
        ? ChangeAsync(call, $"evict {Word(node)}", change => PlanAsync(change, node), cancellation)
        : Task.FromResult(call.Io.Fail("Name one node, as the command members lists it."));

    private static async Task PlanAsync(Change change, string name)
    {
        (ClusterDirectory? directory, ClusterApi api) = (change.Folder as ClusterDirectory, change.Api);
        KnownAgent? agent = directory?.Agents.Concat(directory.Removed).FirstOrDefault(each => each.Is(name));
        await AskedAgent.RefuseEvictedAsync(change, name, [agent?.Address], hasAsked: false);
        List<ListedMember> members = await change.ConnectAsync(avoided: name);
        ListedMember? member = (await api.MembersAsync(withLeft: true))
            .Find(each => each.Name.Equals(agent?.Node ?? name, StringComparison.OrdinalIgnoreCase));
        if (change.WasDone && member is null)
        {
            Repairs.AddForRepeat(change);
            return;
        }

        await change.Others.NeedPrimaryAsync();
        change.Others.MayBeSilent = true;
        // It gets no files even if it returns.
        string node = change.Evicted = member?.Name ?? agent?.Node ?? name;
        JsonElement listed = await api.GetAsync($"/v1/catalog/node/{Uri.EscapeDataString(node)}");
        if (agent is null && member is null && listed.ValueKind == JsonValueKind.Null && change.Journal.Command.Length == 0)
            throw new IOException(await MissingNode.ExplainAsync(change, node));
        string?[] addresses = [member?.Address, agent?.Address];
        await AskedAgent.RefuseEvictedAsync(change, node, addresses, hasAsked: true);
        if (members.Find(each => each.IsAlive && addresses.Contains(each.Address)) is { } alive)
        {
            throw new IOException($"{alive.Name} is still alive, and would receive the new gossip key. Block {alive.Address} for all "
                + "machines, and run this again when the command members shows it as failed.");
        }

        bool isServer = agent is { IsServer: true } || member is { IsServer: true } || change.Journal.Find("role") == "server";
        if (isServer && directory is not null && agent is null)
            throw new IOException($"{change.Shown} lacks the server {node}. Run: {change.Io.ProgramName} init -adopt");
        change.NeedReports(members, writesTokens: !isServer);
        // What it has reported is gone with the member.
        string Reported(string part, string? now) => change.Journal.Find(part) is [_, ..] kept ? kept : now ?? "";
        var used = new UsedSecrets(Reported("marks", member?.Secrets.Marks), Reported("tokens", member?.Secrets.Details))
        {
            Held = Reported("holdings", member?.Secrets.Held),
        };
        string own = NewCluster.AgentToken(node, "").Name;
        HashSet<string> stolen = change.Journal.Find("stolen") is [_, ..] marks ? [.. marks.Split(',')] :
        [
            .. used.Tokens.Values, .. (await api.TokensAsync()).Where(token => token.Nodes.Contains(node) || token.IsOfInit(own)
                || token.Secret == agent?.Token.Secret).Select(static token => token.Mark),
            .. directory is { IsAdopted: false } ? [] : Unreported(change, members, new(node, "", IsAlive: false, used)),
        ];
        long newest = 0;
        change.Add($"Delete the tokens of the node {node}", async () =>
        {
            change.Journal.Kept("role", () => isServer ? "server" : "client");
            change.Journal.Kept("marks", () => used.Marks);
            change.Journal.Kept("tokens", () => used.Details);
            change.Journal.Kept("holdings", () => used.Held);
            change.Journal.Kept("stolen", () => $"{string.Join(',', stolen)},");
            change.Journal.Kept("services", () => string.Join(", ", listed.Field("Services").Members()
                .Select(static service => service.Value.Text("Service")).Except(["consul"])));
            List<LiveToken> live = await api.TokensAsync();
            newest = long.Parse(change.Journal.Kept("newest", () => $"{StolenTokens.NewestOf(live)}"), CultureInfo.InvariantCulture);
            IEnumerable<string> known = isServer ? StolenTokens.UpTo(newest, live).Select(static token => token.Mark) : used.HeldTokens;
            change.Fates.NoteStolen(stolen.Union(known), node);
            change.Fates.Save();
            await DeleteTokensAsync(change, agent, stolen);
        });
        if (isServer)
            await AddServerAsync(change, agent, members);
        await new TokenRotation(change, isForAll: isServer) { Stolen = stolen }.AddAsync();
        change.Add($"Remove {node} from the members and the catalog", async () =>
        {
            if ((await api.MembersAsync()).Exists(each => each.Name == node && each.IsAlive))
                throw new IOException($"{node} is alive again, and would receive the new gossip key. Block it for all machines.");
            if ((await api.TokensAsync()).Find(token => stolen.Contains(token.Mark)) is { } left)
                throw new IOException($"{node} has the token with the accessor {left.Accessor}, which still works.");
            if (isServer && await api.IsFederatedAsync())
                await change.UntilAsync(() => LifeInWanAsync(change, node));
            await ServerChanges.ForgetAsync(change, node);
            await api.WriteAsync(HttpMethod.Put, "/v1/catalog/deregister", new JsonObject { ["Node"] = node });
            change.Notes.InsertRange(0, await RemainingRisks.OfAsync(change, used, change.Journal.Find("services"), isServer, newest));
        });
        if (!await GossipRotation.TryAddAsync(change))
            change.Notes.Add("Gossip is not encrypted, so only the firewall keeps it from joining.");
    }

    /// <summary>Returns a complaint while the WAN pool counts a server as alive. That pool is slower, and also gets the new key.</summary>
    private static async Task<string?> LifeInWanAsync(Change change, string node)
    {
        async Task<List<ListedMember>> ListAsync(string target) => ClusterApi.MembersIn(await change.Api.GetAsync(target));
        List<ListedMember> pool = await ListAsync("/v1/agent/members?wan=1");
        // A client agent is in no such pool, but it can ask the servers of other datacenters.
        if (pool.Count == 0)
            pool = await change.Others.AskEachAsync(datacenter => ListAsync($"{ClusterApi.In(datacenter, "/v1/internal/members")}&wan=1"));
        string name = $"{node}.{await change.Others.OwnAsync()}";
        return pool.Exists(each => each.Name == name && each.IsAlive)
            ? $"{node} is still alive in the WAN pool, and would receive the new gossip key. Block it for the servers of all datacenters. "
                + "They notice that within three minutes."
            : null;
    }

    /// <summary>What a host may have beyond its report: the tokens of its last files, and those that clients share.</summary>
    private static IEnumerable<string> Unreported(Change change, List<ListedMember> members, ListedMember evicted) =>
        UsedSecrets.TokenNames.Select(name => (change.Folder as OutFolder)?.TokenOf(evicted, name)).OfType<string>()
            .Select(UsedSecrets.MarkOf).Concat(
                from mark in members.Where(static each => !each.IsServer).SelectMany(static each => each.Secrets.Tokens.Values).Distinct()
                where members.Where(each => each.Secrets.Details.Contains(mark, StringComparison.Ordinal)).Skip(1).Any()
                select mark);

    private static async Task AddServerAsync(Change change, KnownAgent? agent, List<ListedMember> members)
    {
        if (agent is null)
        {
            change.Add($"Remove {change.Evicted} from Raft and gossip", () => ServerChanges.ForgetAsync(change, change.Evicted));
        }
        else
        {
            await ServerChanges.AddRemovalAsync(change, agent);
            ServerChanges.AddUpdates(change);
        }

        // With its certificate, it could read new tokens.
        if (await change.Api.IsFederatedAsync())
            change.Notes.Add("Its server certificate stays valid, because other datacenters share the CA. Replace the CA by hand.");
        else if (!members.Exists(static member => member.IsServer && member.Secrets.HasCertificateFile))
            change.Notes.Add("The servers have no certificates, so only the firewall keeps it from acting as one.");
        else
            await new AuthorityRotation(change).AddAsync(onlyPrepares: false);
    }

    /// <summary>Deletes the tokens that no other member uses. Shared ones first get successors.</summary>
    private static async Task DeleteTokensAsync(Change change, KnownAgent? agent, HashSet<string> stolen)
    {
        (string node, ClusterDirectory? directory) = (change.Evicted, change.Folder as ClusterDirectory);
        HashSet<string> shared =
            [.. (await change.EverywhereAsync()).SelectMany(static each => each.Secrets.AllTokens), UsedSecrets.MarkOf(change.Api.Token)];
        List<LiveToken> live = await change.Api.TokensAsync();
        string own = NewCluster.AgentToken(node, "").Name;
        List<InitialToken> listed = directory?.Tokens.FindAll(token => token.Name != own) ?? [];
        string[] secrets = [.. live.Where(token => stolen.Contains(token.Mark) && !shared.Contains(token.Mark)
            && !listed.Exists(each => each.Secret == token.Secret || token.IsOfInit(each.Name))).Select(static token => token.Secret)];
        change.Folder.Retire(secrets);
        await change.Api.DeleteAsync(secrets);
        (change.Folder as OutFolder)?.Remove(node);
        if (agent is not { IsServer: false })
            return;
        await change.Api.DeleteWithPolicyAsync(agent.Token);
        directory!.Remove(agent);
    }
}
