using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Gives clients tokens of their own nodes, in place of the shared one.</summary>
internal static class ClientTokens
{
    public const string AgentKey = HostEdit.Tokens + "agent";

    /// <summary>Returns a new secret as HCL.</summary>
    public static string NewAgentToken() => AgentFile.Quote(NewCluster.NewSecret());

    public static async Task AddAsync(Change change, string list)
    {
        ClusterDirectory directory = change.Directory;
        HashSet<string> nodes = [.. list.Split(',', StringSplitOptions.TrimEntries)];
        if (nodes.FirstOrDefault(static node => node.Length > 100 || !node.Split('.').All(ServerList.IsLabel)) is { } wrong)
            throw new FormatException($"\"{wrong}\" is no node name. Use up to 100 letters, digits, - and dots.");
        if (directory.Servers.Find(server => nodes.Any(server.Is)) is { } taken)
            throw new FormatException($"{taken.Node} is a server, and has its own token already.");
        List<ListedMember> members = await change.ConnectAsync();
        HashSet<string> known = new(members.Select(static member => member.Name), StringComparer.OrdinalIgnoreCase);
        nodes = [.. nodes.Select(node => known.TryGetValue(node, out string? spelled) ? spelled : node)];
        if (!known.IsSupersetOf(nodes))
            change.Notes.Add($"Not members yet: {string.Join(", ", nodes.Except(known))}");
        change.NeedReports(members.Where(member => nodes.Contains(member.Name)));
        await FolderProof.NeedForClientsAsync(change, members, nodes);
        Dictionary<string, string> secrets = [];
        change.Add($"Make files, token and policy for {string.Join(", ", nodes)}", async () =>
        {
            foreach (string node in nodes.Where(node => !Directory.Exists(directory.PathOf(Nodes, node))))
            {
                string text = AgentFile.Set(ClusterDirectory.TextIn(directory.PathOf(Clients)), AgentKey, NewAgentToken());
                directory.Add(directory.PathOf(Nodes, node), directory.PathOf(Clients), $"{text}\nnode_name = \"{node}\"\n", keyPair: null);
            }

            List<KnownAgent> added = directory.Agents.FindAll(agent => nodes.Contains(agent.Node));
            added.ForEach(agent => secrets[agent.Node] = agent.Token.Secret);
            await new TokenRepair(change).CreateOwnAsync(added.ConvertAll(static agent => agent.Token));
        });
        change.Add("Wait until the running clients use their tokens", () => new Spreading(change,
            member => new HostEdit { Settings = { [AgentKey] = AgentFile.Quote(secrets[member.Name]) } },
            member => !secrets.TryGetValue(member.Name, out string? own) || member.Secrets.Uses(own)).RunAsync());
        change.Notes.Add($"A new machine gets {change.Shown}/{Nodes}/NAME in place of {change.Shown}/{Clients}.");
        change.Notes.Add($"When no client needs the shared token, replace it: {change.Io.ProgramName} rotate tokens");
    }
}
