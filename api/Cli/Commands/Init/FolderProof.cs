using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Hosting.Gossip;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Compares the tokens that a folder would hand out with those that the live members hold. The number of the last change cannot show
/// that a folder is current: each datacenter has its own, and a restore takes it back.
/// </summary>
internal sealed class FolderProof
{
    private readonly Change _change;
    private readonly List<ListedMember> _members;
    private readonly List<InitialToken> _present;
    private readonly Dictionary<string, LiveToken> _live;

    /// <summary>For each mark, how many members have that token in <c>acl.tokens</c>.</summary>
    private readonly Dictionary<string, int> _holders;

    /// <summary>The marks of the folder's present and former tokens.</summary>
    private readonly HashSet<string> _own;

    /// <summary>The members that hold other tokens than the <see cref="Unproven"/> ones.</summary>
    private readonly List<string> _doubters;

    private FolderProof(Change change, List<ListedMember> members, List<LiveToken> live)
    {
        _change = change;
        _members = members.FindAll(member => !change.IsAway(member));
        _present = change.Folder.Tokens;
        _live = live.DistinctBy(static token => token.Mark).ToDictionary(static token => token.Mark);
        _holders = _members.SelectMany(static member => member.Secrets.Tokens.Values.Distinct())
            .CountBy(static mark => mark).ToDictionary();
        _own = [.. _present.Select(static token => token.Secret).Concat(change.Folder.Retired).Select(UsedSecrets.MarkOf)];
        List<Rivalry> rivalries = Rivalries();
        List<Rivalry> dead = rivalries.FindAll(each => !_live.ContainsKey(each.Rival) && MayWork(each.Secret));
        _doubters = [.. dead.Select(static each => each.Member).Distinct()];
        Unproven = [.. dead.Select(static each => each.Secret)];
        IsSuperseded = rivalries.Exists(each => _live.ContainsKey(each.Rival)) || HasSuccessorsInUse();
    }

    /// <summary>
    /// The secrets in whose place the members hold a token that neither the folder nor the cluster knows. That one may be a successor
    /// which a restore has taken away, so these may be stolen.
    /// </summary>
    public HashSet<string> Unproven { get; }

    /// <summary>True if the members use successors that another folder has made.</summary>
    private bool IsSuperseded { get; }

    public static async Task<FolderProof> OfAsync(Change change, List<ListedMember> members) =>
        new(change, members, await change.Api.TokensAsync());

    /// <summary>Refuses an outdated folder.</summary>
    public void NeedCurrent()
    {
        string program = _change.Io.ProgramName;
        string place = _change.Place;
        bool isOut = _change.Folder is OutFolder;
        // A folder of -out hands out only what exists, so it does no harm beside the successors.
        if (IsSuperseded && !isOut)
        {
            throw new IOException("The members use tokens that another directory has made, perhaps in another datacenter, so this one is "
                + $"outdated. Use the newest copy, or run: {program} init -adopt {place}\n"
                + "That needs a management token, and an agent of this directory's datacenter in -http-addr.");
        }

        if (_doubters.Count > 0)
        {
            throw new IOException("These members hold tokens that are unknown to this folder and to the cluster: "
                + $"{TokenHolders.Some(_doubters)}. So the folder may be outdated, and its tokens may have been revoked. Use the copy "
                + "that has made the last change, in any datacenter. If only those members' files are wrong, correct them, or leave them "
                + $"out with -skip. Otherwise run: {program} rotate tokens -all {place}{(isOut ? " -id=NEW" : "")}");
        }
    }

    /// <summary>Refuses to make the files of some clients with a secret that has been replaced or revoked.</summary>
    public static Task NeedForClientsAsync(Change change, List<ListedMember> members, IEnumerable<string> nodes) =>
        NeedForHostsAsync(change, members, [AgentTokens.Dns, .. nodes.Select(TokenNameOf)]);

    /// <summary>The same for servers, whose files also have the tokens that a new cluster begins with.</summary>
    public static Task NeedForServersAsync(Change change, List<ListedMember> members, IEnumerable<string> nodes) =>
        NeedForHostsAsync(change, members,
            [AgentTokens.Dns, NewCluster.ClientsToken, "management", "metrics", .. nodes.Select(TokenNameOf)]);

    private static string TokenNameOf(string node) => NewCluster.AgentToken(node, "").Name;

    private static async Task NeedForHostsAsync(Change change, List<ListedMember> members, HashSet<string> tokenNames)
    {
        FolderProof proof = await OfAsync(change, members);
        proof.NeedCurrent();
        string sync = $"First run: {change.Io.ProgramName} init -sync {change.Place}";
        if (proof._present.Find(token => tokenNames.Contains(token.Name) && change.Fates.IsRevoked(token.Secret)) is { } revoked)
            throw new IOException($"The token \"{revoked.Name}\" of {change.Shown} has been revoked, and needs a successor. {sync}");
        string key = AgentFile.Get(ClusterDirectory.TextIn(change.Directory.PathOf(ClusterFiles.Clients)), HostEdit.Encrypt);
        if (proof._members.TrueForAll(member => member.Secrets.HasKey && !member.Secrets.Uses(key))
            && await change.Keyrings.CurrentAsync() != key)
        {
            throw new IOException($"The gossip key of {change.Shown} is outdated. {sync}");
        }
    }

    private int HoldersOf(string secret) => _holders.GetValueOrDefault(UsedSecrets.MarkOf(secret));

    private bool Exists(string secret) => _live.ContainsKey(UsedSecrets.MarkOf(secret));

    private bool MayWork(string secret) => Exists(secret) || _change.Fates.IsLost(secret);

    /// <summary>Returns the places where more members hold a token that the folder has never seen than hold its own.</summary>
    private List<Rivalry> Rivalries()
    {
        HashSet<string> kept = [.. _change.Rights.Secrets.Select(UsedSecrets.MarkOf)];
        // A token that the operator has made and handed out says nothing about the folder.
        bool IsRival(string mark) => !_own.Contains(mark) && !kept.Contains(mark) && !_change.Fates.Knows(mark)
            && _live.GetValueOrDefault(mark) is null or { IsOfCommand: true };
        List<KnownAgent>? servers = (_change.Folder as ClusterDirectory)?.Servers;
        IEnumerable<Rivalry> places =
            from member in _members
            where !member.IsServer || servers?.Exists(server => server.Node == member.Name) != false
            from token in member.Secrets.Tokens
            where IsRival(token.Value)
            let secret = _change.Folder.TokenOf(member, token.Key)
            where secret is { Length: > 0 }
            select new Rivalry(member.Name, secret, token.Value);
        return [.. places.GroupBy(static each => (each.Secret, each.Rival)).Where(same => same.Count() > HoldersOf(same.Key.Secret))
            .SelectMany(static same => same)];
    }

    /// <summary>
    /// True if members use another token of init under the name of one that is not in use. Beside one that is, it would be the
    /// predecessor, which a restore has brought back.
    /// </summary>
    private bool HasSuccessorsInUse()
    {
        HashSet<string> unused = [.. _present.Where(token => HoldersOf(token.Secret) == 0 || !MayWork(token.Secret))
            .Select(static token => token.Name)];
        return _holders.Keys.Except(_own).Select(_live.GetValueOrDefault)
            .Any(token => token is not null && unused.Contains(token.Description) && token.IsOfCommand);
    }

    /// <summary>A member that holds the token with a mark, where the folder would give it a secret.</summary>
    private sealed record Rivalry(string Member, string Secret, string Rival);
}
