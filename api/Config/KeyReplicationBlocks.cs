using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;
using Praetor.Core.State.Replication;

namespace Praetor.Api.Config;

/// <summary>The <c>kv_replication</c> stanzas (datacenters 11.1).</summary>
internal static class KeyReplicationBlocks
{
    /// <summary>Each write of a key is compared with all rules.</summary>
    private const int MaxRules = 64;

    /// <summary>Reads and checks the rules. The source leaves its own ones out, so that all datacenters can have the same file.</summary>
    public static IReadOnlyList<KeyRule> Read(ConfigReader keys)
    {
        string datacenter = keys.Text("datacenter", AgentConfig.DefaultDatacenter).ToLowerInvariant();
        List<KeyRule> rules = [];
        foreach (ConfigValue block in keys.Items("kv_replication"))
        {
            string prefix = block.Find("prefix")?.AsString ?? "";
            var rule = new KeyRule((block.Find("source_datacenter")?.AsString ?? "").ToLowerInvariant(), prefix, block.Find("destination_prefix")?.AsString ?? prefix);
            if (ProblemOf(rule, rules) is { } problem)
                keys.Report($"kv_replication[{GoQuote.Quote(prefix)}]: {problem}");
            else if (rule.Source != datacenter)
                rules.Add(rule);
        }

        return rules;
    }

    private static string? ProblemOf(KeyRule rule, List<KeyRule> others) =>
        rule.Source.Length == 0 ? "source_datacenter must be set"
        : rule.Prefix.Length == 0 || rule.Destination.Length == 0 ? "a prefix cannot be empty"
        : rule.Prefix[0] == '/' || rule.Destination[0] == '/' ? "a prefix cannot begin with /"
        : rule.Prefix.EndsWith('/') != rule.Destination.EndsWith('/') ? "both prefixes must end with /, or neither"
        : others.Find(other => other.Destination.StartsWith(rule.Destination, StringComparison.Ordinal) || rule.Destination.StartsWith(other.Destination, StringComparison.Ordinal)) is { } overlap
            ? $"its destination overlaps with {GoQuote.Quote(overlap.Destination)}"
        : others.Count == MaxRules ? $"at most {MaxRules} rules are possible"
        : null;
}
