using System.Text.RegularExpressions;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// A duty of the leader in a StatefulSet, whose tokens come from a Secret that no command of ours can reach: keeps the tokens of
/// <c>acl.initial_tokens</c> usable after a restore and after a change of names (kubernetes 5.1).
/// </summary>
internal sealed partial class ChartTokens(IReadOnlyList<InitialToken> tokens, ServerRuntime server, TimeProvider time)
{
    private Seen? _seen;

    /// <summary>Returns the tokens that were made for the same purpose as a configured one, and before it.</summary>
    public static IEnumerable<AclToken> Replaced(IReadOnlyList<InitialToken> tokens, AclTables tables)
    {
        Dictionary<string, AclToken?> current = tokens.ToDictionary(static token => token.Name, token => tables.FindSecret(token.Secret));
        return tables.Tokens.All().Where(token => current.GetValueOrDefault(token.Description) is { } successor
            && token.CreateIndex < successor.CreateIndex && token.PolicyIds.SequenceEqual(successor.PolicyIds));
    }

    /// <summary>Returns the lines of configured rules that name a node, key or session about which a policy says nothing.</summary>
    public static string[] MissingLines(string configured, string policy) => [.. NamingRule().Matches(configured)
        .Where(rule => rule.Groups["prefix"].Success
            ? !policy.Contains($"{rule.Groups["kind"]}_prefix \"{rule.Groups["name"]}", StringComparison.Ordinal)
                && !policy.Contains($"{rule.Groups["kind"]} \"{rule.Groups["name"]}", StringComparison.Ordinal)
            : !policy.Contains($"{rule.Groups["kind"]} \"{rule.Groups["name"]}\"", StringComparison.Ordinal))
        .Select(static rule => rule.Value)];

    /// <summary>Runs until a write fails.</summary>
    public Task RunAsync(Action works, CancellationToken cancellation) =>
        new LeaderUpkeep(server, time, WatchTable.AclTokens).RunAsync(_ => KeepAsync(), works, cancellation);

    [GeneratedRegex("""^(?<kind>node|key|session)(?<prefix>_prefix)? "(?<name>[^"]+)" \{.*\}$""", RegexOptions.Multiline)]
    private static partial Regex NamingRule();

    private async Task KeepAsync()
    {
        (StateRoot root, long? term) = (server.Root, server.ReadyTerm);
        // Only what the restore has taken returns. A token that was revoked before it stays so.
        if (_seen is { } before && before.Term == term && before.Restore != root.LastRestore)
        {
            foreach (InitialToken token in before.Present.Where(token => root.Acl.FindSecret(token.Secret) is null))
                await CreateAsync(token);
        }

        if (_seen?.Term != term || _seen?.Restore != root.LastRestore)
        {
            foreach (InitialToken token in tokens)
                await ExtendPolicyAsync(token);
        }

        AclTables tables = server.Root.LastRestore == root.LastRestore ? server.Root.Acl : root.Acl;
        _seen = new(term, root.LastRestore, [.. tokens.Where(token => tables.FindSecret(token.Secret) is not null)]);
    }

    private async Task CreateAsync(InitialToken token)
    {
        AclPolicyRecord? policy = token.Rules is null ? null : server.Root.Acl.FindPolicyByName(token.Name);
        string id = token.Rules is null ? AclBuiltIn.GlobalManagement.Id : policy?.Id ?? Guid.NewGuid().ToString();
        if (token.Rules is not null && policy is null)
            await WriteAsync(new SetPolicy(new AclPolicyRecord { Id = id, Name = token.Name, Rules = token.Rules }, AclWrite.Put).Encode());
        await WriteAsync(new SetToken(token.With(id, time.GetUtcNow()), AclWrite.Put).Encode());
    }

    /// <summary>It only adds, so what an operator has narrowed stays, and so do the rights of the pods that still have old names.</summary>
    private async Task ExtendPolicyAsync(InitialToken token)
    {
        AclTables tables = server.Root.Acl;
        AclPolicyRecord? policy = tables.FindSecret(token.Secret)?.PolicyIds.Select(tables.FindPolicy)
            .FirstOrDefault(linked => linked?.Name == token.Name || linked?.Name == $"initial-{linked?.Id}");
        if (policy is null || token.Rules is null || MissingLines(token.Rules, policy.Rules) is not [_, ..] missing)
            return;
        string rules = $"{policy.Rules.TrimEnd()}\n{string.Join('\n', missing)}\n";
        // A policy that an operator has written as JSON cannot take these lines.
        if (AclRules.TryParse(rules, out _, out _) && !rules.TrimStart().StartsWith('{'))
            await WriteAsync(new SetPolicy(policy with { Rules = rules }, AclWrite.Put).Encode());
    }

    private async Task WriteAsync(CommandBuffer command)
    {
        if ((await server.ProposeAsLeaderAsync(command)).Refusal is { } refusal)
            throw new IOException(refusal);
    }

    /// <summary>What the last round has found.</summary>
    private sealed record Seen(long? Term, string Restore, List<InitialToken> Present);
}
