namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// The datacenters that a rotation of this folder has left out, until they catch up. The cluster cannot tell them, and forgets their
/// servers after some days. A line is DC, or "DC key" if it has missed a gossip key, or "DC ADDRESS NODE" for one of its servers.
/// </summary>
internal sealed class LeftOut(WorkFolder folder)
{
    private const string FileName = "left-out";

    public List<string> Datacenters => [.. Entries.Select(static words => words[0]).Distinct()];

    private IEnumerable<string[]> Entries => folder.Lines(FileName).Select(static line => line.Split(' '));

    public bool HasMissedKey(string datacenter) => folder.Lines(FileName).Contains($"{datacenter} key");

    public List<ListedMember> ServersOf(string datacenter) =>
    [
        .. from words in Entries
           where words.Length == 3 && words[0] == datacenter
           select ListedMember.AwayServer(datacenter, node: words[2], address: words[1]),
    ];

    public void Add(string datacenter) => folder.AddLines(FileName, [datacenter]);

    /// <summary>Notes that it misses a gossip key. The servers take the place of those that were noted before.</summary>
    public void AddMissedKey(string datacenter, List<ListedMember> servers) => Replace(datacenter,
    [
        $"{datacenter} key",
        .. servers.Select(static server => $"{server.Datacenter} {server.Address} {server.Node}"),
    ]);

    public void Remove(string datacenter) => Replace(datacenter, []);

    private void Replace(string datacenter, string[] lines)
    {
        string[] all = [.. folder.Lines(FileName).Where(line => line.Split(' ')[0] != datacenter), .. lines];
        if (all.Length > 0)
            ClusterFiles.Write(folder.PathOf(FileName), string.Join('\n', all) + "\n");
        else
            File.Delete(folder.PathOf(FileName));
    }
}
