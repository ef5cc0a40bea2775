namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>Explains that the asked datacenter lacks a node, and looks for it in the others.</summary>
internal static class MissingNode
{
    /// <param name="change">The eviction.</param>
    /// <param name="name">NODE, or NODE.DATACENTER.</param>
    public static async Task<string> ExplainAsync(Change change, string name)
    {
        bool Is(string other) => other.Equals(name, StringComparison.OrdinalIgnoreCase);
        string program = change.Io.ProgramName;
        List<ListedMember> found = (await change.Others.MembersAsync()).FindAll(each => Is(each.Node) || Is(each.Name));
        if (found is [ListedMember first, ..])
        {
            string node = CliOutput.Plain(first.Node);
            string places = CliOutput.Plain(string.Join(" and of ", found.Select(static each => each.Datacenter)));
            string way = change.Folder is OutFolder
                ? $"{program} evict {node} -http-addr=AGENT -out=FOLDER, with an agent and the folder of that datacenter."
                : $"{program} evict {node} -dir=DIRECTORY, with the directory of that datacenter.\n"
                    + $"If it has none, first run {program} init -adopt -dir=DIRECTORY -http-addr=AGENT, with one of its agents.";
            return $"{node} is a node of {places}. Evict it there: {way}";
        }

        if ((await change.Api.MembersAsync(withLeft: true)).Find(each => Is($"{each.Name}.{each.Datacenter}")) is { } own)
            return $"A node of this datacenter is named without it: {program} evict {CliOutput.Plain(own.Name)}";
        string unread = change.Others.Silent.ToList() is [_, ..] silent
            ? $" It may be in a datacenter that cannot be read: {TokenHolders.Some(silent)}. Then evict it there."
            : "";
        return $"There is no node {name}.{unread} If it has left, block its host, and run rotate tokens, then rotate gossip.";
    }
}
