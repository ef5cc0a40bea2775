using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Doctor;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>The steps that replace tokens. What the members report decides which, beside the list of the directory.</summary>
/// <param name="change">The change.</param>
/// <param name="isForAll">Also the management token, and those of single agents.</param>
internal sealed class TokenRotation(Change change, bool isForAll)
{
    /// <summary>The marks of the old and new tokens of rotations that have not ended. The folder of such a one may be lost.</summary>
    private const string Pending = $"/v1/kv/{ChangeEntry.Key}-tokens";

    private readonly ClusterDirectory? _directory = change.Folder as ClusterDirectory;
    private readonly Dictionary<string, string> _successors = [];

    /// <summary>Marks of tokens that a stolen host has. Null unless one is evicted.</summary>
    public HashSet<string>? Stolen { get; init; }

    public async Task AddAsync()
    {
        // Lines of an old secret, its successor, and their name in the directory.
        string plan = change.Journal.Find("successors") is [_, ..] kept ? kept : await PlanAsync();
        if (plan.Length == 0 && Stolen is null)
        {
            throw new IOException("No member uses a token of the cluster. After a restore, use the folder of the last rotation, "
                + "which knows the rights of their tokens.");
        }

        HashSet<string> old = [.. plan.Split('\n').Select(static line => UsedSecrets.MarkOf(line.Split(' ')[0])), .. Stolen ?? []];
        await CheckHoldersAsync(old);
        change.Judged.Add(Topics.Tokens);
        string title = _directory is null ? "Create a successor for each token that agents use"
            : isForAll ? "Create a successor for each token of init" : "Create new tokens for clients and DNS";
        change.Add(title, () => CreateAsync(change.Journal.Kept("successors", () => plan)));
        var members = new MemberTokens(change, _successors) { ClearsInitialManagement = isForAll };
        change.Add("Write the tokens into all files, and wait until the members use them", () =>
        {
            if (_directory is null && _successors.TryGetValue(change.Api.Token, out string? own))
                Write(change.Folder.PathOf(ManagementToken), own + "\n");
            change.Api.Token = _successors.GetValueOrDefault(change.Api.Token, change.Api.Token);
            if (_directory is null && change.Api.Token == change.Folder.Read(ManagementToken))
                change.Notes.Add($"Your own token is replaced by {change.Shown}/{ManagementToken}.");
            change.Folder.Replace(_successors);
            return members.SpreadAsync();
        });
        change.Add("Delete the old tokens", async () =>
        {
            if (Stolen is null)
                await TokenHolders.RefuseAsync(change, old, mayEditFiles: false);
            await DeleteAsync();
            await members.SpreadAsync();
            await Repairs.AfterTokensAsync(change);
        });
        if (isForAll && _directory is not null)
            change.Notes.Add($"Give Prometheus the new {change.Shown}/{MetricsToken}.");
    }

    /// <summary>A rotation refuses a holder that it cannot serve. An eviction cannot wait, and only tells.</summary>
    private async Task CheckHoldersAsync(HashSet<string> old)
    {
        if (TokenHolders.NoteOnUnlisted(change, await change.EverywhereAsync()) is { } unlisted)
            change.Notes.Add(unlisted);
        if (Stolen is null)
            await TokenHolders.RefuseAsync(change, old, mayEditFiles: _directory is not null);
        else if (await TokenHolders.LosingAsync(change, old, mayEditFiles: _directory is not null) is [_, ..] losing)
            change.Report.Step($"These lose their token, because the stolen host may have it:{losing}");
        foreach (string silent in change.Others.Silent)
            change.Report.Step($"{CliOutput.Plain(silent)} is left out. Its agents lose any token that they share with this host");
    }

    private async Task<string> PlanAsync()
    {
        (List<LiveToken> live, List<ListedMember> members) =
            (await change.Api.TokensAsync(), await change.Api.MembersAsync(withLeft: true));
        members.RemoveAll(member => member.Name == change.Evicted);
        HashSet<string> marks = [.. live.Select(static token => token.Mark)], retired = [.. change.Folder.Retired];
        // A restore has taken these away, or the operator has revoked them.
        List<string> lost = change.Rights.Secrets.FindAll(secret => !marks.Contains(UsedSecrets.MarkOf(secret)));
        marks.UnionWith(lost.Select(UsedSecrets.MarkOf));
        HashSet<string> used = [.. members.SelectMany(member => MarksOf(member, marks))];
        // Others need a successor of a stolen token in any datacenter, and for any purpose.
        if (Stolen is not null)
            used.UnionWith((await change.EverywhereAsync()).SelectMany(static member => member.Secrets.AllTokens).Intersect(Stolen));
        // The directory of init names the token for DNS, but an adopted cluster may use the default token for that.
        HashSet<string> ofDns = _directory is { IsAdopted: true } ? [.. members.Select(DnsMarkOf)] : [];
        // A member would get one of these in place of its dead token.
        HashSet<string> unproven = (await FolderProof.OfAsync(change, members)).Unproven;
        Dictionary<string, string> lines = [];
        foreach (InitialToken token in _directory?.Tokens ?? [])
        {
            // The members may use another generation than the directory has.
            List<string> generations = [token.Secret, .. live.Where(each => each.IsOfInit(token.Name)).Select(static each => each.Secret)];
            bool isStolen = generations.Exists(secret => Stolen?.Contains(UsedSecrets.MarkOf(secret)) == true);
            bool isShared = token.Name is NewCluster.ClientsToken or "dns";
            if (!IsOfEvicted(token) && (isForAll || isStolen || isShared || unproven.Contains(token.Secret)))
                Replace(generations, token.Name);
        }

        bool takesAll = Stolen is not null ? isForAll : _directory is null || (isForAll && _directory.IsAdopted);
        foreach (LiveToken token in live.Where(token => !lines.ContainsKey(token.Secret)))
        {
            bool isOwn = token.Secret == change.Api.Token, isStolen = Stolen?.Contains(token.Mark) == true;
            bool isOfDns = Stolen is null && ofDns.Contains(token.Mark);
            bool isDoubtful = retired.Contains(token.Secret) || unproven.Contains(token.Secret);
            bool isDue = used.Contains(token.Mark) ? takesAll || isStolen || isOfDns || isDoubtful
                : isOwn && (isStolen || (takesAll && isForAll));
            if (!isDue)
                continue;
            if ((token.IsManagement || isOwn) && !isForAll && Stolen is null)
            {
                throw new IOException($"Agents use the management token with the accessor {token.Accessor}. Give them tokens of their own, "
                    + "or add -all to replace it for all its users.");
            }

            Replace([token.Secret], "");
        }

        foreach (string secret in lost.Where(secret => used.Contains(UsedSecrets.MarkOf(secret)) && !lines.ContainsKey(secret)))
            Replace([secret], "");
        if (Stolen is null && members.Find(static member => member.IsAlive && member.Secrets.Has(UsedSecrets.HasChosenToken)) is { } odd)
            change.Notes.Add($"A token that is no UUID stays, such as one of {CliOutput.Plain(odd.Name)}. Replace it by hand.");
        return string.Join('\n', lines.Values);

        void Replace(List<string> secrets, string name)
        {
            string next = NewCluster.NewSecret();
            secrets.ForEach(old => lines.TryAdd(old, $"{old} {next} {name}"));
        }
    }

    private static string DnsMarkOf(ListedMember member) =>
        member.Secrets.Tokens.GetValueOrDefault(AgentTokens.Dns) ?? member.Secrets.Tokens.GetValueOrDefault(AgentTokens.Default, "");

    /// <summary>Its own token gets no successor.</summary>
    private bool IsOfEvicted(InitialToken token) => change.Evicted.Length > 0
        && token.Name == NewCluster.AgentToken(change.Evicted, "").Name;

    /// <summary>The tokens that a member uses. For a dead one, that which the folder of -out has for it.</summary>
    private IEnumerable<string> MarksOf(ListedMember member, HashSet<string> live) => member.Secrets.Tokens.Keys
        .Where(name => isForAll || Stolen is not null || name != UsedSecrets.InitialManagement)
        .Select(name => live.Contains(member.Secrets.Tokens[name]) ? member.Secrets.Tokens[name]
            : UsedSecrets.MarkOf((change.Folder as OutFolder)?.TokenOf(member, name) ?? ""));

    private async Task<string[]> PendingAsync() =>
        await change.Api.SendAsync(HttpMethod.Get, $"{Pending}?raw") is { IsNotFound: false } found
            ? Encoding.UTF8.GetString(ClusterApi.Checked(found).Body).Split(',')
            : [];

    /// <summary>Deletes the old tokens, and those of abandoned rotations that nothing uses.</summary>
    private async Task DeleteAsync()
    {
        HashSet<string> pending = [.. await PendingAsync()];
        pending.ExceptWith((await change.EverywhereAsync()).SelectMany(static member => member.Secrets.HeldTokens));
        pending.ExceptWith((_directory?.Tokens ?? []).Select(static token => token.Secret).Concat(_successors.Values)
            .Append(change.Api.Token).Select(UsedSecrets.MarkOf));
        List<LiveToken> unused = (await change.Api.TokensAsync()).FindAll(token => pending.Contains(token.Mark));
        change.Folder.Retire(unused.Where(token => isForAll || !token.IsManagement).Select(static token => token.Secret));
        await change.Api.DeleteAsync(change.Folder.Retired);
        if (isForAll || !unused.Exists(static token => token.IsManagement))
            await change.Api.WriteAsync(HttpMethod.Delete, Pending);
    }

    private async Task CreateAsync(string plan)
    {
        (HashSet<string> live, List<InitialToken> named) =
            ([.. (await change.Api.TokensAsync()).Select(static token => token.Secret)], _directory?.Tokens ?? []);
        string[][] lines = [.. plan.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => $"{line} ".Split(' '))];
        IEnumerable<string> pending = (await PendingAsync()).Union(lines.SelectMany(static line => line[..2]).Select(UsedSecrets.MarkOf));
        ClusterApi.Checked(await change.Api.SendAsync(HttpMethod.Put, Pending, Encoding.UTF8.GetBytes(string.Join(',', pending))));
        foreach (IGrouping<string, string[]> same in lines.GroupBy(static line => line[1]))
        {
            string name = same.First()[2];
            if (live.Contains(same.Key))
                continue;
            List<string> predecessors = [.. same.Select(static line => line[0])];
            JsonObject? rights = predecessors.Find(live.Contains) is { } present ? await change.Api.TokenAsync(present)
                : await change.Rights.FieldsAsync(predecessors[0]);
            await change.Api.CreateAsync(new(name, same.Key, named.Find(token => token.Name == name)?.Rules), rights);
        }

        await change.Rights.KeepAsync(lines.Select(static line => UsedSecrets.MarkOf(line[1])), change.Journal.Next);
        Array.ForEach(lines, line => _successors[line[0]] = line[1]);
    }
}
