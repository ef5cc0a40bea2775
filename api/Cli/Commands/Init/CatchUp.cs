using System.Text.Json;
using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Client;
using Praetor.Core.Doctor;
using static Praetor.Api.Cli.Commands.Init.OtherDatacenters;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Notes the datacenters that a rotation leaves out, and serves one that -also names. If it lacks the gossip key, its servers first get
/// that into their files, and rejoin the WAN pool with it. Their LAN pool keeps its old key meanwhile, and so keeps working.
/// </summary>
internal sealed class CatchUp(Change change)
{
    private const string Restart =
        "On each of its servers in turn, delete serf/remote.keyring in the data directory, and restart. Keep serf/local.keyring.";

    private readonly HashSet<string> _noted = [];

    /// <summary>The named datacenters whose servers have just got the key into their files.</summary>
    private readonly HashSet<string> _keyed = [];

    /// <summary>The servers that need the operator, with the reason. They must not hold up the later steps.</summary>
    private readonly Dictionary<string, string> _unserved = [];

    /// <summary>Returns why a rotation does not begin.</summary>
    public static string RefusalOf(Change change, string datacenter)
    {
        string skip = $"-skip='{AllOf(datacenter)}'";
        string way = change.Journal.Command.Length > 0 ? $"Finish this change with {skip}."
            : $"Leave it out again with {skip}, or first run: {CommandFor(change, datacenter)}";
        return CliOutput.Plain($"{datacenter} has missed an earlier rotation. {way}");
    }

    /// <summary>Checks the names of -also, and returns a step for each datacenter among them.</summary>
    public async Task<List<ChangeStep>> PlanAsync()
    {
        if (change.Also.Count == 0)
            return [];
        if (change.IsRotation)
            throw new IOException("-also serves those that have missed a change. Add it to init -sync, or to a repeat with -out.");
        if (WholeIn(change.Also.Intersect(change.Skipped)) is [var both, ..])
            throw new IOException($"{both} is named by -also and by -skip.");
        List<ListedMember> members = await change.EverywhereAsync();
        List<string> named = WholeIn(change.Also);
        if (change.Also.Except(named.Select(AllOf)).Except(members.Select(static member => member.Name)).FirstOrDefault() is { } unknown)
        {
            throw new IOException(change.Others.Missed.FirstOrDefault(name => unknown.EndsWith($".{name}", StringComparison.Ordinal))
                is { } away ? $"The members of {away} cannot be read. First run: {CommandFor(change, away)}"
                : $"{unknown} is no member. Set its host up as a new one.");
        }

        List<ChangeStep> steps = [];
        foreach (string datacenter in named)
        {
            if (datacenter == await change.Others.OwnAsync())
                throw new IOException($"{datacenter} is this datacenter. Give -also the names of its members.");
            List<ListedMember> live = members.FindAll(member => member.Datacenter == datacenter && !change.IsAway(member));
            List<ListedMember> hosts = live.Count > 0 ? live : await NeedServersAsync(datacenter);
            string names = TokenHolders.Some(hosts.ConvertAll(static host => host.Name));
            steps.Add(new($"Let {datacenter} catch up: {names}", () => ServeAsync(datacenter)));
        }

        return steps;
    }

    /// <summary>Writes down those that a rotation has left out so far. It must precede the steps that they miss.</summary>
    public async Task NoteAsync()
    {
        foreach (string mended in change.Others.Mended.Except(_noted))
            change.LeftOut.Remove(mended);
        if (!change.IsRotation)
            return;
        // One that is noted already may have left the WAN pool since.
        foreach (string datacenter in change.Others.Missed.Union(change.LeftOut.Datacenters).Where(OutFolder.IsName).Where(_noted.Add))
        {
            if (change.Judged.Contains(Topics.Encryption))
                change.LeftOut.AddMissedKey(datacenter, await ServersOfAsync(datacenter));
            else
                change.LeftOut.Add(datacenter);
        }
    }

    /// <summary>Forgets those that have caught up, and tells how the others can.</summary>
    public void End()
    {
        foreach (string served in WholeIn(change.Also).Except(change.Others.Missed))
            change.LeftOut.Remove(served);
        foreach (string datacenter in change.Others.Missed.Intersect(change.LeftOut.Datacenters).Union(_keyed))
            change.Report.Ways.AddRange(WayOf(datacenter).Select(CliOutput.Plain));
        foreach ((string server, string reason) in _unserved)
            change.Report.Broken[server] = reason;
        foreach (string silent in change.Others.Silent.Where(_ => change.Evicted.Length > 0))
            change.Report.Broken[AllOf(silent)] = "it has not got the new secrets, and the stolen ones may still work there";
    }

    private static string CommandFor(Change change, string datacenter)
    {
        string command = change.Folder is OutFolder ? change.Folder.Lines(ClusterFiles.Done).LastOrDefault(change.Command) : "init -sync";
        return $"{change.Io.ProgramName} {command} -also='{AllOf(datacenter)}' {change.Place}";
    }

    private string[] WayOf(string datacenter)
    {
        string command = CommandFor(change, datacenter);
        if (!_keyed.Contains(datacenter) && !change.LeftOut.HasMissedKey(datacenter))
            return [$"{datacenter} gets new tokens only when you name it. When it answers, run: {command}"];
        string[] first = _keyed.Contains(datacenter) ? [] : [$"Run: {command}"];
        string[] copy = change.Folder is OutFolder ? [$"Give its servers their files from {change.Shown}/{OutFolder.Hosts}."] : [];
        string[] steps =
        [
            .. first,
            .. copy,
            Restart,
            $"When members -wan shows them as alive, run: {command}",
        ];
        return
        [
            $"{datacenter} keeps the old secrets, and is cut off until you name it. Block any stolen host there, start its agents, and:",
            .. steps.Select(static (step, at) => $"  {at + 1}. {step}"),
        ];
    }

    /// <summary>Gives a datacenter the gossip key. The later steps give it the tokens, as to any that answers.</summary>
    private async Task ServeAsync(string datacenter)
    {
        List<ListedMember> members = (await change.Others.MembersAsync()).FindAll(member => member.Datacenter == datacenter);
        // One that has only missed tokens may have gossip keys of its own.
        bool mayLackKey = change.LeftOut.HasMissedKey(datacenter) || !change.LeftOut.Datacenters.Contains(datacenter);
        if (!mayLackKey || await change.Keyrings.CurrentAsync() is not { } key)
        {
            if (members.Count == 0 && !change.Others.Missed.Contains(datacenter))
                change.Others.Miss(datacenter, "its servers have left");
            return;
        }

        if (members.Count == 0 || await change.Keyrings.IsMuteInWanAsync(datacenter))
        {
            await GiveServersAsync(datacenter, key);
            return;
        }

        await change.Keyrings.UseAsync(key);
        await GossipRotation.SpreadAsync(change, key);
        await change.Keyrings.RemoveOthersAsync(key);
        List<ListedMember> pool = await WanAsync();
        foreach (ListedMember server in members.Where(member => member.IsServer && member.IsAlive && pool.Count > 0))
        {
            if (!pool.Exists(each => each.Name == server.Name && each.IsAlive))
                _unserved[server.Name] = "it is not in the WAN pool. Delete its serf/remote.keyring, and restart it";
        }
    }

    private async Task GiveServersAsync(string datacenter, string key)
    {
        var edit = new HostEdit { Settings = { [HostEdit.Encrypt] = AgentFile.Quote(key) } };
        List<ListedMember> own = await change.Api.MembersAsync(withLeft: true);
        foreach (ListedMember server in await NeedServersAsync(datacenter))
        {
            if (change.Folder is OutFolder folder)
                folder.Edit(server, edit);
            else if (await GiveAsync(server, edit, own) is { } error)
                _unserved[server.Name] = $"it has not got the gossip key: {error}";
        }

        _keyed.Add(datacenter);
        change.Others.Miss(datacenter, "its servers must first rejoin with the new gossip key");
    }

    /// <summary>Returns null, or why the files of a server could not be edited.</summary>
    private async Task<string?> GiveAsync(ListedMember server, HostEdit edit, List<ListedMember> own)
    {
        const string ByHand = "Put encrypt into its files yourself";
        if (change.Remote is null)
            return $"-ssh is none. {ByHand}";
        if (server.Address.Length == 0)
            return $"only a server knows its address. {ByHand}, or name a server with init -adopt -http-addr";
        if (own.Exists(member => member.Address == server.Address))
            return $"a member of this datacenter has its address. {ByHand}";
        return await change.Remote.EditAsync(server, null, edit, change.Cancellation);
    }

    private async Task<List<ListedMember>> NeedServersAsync(string datacenter) =>
        (await ServersOfAsync(datacenter)).FindAll(server => !change.Skipped.Contains(server.Name)) is [_, ..] servers ? servers
        : throw new IOException($"No server of {datacenter} is known. If it has missed a gossip key, put that into their files yourself.\n"
            + $"{Restart}\nThen run this again.");

    /// <summary>Empty at a client agent.</summary>
    private async Task<List<ListedMember>> WanAsync() => ClusterApi.MembersIn(await change.Api.GetAsync("/v1/agent/members?wan=1"));

    /// <summary>Returns the servers of a datacenter as the WAN pool knows them, or else the folder, or else by their coordinates.</summary>
    private async Task<List<ListedMember>> ServersOfAsync(string datacenter)
    {
        List<ListedMember> known = (await WanAsync()).FindAll(member => member.Datacenter == datacenter);
        // One that has left while others stayed was removed on purpose.
        if (known.Exists(static member => !member.HasLeft))
            known.RemoveAll(static member => member.HasLeft);
        List<ListedMember> servers = known.ConvertAll(member => ServerOf(member.Name, member.Address));
        if (servers.Count == 0)
            servers = change.LeftOut.ServersOf(datacenter);
        if (servers.Count == 0)
        {
            IEnumerable<JsonElement> areas = (await change.Api.GetAsync("/v1/coordinate/datacenters")).Elements();
            servers.AddRange(areas.Where(area => area.Text("Datacenter") == datacenter)
                .SelectMany(static area => area.Field("Coordinates").Elements()).Select(each => ServerOf(each.Text("Node"), "")));
        }

        return servers.FindAll(static server => OutFolder.IsName(server.Name));

        ListedMember ServerOf(string name, string address) => ListedMember.AwayServer(datacenter,
            name.EndsWith($".{datacenter}", StringComparison.Ordinal) ? name[..^(datacenter.Length + 1)] : name, address);
    }
}
