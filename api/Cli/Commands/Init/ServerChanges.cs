using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Codec;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Adds, replaces, readdresses and removes servers. A change first moves one folder of the directory. Then the cluster and all files
/// follow the directory's list of servers.
/// </summary>
internal static class ServerChanges
{
    private const string Autopilot = "/v1/operator/autopilot/configuration";
    private const string Peers = "/v1/operator/raft/configuration";

    public static async Task AddAsync(Change change, string hosts)
    {
        List<NewServer> added = await ReadAsync(change, hosts.Split(','), change.Directory.Servers);
        List<ListedMember> members = await change.ConnectAsync();
        await NeedKnownVotersAsync(change, added);
        await FolderProof.NeedForServersAsync(change, members, added.Select(static server => server.Node));
        added.ForEach(server => AddFolder(change, server, members));
        AddUpdates(change);
    }

    /// <summary>For a lost server. Without a successor, a new machine takes its name and address.</summary>
    public static async Task ReplaceAsync(Change change, string pair)
    {
        (KnownAgent old, string? host) = Split(change, pair);
        List<ListedMember> members = await change.ConnectAsync(avoided: old.Node);
        bool isAlive = false;
        // Gossip learns of a failure only after some seconds.
        await change.UntilAsync(async () =>
            (isAlive = (await change.Api.MembersAsync()).Exists(member => member.Name == old.Node && member.IsAlive))
            && await SignOfLossAsync(change, old) is { } problem ? $"{old.Node} is alive in gossip, but: {problem}" : null);
        if (isAlive && change.Journal.Command.Length == 0)
            throw new IOException($"{old.Node} is alive. To replace a running server, use -add-server, and then -remove-server.");
        if (host is null || old.Is(host))
        {
            NeedPresent(change, old);
            await FolderProof.NeedForServersAsync(change, members, [old.Node]);
            string keyPair = change.Directory.KeyPairOf(NewServer.Of(old), change.Io.Time);
            if (!isAlive)
                change.Add($"Remove the lost {old.Node} from Raft and gossip", () => ForgetAsync(change, old.Node));
            change.Add($"Renew the certificate of {old.Node}", () => Write(Path.Join(old.Folder, KeyPair), keyPair));
            if (change.Directory.IsAdopted)
                change.Add($"Create the tokens in the files of {old.Node}", () => CreateTokensAsync(change, old));
            change.Notes.Add(StartNote(change, NewServer.Of(old)));
            return;
        }

        List<NewServer> added = await ReadAsync(change, [host], change.Directory.Servers.FindAll(server => server.Node != old.Node));
        if (added[0].Node == old.Node)
            throw new IOException($"{host} would be the node {old.Node}, too. Use -replace-server {old.Node}, and then -readdress-server.");
        await NeedKnownVotersAsync(change, added);
        await FolderProof.NeedForServersAsync(change, members, [added[0].Node]);
        await AddRemovalAsync(change, old);
        AddFolder(change, added[0], members);
        AddUpdates(change);
    }

    /// <summary>Needs no cluster: all servers may have moved.</summary>
    public static async Task ReaddressAsync(Change change, string pair)
    {
        ClusterDirectory directory = change.Directory;
        (KnownAgent old, string? given) = Split(change, pair, mayHaveMoved: true);
        NeedPresent(change, old);
        NewServer found = await ServerList.ReadOneAsync(given ?? old.Host, GossipPools.ResolveAsync, change.Cancellation);
        string address = found.Address.ToString();
        var next = new NewServer(old.IsNamed ? old.Host : address, found.Address, old.Node);
        ServerList.Check(next, [.. directory.Servers.Where(server => server.Node != old.Node).Select(NewServer.Of)]);
        string keyPair = directory.KeyPairOf(next, change.Io.Time);
        change.Add($"Give {old.Node} a certificate for {address}, and update the directory", () =>
        {
            Write(Path.Join(old.Folder, KeyPair), keyPair);
            // Its own file is the last to lose the old address, which a repetition needs.
            directory.Edit((agent, text) => agent?.Node == old.Node ? text : AgentFile.Swap(text, old.Address, address));
            directory.Edit((_, text) => AgentFile.Swap(text, old.Address, address));
            if (Path.GetFileName(old.Folder) != next.Folder)
                ClusterDirectory.Move(old.Folder, directory.PathOf(Servers, next.Folder));
        });
        change.Notes.Add($"Copy {change.Shown}/{Servers}/{next.Folder} to {Installed} on {next.Shown}, and restart it with its data."
            + (old.IsNamed ? "" : $" Then tell the other machines: {change.Io.ProgramName} init -sync"));
    }

    public static async Task RemoveAsync(Change change, string name)
    {
        KnownAgent old = Find(change, name);
        if (change.Directory.Servers is [{ } only] && only.Node == old.Node)
            throw new IOException($"{old.Node} is the only server. Add another first.");
        List<ListedMember> members = await change.ConnectAsync(avoided: old.Node);
        await NeedKnownVotersAsync(change, []);
        if (members.Exists(member => member.Name == old.Node && !change.IsAway(member)))
            AddLeave(change, old);
        await AddRemovalAsync(change, old);
        AddUpdates(change);
        change.Notes.Add($"Its certificate is still valid. On {old.Host}, disable consul.service, and empty {Installed} and /opt/consul.");
    }

    /// <summary>
    /// Undoes what the restore of an older snapshot has done to tokens and servers, and what old files have done to hosts.
    /// </summary>
    public static async Task SyncAsync(Change change, bool isDryRun)
    {
        if (!isDryRun && change.Journal.Command is "" or "init -sync")
            await Repairs.OfServersAsync(change);
        await change.ConnectAsync(takesRetired: true);
        await NeedKnownVotersAsync(change, []);
        Repairs.Prepare(change);
        (await FolderProof.OfAsync(change, await change.EverywhereAsync())).NeedCurrent();
        // The beginning of this change hides the restore.
        string restored = await change.Journal.IsRestoredAsync() ? "yes" : "";
        change.Add("Create the tokens that the cluster lacks, and delete retired ones", async () =>
        {
            bool isRestored = change.Journal.Kept("restored", () => restored).Length > 0;
            var repair = new TokenRepair(change);
            await repair.CreateLostAsync();
            Dictionary<string, string> successors = await repair.ReplaceRevokedAsync();
            change.Api.Token = change.Directory.Token("management").Secret;
            // An agent that refuses its files of TLS takes nothing else.
            await Repairs.OfCertificatesAsync(change);
            if (change.Report.Broken.Count > 0)
                return;
            await new MemberTokens(change, successors).SpreadAsync();
            // A retired token that lives without a restore is that of an abandoned rotation.
            if (!isRestored)
                await TokenHolders.RefuseAsync(change, [], mayEditFiles: false);
            await repair.DeleteRetiredAsync();
            await Repairs.OfGossipKeyAsync(change);
            await Repairs.AfterTokensAsync(change);
            await repair.NameRevokedAsync();
        });
        AddUpdates(change, withSecrets: true);
    }

    public static async Task AddRemovalAsync(Change change, KnownAgent old)
    {
        (int voters, int alive) = (0, 0);
        foreach (JsonElement peer in (await change.Api.GetAsync(Peers)).Field("Servers").Elements())
        {
            if (!peer.IsSet("Voter") || peer.Text("Node") == old.Node)
                continue;
            voters++;
            // Gossip learns of a failure only after some seconds.
            KnownAgent? voter = change.Directory.Servers.Find(server => server.Node == peer.Text("Node"));
            alive += voter is not null && await change.Api.ProblemOfAsync(voter) is null ? 1 : 0;
        }

        if (alive <= voters / 2)
            throw new IOException($"Without {old.Node}, no majority of the voters is alive. Start or remove the failed servers first.");
        change.Add($"Remove {old.Node} from Raft and gossip, with its token and policy", async () =>
        {
            if (change.Directory.Servers.Find(server => server.Node == old.Node) is { } present)
                change.Directory.Remove(present);
            await ForgetAsync(change, old.Node);
            await change.Api.DeleteWithPolicyAsync(old.Token);
        });
    }

    /// <summary>Adds the steps that follow a new list of servers.</summary>
    /// <param name="change">The change.</param>
    /// <param name="withSecrets">True if the directory has proved to be current, so that servers get all its initial tokens.</param>
    public static void AddUpdates(Change change, bool withSecrets = false)
    {
        (ClusterDirectory directory, ClusterApi api) = (change.Directory, change.Api);
        change.Add("Update min_quorum and the policy of the clients", async () =>
        {
            // In an adopted cluster, a policy of that name may be the operator's own.
            bool isOfInit = !directory.IsAdopted || (await api.TokensAsync()).Exists(static each => each.IsOfInit(NewCluster.ClientsToken));
            if (isOfInit && await api.PolicyAsync(NewCluster.ClientsToken) is { } policy)
            {
                string rules = (string?)policy["Rules"] ?? "";
                policy["Rules"] = AgentFile.Protecting(rules, directory.Servers, directory.Removed);
                // Only the primary datacenter can write it, and that may be away.
                if ((string?)policy["Rules"] != rules)
                    await api.WriteAsync(HttpMethod.Put, $"/v1/acl/policy/{policy["ID"]}", policy);
            }

            JsonObject settings = await api.FindAsync(Autopilot) ?? throw new IOException("The management token has been deleted.");
            int count = directory.Servers.Count;
            settings["MinQuorum"] = count;
            await api.WriteAsync(HttpMethod.Put, Autopilot, settings);
            if (count % 2 == 0)
                change.Notes.Insert(0, $"{count} servers tolerate no more failures than {count - 1}. Aim for an odd number.");
        });
        change.Add("Write the list of servers into all files", () =>
        {
            (List<KnownAgent> servers, List<KnownAgent> removed) = (directory.Servers, directory.Removed);
            List<InitialToken> initial = withSecrets ? directory.Tokens : [];
            string Edited(string text, bool isServer) =>
                AgentFile.WithServers(isServer ? AgentFile.WithSecrets(text, initial) : text, isServer, servers, removed);
            directory.Edit((agent, text) => Edited(text, agent is { IsServer: true }));
            return new Spreading(change,
                member => new HostEdit { OwnFile = text => Edited(text, servers.Exists(server => server.Node == member.Name)) }).RunAsync();
        });
    }

    /// <summary>Removes a node that no longer runs from gossip and Raft. The leader may do either at the same time.</summary>
    public static Task ForgetAsync(Change change, string node) => change.UntilAsync(async () =>
    {
        change.Report.Missed.Remove(node);
        foreach (JsonElement peer in (await change.Api.GetAsync(Peers)).Field("Servers").Elements())
        {
            string target = $"/v1/operator/raft/peer?id={Uri.EscapeDataString(peer.Text("ID"))}";
            if (peer.Text("Node") == node && (await change.Api.SendAsync(HttpMethod.Delete, target)).Error is { } error)
                return error;
        }

        await change.Api.SendAsync(HttpMethod.Put, $"/v1/agent/force-leave/{Uri.EscapeDataString(node)}?prune");
        return (await change.Api.MembersAsync()).Exists(member => member.Name == node) ? $"{node} is still a member. Stop it." : null;
    });

    /// <summary>The API of a hand-made server may be open only on its own host.</summary>
    private static void AddLeave(Change change, KnownAgent server)
    {
        string text = $"Let {server.Node} leave", byHand = $"Run {change.Io.ProgramName} leave on {server.Host} yourself.";
        if (change.Api.Given is null)
        {
            change.Add(text, async () => ClusterApi.Checked(await change.Api.SendAsync(HttpMethod.Put, "/v1/agent/leave", to: server)));
            return;
        }

        RemoteFiles remote = change.Remote ?? throw new IOException($"Without ssh, {server.Node} cannot be told to leave. {byHand}");
        change.Add(text, async () =>
        {
            if (await remote.LeaveAsync(server, change.Api.Token, change.Cancellation) is { } error)
                throw new IOException($"{server.Node} has not left: {error}\n{byHand}");
        });
    }

    /// <summary>Returns why a server seems lost, or null. After a recovery by peers.json, Raft knows that before gossip.</summary>
    private static async Task<string?> SignOfLossAsync(Change change, KnownAgent server)
    {
        bool isPeer = (await change.Api.GetAsync(Peers)).Field("Servers").Elements().Any(peer => peer.Text("Node") == server.Node);
        return await change.Api.ProblemOfAsync(server) ?? (isPeer ? null : "it is no Raft peer");
    }

    private static void AddFolder(Change change, NewServer server, List<ListedMember> members)
    {
        ClusterDirectory directory = change.Directory;
        string folder = directory.PathOf(Servers, server.Folder), address = server.Address.ToString();
        if (members.Find(member => member.Name == server.Node && member.IsAlive && member.Address != address) is { } other)
            throw new IOException($"The node {server.Node} runs at {other.Address}. Choose another name, or use -readdress-server.");
        if (directory.Agents.Exists(agent => agent.Node == server.Node && !agent.IsServer))
            throw new IOException($"{server.Node} is a client. Delete its token and {change.Shown}/{Nodes}/{server.Node} first.");
        string? keyPair = Directory.Exists(folder) ? null : directory.KeyPairOf(server, change.Io.Time);
        change.Add($"Make files, certificate, token and policy for {server.Shown}", () =>
        {
            if (!Directory.Exists(folder))
            {
                KnownAgent model = directory.Servers[0];
                string text = ClusterDirectory.TextIn(model.Folder).Replace(NewCluster.Title(model.Host), NewCluster.Title(server.Host));
                text = AgentFile.Set(text, "node_name", AgentFile.Quote(server.Node));
                text = AgentFile.Set(text, ClientTokens.AgentKey, ClientTokens.NewAgentToken());
                text = AgentFile.Swap(text, model.Address, address);
                directory.Add(folder, model.Folder, text, keyPair);
            }

            return CreateTokensAsync(change, directory.Servers.First(each => each.Folder == folder));
        });
        change.Notes.Add(StartNote(change, server));
    }

    /// <summary>An adopted directory has new secrets for the tokens that the cluster lacked.</summary>
    private static Task CreateTokensAsync(Change change, KnownAgent server) => new TokenRepair(change)
        .CreateOwnAsync(change.Directory.IsAdopted ? [server.Token, change.Directory.Token(AgentTokens.Dns)] : [server.Token]);

    private static string StartNote(Change change, NewServer server) =>
        $"Copy {change.Shown}/{Servers}/{server.Folder} to {Installed} on {server.Host}, and start it with an empty /opt/consul.";

    /// <summary>A server that the directory has already passes, so that a command can be repeated.</summary>
    private static async Task<List<NewServer>> ReadAsync(Change change, string[] hosts, List<KnownAgent> present)
    {
        List<NewServer> all = present.ConvertAll(NewServer.Of), read = [];
        foreach (string host in hosts)
        {
            NewServer server = await ServerList.ReadOneAsync(host.Trim(), GossipPools.ResolveAsync, change.Cancellation);
            if (!all.Exists(each => each.Host == server.Host))
                all.Add(ServerList.Check(server, all));
            read.Add(all.First(each => each.Host == server.Host));
        }

        return read;
    }

    /// <summary>Otherwise min_quorum would be wrong.</summary>
    private static async Task NeedKnownVotersAsync(Change change, List<NewServer> added)
    {
        List<NewServer> known = [.. change.Directory.Servers.Concat(change.Directory.Removed).Select(NewServer.Of), .. added];
        foreach (JsonElement peer in (await change.Api.GetAsync(Peers)).Field("Servers").Elements())
        {
            IPAddress address = GoAddress.ParseEndPoint(peer.Text("Address")).Address;
            if (peer.IsSet("Voter") && !known.Exists(server => server.Node == peer.Text("Node") || server.Address.Equals(address)))
            {
                throw new IOException($"The cluster has the server {peer.Text("Node")}, and {change.Shown} does not. Use the newest "
                    + $"copy of the directory. If you have added it by hand, run: {change.Io.ProgramName} init -adopt");
            }
        }
    }

    private static void NeedPresent(Change change, KnownAgent server)
    {
        if (!change.Directory.Servers.Exists(each => each.Node == server.Node))
            throw new IOException($"{server.Node} has been removed. Use -add-server.");
    }

    /// <summary>Reads OLD or OLD=NEW.</summary>
    private static (KnownAgent Old, string? Next) Split(Change change, string pair, bool mayHaveMoved = false) =>
        pair.Split('=', 2) is not [var name, var next] ? (Find(change, pair), null)
        : (Find(change, mayHaveMoved && GoAddress.TryParse(name, out _) && !Has(change, name) && Has(change, next) ? next : name), next);

    private static bool Has(Change change, string name) => change.Directory.Servers.Exists(server => server.Is(name));

    private static KnownAgent Find(Change change, string name) =>
        change.Directory.Servers.Concat(change.Directory.Removed).FirstOrDefault(server => server.Is(name)) ?? throw new IOException(
            $"{name} is no server of {change.Shown}. It has: "
            + string.Join(", ", change.Directory.Servers.Select(static each => each.Host)));
}
