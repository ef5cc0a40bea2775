using System.Text.Json.Nodes;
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
        HashSet<string> live = [.. (await change.Api.TokensAsync()).Select(static token => token.Secret)];
        List<string> missing = change.Rights.Secrets.FindAll(secret => !live.Contains(secret));
        HashSet<string> wanted = missing.Count == 0 ? [] : await WantedAsync();
        HashSet<string> own = [.. _folder.Tokens.Select(static token => token.Secret)];
        List<string> due = [];
        foreach (string secret in missing)
        {
            string subject = $"The token with the accessor {change.Rights.AccessorOf(secret)}";
            bool isWanted = wanted.Contains(UsedSecrets.MarkOf(secret));
            if (change.Fates.IsLost(secret) && isWanted)
                due.Add(secret);
            else if (change.Fates.IsLost(secret))
                change.Notes.Add($"{subject} is missing, and no live member reports it. If its member is away, run this again later.");
            else if (isWanted && !own.Contains(secret) && change.Fates.RevocationOf(secret) is { } reason)
                change.Notes.Add($"{subject} is in use, and is not created again, because {reason}.");
        }

        change.Rights.NoteCreation(due, change.Journal.Next);
        foreach (string secret in due)
        {
            await change.Api.WriteAsync(HttpMethod.Put, "/v1/acl/token", await change.Rights.FieldsAsync(secret));
            change.Fates.NoteCreated(secret);
            Tell("Created", change.Rights.AccessorOf(secret));
        }

        List<InitialToken> unkept = _folder.Tokens.FindAll(token => change.Fates.IsLost(token.Secret));
        await CreateOwnAsync(unkept);
        unkept.ForEach(token => Tell("Created", KeptTokens.AccessorOf(token.Secret)));
    }

    /// <summary>Creates tokens of the directory that are not revoked, and keeps them. From then on, a missing one was deleted.</summary>
    public async Task CreateOwnAsync(List<InitialToken> tokens)
    {
        foreach (InitialToken token in tokens)
        {
            await change.Api.CreateAsync(token);
            change.Fates.NoteCreated(token.Secret);
        }

        if (tokens.Count > 0)
            await change.Rights.KeepAsync([], change.Journal.Next);
        change.Fates.Save();
    }

    /// <summary>Gives the directory's revoked tokens successors with the same rights. Returns these by the old secrets.</summary>
    public async Task<Dictionary<string, string>> ReplaceRevokedAsync()
    {
        List<InitialToken> own = _folder.Tokens;
        // Lines of an old secret, its successor, and their name. After an interruption, the directory may have the successors already.
        string plan = change.Journal.Kept("replacements", () => string.Join('\n', own.Where(token => change.Fates.IsRevoked(token.Secret))
            .Select(static token => $"{token.Secret} {NewCluster.NewSecret()} {token.Name}")));
        Dictionary<string, string> successors = [];
        foreach (string line in plan.Split('\n'))
        {
            if (line.Split(' ', 3) is not [var old, var next, var name])
                continue;
            JsonObject? rights = await change.Api.TokenAsync(old) ?? await change.Rights.FieldsAsync(old);
            await change.Api.CreateAsync(new(name, next, own.Find(token => token.Name == name)?.Rules), rights);
            successors[old] = next;
            Tell("Created", KeptTokens.AccessorOf(next), $", in place of the revoked \"{name}\"");
            if (name == "metrics")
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
        {
            change.Notes.Add($"There are {lines.Count - StolenTokens.MaxListed} more such tokens. "
                + "The eviction of a server has printed a command that lists all that it knew.");
        }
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
