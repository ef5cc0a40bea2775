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

    private FolderProof(Change change, List<ListedMember> members, List<LiveToken> live)
    {
        _change = change;
        _members = members.FindAll(member => !change.IsAway(member));
        _present = change.Folder.Tokens;
        _live = live.DistinctBy(static token => token.Mark).ToDictionary(static token => token.Mark);
        _holders = _members.SelectMany(static member => member.Secrets.Tokens.Values.Distinct())
            .CountBy(static mark => mark).ToDictionary();
        _own = [.. _present.Select(static token => token.Secret).Concat(change.Folder.Retired).Select(UsedSecrets.MarkOf)];
        List<(string Secret, string Rival)> rivalries = Rivalries();
        Unproven = [.. rivalries.Where(each => !_live.ContainsKey(each.Rival) && MayWork(each.Secret)).Select(static each => each.Secret)];
        IsSuperseded = rivalries.Exists(each => _live.ContainsKey(each.Rival)) || _present.Exists(HasSuccessorInUse);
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
        (string program, string place) = (_change.Io.ProgramName, _change.Place);
        bool isOut = _change.Folder is OutFolder;
        // A folder of -out hands out only what exists, so it does no harm beside the successors.
        if (IsSuperseded && !isOut)
        {
            throw new IOException("The members use tokens that another directory has made, perhaps in another datacenter, so this one is "
                + $"outdated. Use the newest copy, or run: {program} init -adopt {place}");
        }

        if (Unproven.Count > 0)
        {
            throw new IOException($"The members hold tokens that neither {_change.Shown} nor the cluster knows, so it may be outdated, and "
                + "its tokens may have been revoked. Use the copy that has made the last change, in any datacenter. "
                + $"If that is lost, run: {program} rotate tokens -all {place}{(isOut ? " -id=NEW" : "")}");
        }
    }

    /// <summary>Refuses to make the files of hosts with a secret that has been replaced or revoked.</summary>
    /// <param name="change">A change of a directory.</param>
    /// <param name="members">Those of this datacenter.</param>
    /// <param name="nodes">The names of the hosts.</param>
    public static async Task NeedForHostsAsync(Change change, List<ListedMember> members, IEnumerable<string> nodes)
    {
        FolderProof proof = await OfAsync(change, members);
        proof.NeedCurrent();
        HashSet<string> names = [AgentTokens.Dns, "management", .. nodes.Select(static node => NewCluster.AgentToken(node, "").Name)];
        string sync = $"First run: {change.Io.ProgramName} init -sync {change.Place}";
        if (proof._present.Find(token => names.Contains(token.Name) && change.Fates.IsRevoked(token.Secret)) is { } revoked)
            throw new IOException($"The token \"{revoked.Name}\" of {change.Shown} has been revoked, and needs a successor. {sync}");
        string key = AgentFile.Get(ClusterDirectory.TextIn(change.Directory.PathOf(ClusterFiles.Clients)), HostEdit.Encrypt);
        if (proof._members.TrueForAll(member => member.Secrets.HasKey && !member.Secrets.Uses(key))
            && await change.Api.GossipKeyAsync() != key)
        {
            throw new IOException($"The gossip key of {change.Shown} is outdated. {sync}");
        }
    }

    private int HoldersOf(string secret) => _holders.GetValueOrDefault(UsedSecrets.MarkOf(secret));

    private bool Exists(string secret) => _live.ContainsKey(UsedSecrets.MarkOf(secret));

    private bool MayWork(string secret) => Exists(secret) || _change.Fates.IsLost(secret);

    /// <summary>Returns the folder's secrets in whose place more members hold a token that it has never seen, with its mark.</summary>
    private List<(string Secret, string Rival)> Rivalries()
    {
        HashSet<string> kept = [.. _change.Rights.Secrets.Select(UsedSecrets.MarkOf)];
        // A token that the operator has made and handed out says nothing about the folder.
        bool IsRival(string mark) => !_own.Contains(mark) && !kept.Contains(mark) && !_change.Fates.Knows(mark)
            && _live.GetValueOrDefault(mark) is null or { IsOfCommand: true };
        List<KnownAgent>? servers = (_change.Folder as ClusterDirectory)?.Servers;
        IEnumerable<(string Secret, string Rival)> places =
            from member in _members
            where !member.IsServer || servers?.Exists(server => server.Node == member.Name) != false
            from token in member.Secrets.Tokens
            where IsRival(token.Value)
            let secret = _change.Folder.TokenOf(member, token.Key)
            where secret is { Length: > 0 }
            select (secret, token.Value);
        return [.. places.GroupBy(static each => each).Where(same => same.Count() > HoldersOf(same.Key.Secret)).Select(Enumerable.First)];
    }

    /// <summary>After a restore, a token of the same name is rather the predecessor.</summary>
    private bool HasSuccessorInUse(InitialToken token)
    {
        bool isInUse = HoldersOf(token.Secret) > 0 && MayWork(token.Secret);
        return !isInUse && _holders.Keys.Any(mark => !_own.Contains(mark) && _live.GetValueOrDefault(mark)?.IsOfInit(token.Name) == true);
    }
}
