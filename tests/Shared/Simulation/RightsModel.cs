using System.Collections.Immutable;

namespace Praetor.Tests.Simulation;

/// <summary>A rule for keys.</summary>
/// <param name="Label">The key, or the prefix of keys.</param>
/// <param name="IsPrefix">The rule is for all keys that begin with the label.</param>
/// <param name="Access">read, write or deny.</param>
internal readonly record struct KeyRule(string Label, bool IsPrefix, string Access)
{
    public override string ToString() => $$"""{{(IsPrefix ? "key_prefix" : "key")}} "{{Label}}" { policy = "{{Access}}" }""";
}

/// <summary>What a token is linked to, and when it ends.</summary>
internal sealed record ModelToken(IReadOnlyList<string> Policies, IReadOnlyList<string> Roles, DateTimeOffset? End);

/// <summary>
/// Which keys tokens may write, by the words of the reference (acl 3.2) and without the product's code. Slow and simple, to judge the product. Immutable.
/// </summary>
internal sealed record RightsModel
{
    /// <summary>Rules by policy.</summary>
    public ImmutableDictionary<string, IReadOnlyList<KeyRule>> Policies { get; init; } = ImmutableDictionary<string, IReadOnlyList<KeyRule>>.Empty;

    /// <summary>Policies by role.</summary>
    public ImmutableDictionary<string, IReadOnlyList<string>> Roles { get; init; } = ImmutableDictionary<string, IReadOnlyList<string>>.Empty;

    /// <summary>Tokens by accessor.</summary>
    public ImmutableDictionary<string, ModelToken> Tokens { get; init; } = ImmutableDictionary<string, ModelToken>.Empty;

    /// <summary>Whether a token may write a key. Only a rule allows it.</summary>
    public bool MayWrite(string accessorId, string key, DateTimeOffset now)
    {
        if (!Tokens.TryGetValue(accessorId, out ModelToken? token) || token.End <= now)
            return false;
        IEnumerable<string> policies = token.Policies.Concat(token.Roles.SelectMany(role => Roles.GetValueOrDefault(role) ?? []));
        KeyRule[] matching = [.. policies.SelectMany(policy => Policies.GetValueOrDefault(policy) ?? []).Where(rule => rule.IsPrefix ? key.StartsWith(rule.Label, StringComparison.Ordinal) : key == rule.Label)];
        if (matching.Length == 0)
            return false;
        // An exact rule decides alone, otherwise the longest prefix. Several policies may have a rule for the same label.
        KeyRule closest = matching.OrderBy(static rule => rule.IsPrefix).ThenByDescending(static rule => rule.Label.Length).First();
        string[] accesses = [.. matching.Where(rule => rule.Label == closest.Label && rule.IsPrefix == closest.IsPrefix).Select(static rule => rule.Access)];
        return accesses.Contains("write") && !accesses.Contains("deny");
    }
}
