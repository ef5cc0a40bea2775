using System.Globalization;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Api.Cli.Commands.Entries;

/// <summary>A command for config entries (cli 8.2).</summary>
internal abstract class EntryCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
    /// <inheritdoc/>
    protected override string ConnectErrorPrefix => "Error connect to Consul agent: ";

    /// <summary>Where an entry is, or the entries of a kind.</summary>
    protected static ApiQuery QueryOf(string kind, string? name = null) => new($"/v1/config/{Uri.EscapeDataString(kind)}{(name is null ? "" : $"/{Uri.EscapeDataString(name)}")}");

    /// <summary>Reads an entry from a file, or from standard input.</summary>
    /// <param name="path">The file; <c>-</c> for standard input.</param>
    /// <param name="io">The streams.</param>
    /// <returns>The entry. The agent checks whether it is valid.</returns>
    protected static ConfigEntry Load(string path, CliCall call)
    {
        if (path.Length == 0)
            throw new CliFailure("Failed to load data: must specify a file path or '-' for stdin");
        string text = TextArgument.Read(path == "-" ? path : $"@{call.Io.PathOf(path)}", call.Io, "Failed to load data: ");
        var source = new ConfigSource(path, ConfigSource.Hcl, text);
        ConfigWarnings losses = [];
        source.WarnOfLosses(losses);
        losses.Texts.ForEach(call.Warn);
        string? refusal = source.Parse(out ConfigValue document);
        ConfigEntry? entry =
            refusal is null ? EntryKinds.Read(ConfigBlockValues.ToJson(document.Plain()), DocumentSource.File, out refusal) : null;
        return entry ?? throw new CliFailure($"Failed to decode config entry input: {refusal}");
    }
}

/// <summary>The flags <c>-cas</c> and <c>-modify-index</c>.</summary>
internal sealed class CasFlags(Func<BoolFlag, BoolFlag> declareFlag, Func<UintFlag, UintFlag> declareIndex)
{
    private readonly BoolFlag _cas = declareFlag(new BoolFlag("cas", "Changes the entry only if its ModifyIndex is that of -modify-index. The default value is false."));
    private readonly UintFlag _modifyIndex = declareIndex(new UintFlag("modify-index", "ModifyIndex that the entry must have for -cas."));

    /// <summary>Reads the flags.</summary>
    /// <param name="call">The command line.</param>
    /// <param name="canBeZero">True if 0 stands for an entry that does not exist yet.</param>
    /// <returns>The index for the request; null without <c>-cas</c>.</returns>
    public string? Read(CliCall call, bool canBeZero)
    {
        ulong index = _modifyIndex.Get(call.Flags);
        if (!_cas.Get(call.Flags))
            return index == 0 ? null : throw new CliFailure("Cannot specify -modify-index without -cas");
        return index > 0 || canBeZero ? index.ToString(CultureInfo.InvariantCulture)
            : throw new CliFailure("Must specify a -modify-index greater than 0 with -cas");
    }
}
