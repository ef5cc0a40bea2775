using Praetor.Core.Hcl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>What one host must change. <see cref="RemoteFiles"/> does it there, and <see cref="OutFolder"/> writes files for it.</summary>
internal sealed record HostEdit
{
    public const string Encrypt = "encrypt";
    public const string Tokens = "acl.tokens.";
    public const string PreferConfigured = "acl.prefer_configured_tokens";

    /// <summary>Small files that are replaced whole. Agents read them last, so they override the operator's own.</summary>
    public const string GossipFile = "zz-gossip.hcl", TokensFile = "zz-tokens.hcl";

    /// <summary>Values in HCL, by key: the gossip key, and tokens.</summary>
    public Dictionary<string, string> Settings { get; init; } = [];

    /// <summary>New secrets by the old ones, for the services, checks and watches in any of its files.</summary>
    public Dictionary<string, string> Successors { get; init; } = [];

    /// <summary>Edits the file that init has written for the host. Optional.</summary>
    public Func<string, string>? OwnFile { get; init; }

    /// <summary>Edits its trusted CAs. Optional.</summary>
    public Func<string, string>? Trusted { get; init; }

    /// <summary>Returns a new certificate and key, given the file of its certificate if that is known. Optional.</summary>
    public Func<string?, string>? KeyPair { get; init; }

    public bool NeedsReload => Settings.Count + Successors.Count > 0 || Trusted is not null || KeyPair is not null;

    /// <summary>Returns the texts of the small files for some of the settings, by name.</summary>
    /// <param name="keys">The settings.</param>
    /// <param name="present">Returns such a file as it is now, whose other settings stay; empty if there is none.</param>
    public Dictionary<string, string> SmallFiles(IEnumerable<string> keys, Func<string, string> present)
    {
        const string Title = "# Written by a rotation, and replaced whole by the next. This file holds secrets.\n";
        Dictionary<string, string> files = [];
        if (keys.Contains(Encrypt))
            files[GossipFile] = $"{Title}encrypt = {Settings[Encrypt]}\n";
        if (keys.All(static key => key == Encrypt))
            return files;
        HclObject before = AgentFile.Parse(present(TokensFile));
        string Line(string name) => (Settings.GetValueOrDefault(Tokens + name)
            ?? (AgentFile.Has(before, Tokens + name) ? AgentFile.Quote(AgentFile.Get(before, Tokens + name)) : null)) is { } value
            ? $"    {name} = {value}\n"
            : "";
        string preferred = Settings.ContainsKey(PreferConfigured) || AgentFile.Has(before, PreferConfigured)
            ? "  prefer_configured_tokens = true\n"
            : "";
        string lines = string.Concat(Hosting.Gossip.UsedSecrets.TokenNames.Select(Line));
        files[TokensFile] = $"{Title}acl {{\n{preferred}  tokens {{\n{lines}  }}\n}}\n";
        return files;
    }
}
