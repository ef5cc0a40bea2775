using Praetor.Api.Hosting.Gossip;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Gives each member the tokens that it should have: the successor of one that is replaced, and the folder's token in place of one that
/// is deleted or retired. The others stay.
/// </summary>
/// <param name="change">The change.</param>
/// <param name="successors">New secrets, by the old ones.</param>
internal sealed class MemberTokens(Change change, Dictionary<string, string> successors)
{
    private const string Remedy = "Put a valid one into acl.tokens. After a restore, run this in the restored datacenter";

    /// <summary>A holder that keeps its token for so long after the edit has it in a file that ssh does not reach.</summary>
    private static readonly TimeSpan s_forHolders = TimeSpan.FromSeconds(30);

    private readonly HashSet<string> _seen = [];
    private long? _begun;
    private Dictionary<string, string> _live = [];
    private HashSet<string> _retired = [];
    private List<ListedMember> _members = [];

    /// <summary>The secrets that have successors, by their marks.</summary>
    private Dictionary<string, string> _replaced = [];

    /// <summary>The successors from earlier rotations, for a member that has missed those or has its old files again.</summary>
    private Dictionary<string, string> _earlier = [];

    /// <summary>True to take a deleted initial_management token out of the files, because the next leader would create it again.</summary>
    public bool ClearsInitialManagement { get; init; }

    /// <summary>Waits until all live members have them, and reports those for which no token is known.</summary>
    public async Task SpreadAsync()
    {
        _seen.Clear();
        _begun ??= change.Io.Time.GetTimestamp();
        _retired = [.. change.Folder.Retired];
        _earlier = change.Folder.NewestSuccessors();
        _replaced = successors.Keys.DistinctBy(UsedSecrets.MarkOf).ToDictionary(UsedSecrets.MarkOf);
        await new Spreading(change, EditOf, IsServed) { Prepare = LearnAsync, IsGlobal = true }.RunAsync();
        foreach (ListedMember member in _members.Where(member => !change.IsAway(member)))
        {
            foreach ((string name, string mark) in member.Secrets.Tokens)
            {
                if (name == UsedSecrets.InitialManagement || Wanted(member, name, mark) is not null)
                    continue;
                if (_live.ContainsKey(mark))
                {
                    throw new IOException($"{CliOutput.Plain(member.Name)} would lose its {name} token, and can be given no other. "
                        + "Put a valid one into acl.tokens, upgrade it, or leave it out with -skip.");
                }

                // A server of the primary datacenter does not use its replication token.
                if (name != AgentTokens.Replication)
                    change.Report.Broken[member.Name] = $"its {name} token does not exist. {Remedy}";
            }
        }
    }

    private bool IsServed(ListedMember member) => (member.Secrets.IsReported || successors.Count == 0)
        && Changes(member, withOthers: !member.IsForeign && member.Secrets.Has(UsedSecrets.HasUnsavedToken)).Count == 0
        && (SuccessorsInFiles(member).Count == 0
            || (change.Remote is not null && change.Io.Time.GetElapsedTime(_begun!.Value) > s_forHolders));

    /// <summary>The successors for the services, checks and watches of a member's files. The files of -out cannot change those.</summary>
    private Dictionary<string, string> SuccessorsInFiles(ListedMember member) => change.Folder is OutFolder ? [] :
        member.Secrets.Holdings.Where(static holding => holding.IsReloaded).Select(holding => _replaced.GetValueOrDefault(holding.Mark))
            .OfType<string>().Distinct().ToDictionary(static old => old, old => successors[old]);

    /// <summary>Lists the tokens again when a member shows one that was not seen before.</summary>
    private async Task LearnAsync(List<ListedMember> members)
    {
        _members = members;
        if (_seen.IsSupersetOf(members.SelectMany(static member => member.Secrets.Tokens.Values)))
            return;
        _seen.UnionWith(members.SelectMany(static member => member.Secrets.Tokens.Values));
        _live = (await change.Api.TokensAsync()).Concat(await change.Others.TokensAsync()).DistinctBy(static token => token.Mark)
            .ToDictionary(static token => token.Mark, static token => token.Secret);
    }

    /// <summary>Null if no valid one is known.</summary>
    private string? Wanted(ListedMember member, string name, string mark)
    {
        string? Valid(string? secret) => secret is not null && successors.GetValueOrDefault(secret, secret) is var next
            && _live.ContainsKey(UsedSecrets.MarkOf(next)) && !_retired.Contains(next) ? next : null;
        string? Offered(string? secret) => Valid(secret) is { } valid && !change.Fates.IsRevoked(valid) ? valid : null;
        string? named = _live.GetValueOrDefault(mark) ?? _replaced.GetValueOrDefault(mark);
        // Only who holds a token gets its successor.
        return Valid(named is not null && successors.ContainsKey(named) && !member.Secrets.Holds(member.Node, named) ? null : named)
            ?? Offered(change.Folder.TokenOf(member, name))
            ?? Offered(name == UsedSecrets.InitialManagement ? null : EarlierSuccessor(member, mark))
            ?? (name == UsedSecrets.InitialManagement && ClearsInitialManagement ? "" : null);
    }

    private string? EarlierSuccessor(ListedMember member, string mark) =>
        _earlier.FirstOrDefault(pair => UsedSecrets.MarkOf(pair.Key) == mark && member.Secrets.Holds(member.Node, pair.Key)).Value;

    private Dictionary<string, string> Changes(ListedMember member, bool withOthers)
    {
        Dictionary<string, string> settings = [];
        foreach ((string name, string mark) in member.Secrets.Tokens)
        {
            if (Wanted(member, name, mark) is { } secret
                && (UsedSecrets.MarkOf(secret) != mark || (withOthers && member.Secrets.Holds(member.Node, secret))))
                settings[HostEdit.Tokens + name] = AgentFile.Quote(secret);
        }

        return settings;
    }

    private HostEdit EditOf(ListedMember member)
    {
        // Tokens from the API give way to those of the files, and a file of -out replaces that of an earlier folder. So it needs them all.
        bool isPersisted = member.Secrets.Has(UsedSecrets.HasPersistedToken);
        Dictionary<string, string> settings =
            Changes(member, withOthers: isPersisted || member.Secrets.Has(UsedSecrets.HasUnsavedToken) || change.Folder is OutFolder);
        if (isPersisted)
            settings[HostEdit.PreferConfigured] = "true";
        // A client could ask for any of them by its name.
        List<InitialToken> initial = change.Folder is ClusterDirectory directory
            && directory.Servers.Exists(server => server.Node == member.Name) ? directory.Tokens : [];
        return new()
        {
            Settings = settings,
            Successors = SuccessorsInFiles(member),
            OwnFile = text => AgentFile.WithSecrets(AgentFile.Swap(text, successors), initial),
        };
    }
}
