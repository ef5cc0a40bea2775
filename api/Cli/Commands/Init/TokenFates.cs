using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Remembers why a token of the folder is missing, or must not work. Only the next command can tell that: its change hides a restore,
/// and a later restore hides a deletion. The tokens that a command has replaced are <see cref="WorkFolder.Retired"/> instead.
/// </summary>
internal sealed class TokenFates(WorkFolder folder)
{
    /// <summary>It is newer than a restored snapshot, or has never existed.</summary>
    private const string Lost = "lost";

    private const string Deleted = "deleted";

    /// <summary>The name of the evicted host follows.</summary>
    private const string Stolen = "stolen ";

    private bool _hasChanged;

    /// <summary>By the marks of the tokens.</summary>
    private Dictionary<string, string> All => field ??= folder.Lines(ClusterFiles.Fates).Select(static line => line.Split(' ', 2))
        .DistinctBy(static words => words[0]).ToDictionary(static words => words[0], static words => words[^1]);

    public bool Knows(string mark) => All.ContainsKey(mark);

    /// <summary>True for a missing token that was not revoked, as far as the folder can know.</summary>
    public bool IsLost(string secret) => FateOf(secret) == Lost;

    public bool IsRevoked(string secret) => FateOf(secret) is not (null or Lost);

    /// <summary>Returns the end of a sentence that says why a token must not work; null if it may.</summary>
    public string? RevocationOf(string secret) => FateOf(secret) switch
    {
        null or Lost => null,
        var fate when fate.StartsWith(Stolen, StringComparison.Ordinal) => $"the evicted {CliOutput.Plain(fate[Stolen.Length..])} had it",
        _ => "it had been deleted",
    };

    /// <summary>Compares the folder's tokens with the cluster's.</summary>
    public async Task ReviewAsync(ClusterApi api, KeptRights rights, Journal journal)
    {
        string[] known = [.. rights.Secrets.Union(folder.Tokens.Select(static token => token.Secret))];
        // A rotation of the gossip key with -out needs no right to read tokens.
        if (known.Length == 0 || await api.ReadableTokensAsync() is not { } listed)
            return;
        Dictionary<string, LiveToken> live = listed.ToDictionary(static token => token.Secret);
        long whole = await journal.LastWholeAsync();
        bool isBehind = whole < journal.Current;
        // An adoption by 0.5.0 has made up the secrets that the cluster lacked, and has not noted that.
        bool mayBeMadeUp = folder is ClusterDirectory { IsAdopted: true };
        bool MayBeLost(string secret) => rights.SinceOf(secret) is { } since ? isBehind && since > whole : isBehind || mayBeMadeUp;
        foreach (string secret in known)
        {
            string? fate = FateOf(secret);
            if (!live.TryGetValue(secret, out LiveToken? token))
                Set(secret, fate ?? (MayBeLost(secret) ? Lost : Deleted));
            // A restore brings a token back with its old index. One with a newer index was created again on purpose.
            else if (fate == Lost || (fate == Deleted && token.Index > rights.IndexOf(secret)))
                Set(secret, null);
        }
    }

    public void NoteCreated(string secret) => Set(secret, null);

    /// <summary>Notes a new secret that the cluster does not have yet.</summary>
    public void NoteMadeUp(string secret) => Set(secret, Lost);

    public void NoteRevoked(string secret) => Set(secret, Deleted);

    /// <summary>Notes the marks of all tokens that an evicted host had.</summary>
    public void NoteStolen(IEnumerable<string> marks, string node)
    {
        foreach (string mark in marks.Where(static mark => mark.Length > 0 && mark.All(char.IsAsciiHexDigit)))
            All[mark] = Stolen + CliOutput.Plain(node);
        _hasChanged = true;
    }

    /// <summary>Writes what was reviewed and noted.</summary>
    public void Save()
    {
        if (_hasChanged)
            ClusterFiles.Write(folder.PathOf(ClusterFiles.Fates), string.Concat(All.Select(static each => $"{each.Key} {each.Value}\n")));
        _hasChanged = false;
    }

    private string? FateOf(string secret) => All.GetValueOrDefault(UsedSecrets.MarkOf(secret));

    private void Set(string secret, string? fate)
    {
        _hasChanged |= fate != FateOf(secret);
        if (fate is null)
            All.Remove(UsedSecrets.MarkOf(secret));
        else
            All[UsedSecrets.MarkOf(secret)] = fate;
    }
}
