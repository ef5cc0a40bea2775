using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Makes the cluster's tokens follow a current folder, for init -sync and a repeat. It prints each one that it creates or deletes, and
/// never creates a secret that it knows to be revoked.
/// </summary>
internal sealed class TokenRepair(Change change)
{
    private readonly WorkFolder _folder = change.Folder;

    /// <summary>Creates the lost tokens that are the folder's own, or that a live member uses. The others wait for a later run.</summary>
    public async Task CreateLostAsync()
    {
        List<string> kept = change.Rights.Secrets.FindAll(change.Fates.IsLost);
        HashSet<string> wanted = kept.Count == 0 ? [] : await WantedAsync();
        foreach (string secret in kept)
        {
            if (!wanted.Contains(UsedSecrets.MarkOf(secret)))
            {
                change.Notes.Add($"The token with the accessor {change.Rights.AccessorOf(secret)} is missing, and no live member reports "
                    + "it. If its member is away, run this again when it is back.");
                continue;
            }

            await change.Rights.CreateAgainAsync(secret, change.Journal.Current);
            change.Fates.NoteCreated(secret);
            Tell("Created", change.Rights.AccessorOf(secret));
        }

        foreach (InitialToken token in _folder.Tokens.Where(token => change.Fates.IsLost(token.Secret)))
        {
            await change.Api.CreateAsync(token);
            change.Fates.NoteCreated(token.Secret);
            Tell("Created", KeptTokens.AccessorOf(token.Secret));
        }
    }

    /// <summary>Gives the directory's revoked tokens successors with the same rights. Returns these by the old secrets.</summary>
    public async Task<Dictionary<string, string>> ReplaceRevokedAsync()
    {
        Dictionary<string, string> successors = [];
        foreach (InitialToken token in _folder.Tokens.Where(token => change.Fates.IsRevoked(token.Secret)))
        {
            string next = change.Journal.Kept($"successor-{UsedSecrets.MarkOf(token.Secret)}", NewCluster.NewSecret);
            await change.Api.CreateAsync(
                new(token.Name, next, token.Rules),
                await change.Api.TokenAsync(token.Secret) ?? await change.Rights.FieldsAsync(token.Secret));
            successors[token.Secret] = next;
            Tell("Created", KeptTokens.AccessorOf(next), $", in place of the revoked \"{token.Name}\"");
            if (token.Secret == _folder.Read(MetricsToken))
                change.Notes.Add($"Give Prometheus the new {change.Shown}/{MetricsToken}.");
        }

        if (successors.Count > 0)
            _folder.Replace(successors);
        return successors;
    }

    public async Task DeleteRetiredAsync()
    {
        foreach (LiveToken token in await change.Api.DeleteAsync(_folder.Retired))
            Tell("Deleted", token.Accessor);
    }

    /// <summary>Names the tokens that work and should not. It deletes none: a program of another host may depend on it.</summary>
    public async Task NameRevokedAsync()
    {
        HashSet<string> retired = [.. _folder.Retired];
        HashSet<string> held = [.. (await change.EverywhereAsync()).SelectMany(static member => member.Secrets.Tokens.Values)];
        List<InitialToken> own = _folder.Tokens;
        // An adopted directory has never seen the predecessors that a restore brings back.
        bool IsPredecessor(LiveToken token) =>
            !held.Contains(token.Mark) && own.Exists(each => token.IsOfInit(each.Name) && token.Secret != each.Secret);
        List<string> lines = [];
        foreach (LiveToken token in await change.Api.TokensAsync())
        {
            bool isReplaced = retired.Contains(token.Secret) || IsPredecessor(token);
            if ((change.Fates.RevocationOf(token.Secret) ?? (isReplaced ? "it has been replaced" : null)) is { } reason)
                lines.Add($"The token with the accessor {token.Accessor} works, although {reason}. Delete it.");
        }

        change.Notes.AddRange(lines.Take(StolenTokens.MaxListed));
        if (lines.Count > StolenTokens.MaxListed)
            change.Notes.Add($"There are {lines.Count - StolenTokens.MaxListed} more such tokens. Delete these, and run this again.");
    }

    private void Tell(string deed, string accessor, string rest = "") =>
        change.Report.Step($"{deed} the token with the accessor {accessor}{rest}");

    /// <summary>Returns the marks of the tokens that the folder hands out, and of those that live members hold.</summary>
    private async Task<HashSet<string>> WantedAsync()
    {
        List<ListedMember> members = await change.EverywhereAsync();
        HashSet<string> held = [.. members.Where(member => !change.IsAway(member)).SelectMany(static member => member.Secrets.AllTokens)];
        IEnumerable<string> ofHosts = _folder is not OutFolder ? []
            : members.SelectMany(member => UsedSecrets.TokenNames.Select(name => _folder.TokenOf(member, name))).OfType<string>();
        IEnumerable<string> successors =
            _folder.NewestSuccessors().Where(pair => held.Contains(UsedSecrets.MarkOf(pair.Key))).Select(static pair => pair.Value);
        return [.. held, .. _folder.OwnSecrets.Concat(ofHosts).Concat(successors).Select(UsedSecrets.MarkOf)];
    }
}
