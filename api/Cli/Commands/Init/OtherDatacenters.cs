using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Reads the other datacenters of a federation, which share its global tokens and its gossip key.</summary>
internal sealed class OtherDatacenters(Change change)
{
    /// <summary>Those that are left out for the rest of the command.</summary>
    private readonly HashSet<string> _missed = [];

    /// <summary>True if a silent datacenter is reported, and does not stop the command.</summary>
    public bool MayBeSilent { get; set; }

    /// <summary>Those that were silent, and that the operator has not skipped.</summary>
    public IEnumerable<string> Silent => _missed.Where(name => !change.Skipped.Contains(AllOf(name)));

    /// <summary>How -skip and the report name all members of a datacenter.</summary>
    public static string AllOf(string datacenter) => $"*.{datacenter}";

    /// <summary>Returns the members of all that are not left out, also those that have left.</summary>
    /// <exception cref="IOException">One is silent.</exception>
    public async Task<List<ListedMember>> MembersAsync()
    {
        List<ListedMember> members = await AskEachAsync(async datacenter =>
            ClusterApi.MembersIn(await change.Api.GetAsync(ClusterApi.In(datacenter, "/v1/internal/members")))
                .ConvertAll(member => member with { Name = $"{member.Node}.{datacenter}", Datacenter = datacenter }));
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
                all.AddRange(await ask(datacenter));
            }
            catch (IOException silent) when (MayBeSilent)
            {
                Miss(datacenter, silent.Message);
            }
            catch (IOException silent)
            {
                throw new IOException($"The agents of {CliOutput.Plain(datacenter)} may share the secrets, and cannot be read: "
                    + $"{silent.Message}\nMend the connection, or upgrade that datacenter and the asked agent. "
                    + $"To let them lose those secrets, add -skip='{CliOutput.Plain(AllOf(datacenter))}'.", silent);
            }
        }

        return all;
    }

    private async Task<List<string>> NamesAsync()
    {
        List<string> names = [.. (await change.Api.GetAsync("/v1/catalog/datacenters")).Elements().Select(static name => $"{name}")];
        if (names.Count < 2)
            return [];
        names.Remove((await change.Api.GetAsync("/v1/agent/self")).Field("Config").Text("Datacenter"));
        names.FindAll(name => change.Skipped.Contains(AllOf(name))).ForEach(name => Miss(name, "skipped"));
        return names.FindAll(name => !_missed.Contains(name));
    }

    private void Miss(string datacenter, string reason)
    {
        _missed.Add(datacenter);
        change.Report.Missed[AllOf(datacenter)] = reason;
    }
}
