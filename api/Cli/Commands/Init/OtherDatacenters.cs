using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Reads the other datacenters of a federation, which share its global tokens and its gossip key.</summary>
internal sealed class OtherDatacenters(Change change)
{
    private readonly HashSet<string> _missed = [];
    private readonly HashSet<string> _mended = [];
    private string? _own;

    /// <summary>Those that are left out for the rest of the command.</summary>
    public IReadOnlySet<string> Missed => _missed;

    /// <summary>Those that an earlier rotation has left out, and whose members use none of its old tokens.</summary>
    public IReadOnlySet<string> Mended => _mended;

    /// <summary>True if a silent datacenter is reported, and does not stop the command.</summary>
    public bool MayBeSilent { get; set; }

    /// <summary>Those that were silent, and that the operator has not skipped.</summary>
    public IEnumerable<string> Silent => _missed.Where(name => !change.Skipped.Contains(AllOf(name)));

    /// <summary>How -skip and the report name all members of a datacenter.</summary>
    public static string AllOf(string datacenter) => $"*.{datacenter}";

    /// <summary>Returns the datacenters that some names mean as a whole.</summary>
    public static List<string> WholeIn(IEnumerable<string> names) =>
        [.. names.Where(static name => name is ['*', '.', _, ..]).Select(static name => name[2..])];

    /// <summary>Returns the name of the asked datacenter.</summary>
    public async Task<string> OwnAsync() => _own ??= (await change.Api.GetAsync("/v1/agent/self")).Field("Config").Text("Datacenter");

    /// <summary>Returns the members of all that are not left out, also those that have left.</summary>
    /// <exception cref="IOException">One is silent.</exception>
    public async Task<List<ListedMember>> MembersAsync()
    {
        List<ListedMember> members = await AskEachAsync(MembersOfAsync);
        // Two members of one name would get each other's files.
        HashSet<string> names = new(StringComparer.OrdinalIgnoreCase);
        List<ListedMember> all = members.Count == 0 ? [] : [.. await change.Api.MembersAsync(), .. members];
        return all.Find(member => !change.IsAway(member) && !names.Add(member.Name)) is { } twin
            ? throw new IOException($"Two members are called {CliOutput.Plain(twin.Name)}. Rename one, or leave both out with -skip.")
            : members;
    }

    /// <summary>Returns their tokens, because local ones are unknown elsewhere. One that only copies policies has none.</summary>
    public Task<List<LiveToken>> TokensAsync() => AskEachAsync(async datacenter =>
    {
        JsonElement replication = await change.Api.GetAsync(ClusterApi.In(datacenter, "/v1/acl/replication"));
        return replication.Text("ReplicationType") == "policies" ? [] : await change.Api.TokensAsync(datacenter);
    });

    /// <summary>Returns the answers of all that are not left out.</summary>
    public async Task<List<T>> AskEachAsync<T>(Func<string, Task<List<T>>> ask)
    {
        List<T> all = [];
        foreach (string datacenter in await NamesAsync())
        {
            try
            {
                if (!await IsBehindAsync(datacenter))
                {
                    all.AddRange(await ask(datacenter));
                    continue;
                }
            }
            catch (IOException silent) when (MayBeSilent)
            {
                Miss(datacenter, silent.Message);
                continue;
            }
            catch (IOException silent)
            {
                throw new IOException($"The agents of {CliOutput.Plain(datacenter)} may share the secrets, and cannot be read: "
                    + $"{silent.Message}\nMend the connection, or upgrade that datacenter and the asked agent. "
                    + $"To let them lose those secrets, add -skip='{CliOutput.Plain(AllOf(datacenter))}'.", silent);
            }

            if (!MayBeSilent)
                throw new IOException(CatchUp.RefusalOf(change, datacenter));
            Miss(datacenter, "has missed an earlier rotation");
        }

        return all;
    }

    /// <summary>Leaves a datacenter out for the rest of the command.</summary>
    public void Miss(string datacenter, string reason)
    {
        _missed.Add(datacenter);
        change.Report.Missed[AllOf(datacenter)] = reason;
    }

    /// <summary>Refuses to begin with global tokens while the primary datacenter is silent. Only that can write them.</summary>
    public async Task NeedPrimaryAsync()
    {
        // An eviction that has begun may have cut a skipped primary off, after its last write there.
        if (change.Journal.Command.Length > 0)
            return;
        JsonElement config = (await change.Api.GetAsync("/v1/agent/self")).Field("Config");
        string primary = config.Text("PrimaryDatacenter");
        if (primary.Length == 0 || primary == config.Text("Datacenter"))
            return;
        ApiAnswer leader = await change.Api.SendAsync(HttpMethod.Get, ClusterApi.In(primary, "/v1/status/leader"), token: "");
        if (leader.Error is null || !await UsesGlobalTokensAsync())
            return;
        throw new IOException($"Only the primary datacenter can replace and delete global tokens, and {primary} is silent: {leader.Error}\n"
            + "Nothing was changed. Run this again when it answers. If the gossip key cannot wait, run: "
            + $"{change.Io.ProgramName} rotate gossip -skip='{AllOf(primary)}' {change.Place}");
    }

    private async Task<bool> UsesGlobalTokensAsync()
    {
        ApiAnswer listed = await change.Api.SendAsync(HttpMethod.Get, "/v1/acl/tokens");
        using JsonDocument? tokens = listed.ReadJson(out _);
        if (tokens is null)
            return listed.Status != 401;
        HashSet<string> used = [.. (await change.Api.MembersAsync(withLeft: true)).SelectMany(static member => member.Secrets.AllTokens)];
        return tokens.RootElement.Elements()
            .Any(token => !token.IsSet("Local") && used.Contains(UsedSecrets.MarkOf(token.Text("SecretID"))));
    }

    private async Task<List<ListedMember>> MembersOfAsync(string datacenter) =>
        ClusterApi.MembersIn(await change.Api.GetAsync(ClusterApi.In(datacenter, "/v1/internal/members")))
            .ConvertAll(member => member with { Name = $"{member.Node}.{datacenter}", Datacenter = datacenter });

    /// <summary>
    /// True while a datacenter has the old secrets of a rotation that left it out, unless the operator names it. Those secrets still let a
    /// stolen host join there, and claim their successors.
    /// </summary>
    private async Task<bool> IsBehindAsync(string datacenter)
    {
        if (change.Also.Contains(AllOf(datacenter)) || _mended.Contains(datacenter) || !change.LeftOut.Datacenters.Contains(datacenter))
            return false;
        if (change.LeftOut.HasMissedKey(datacenter))
            return true;
        HashSet<string> retired = [.. change.Folder.Retired.Select(UsedSecrets.MarkOf)];
        if ((await MembersOfAsync(datacenter)).Exists(member => !member.HasLeft && retired.Overlaps(member.Secrets.Tokens.Values)))
            return true;
        _mended.Add(datacenter);
        return false;
    }

    private async Task<List<string>> NamesAsync()
    {
        List<string> names = await change.Api.DatacentersAsync();
        // One whose servers have left is not listed, and may return at any time.
        List<string> skipped = WholeIn(change.Skipped);
        if (names.Count < 2 && skipped.Count == 0)
            return [];
        string own = await OwnAsync();
        skipped.FindAll(name => name != own).ForEach(name => Miss(name, "skipped"));
        return names.FindAll(name => name != own && !_missed.Contains(name));
    }
}
