using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Cli.Commands.Entries;

/// <summary>config list (cli 8.2).</summary>
internal sealed class ConfigListCommand : EntryCommand
{
    private readonly StringFlag _filter;
    private readonly StringFlag _kind;

    /// <summary>Declares the flags.</summary>
    public ConfigListCommand()
    {
        _filter = Declare(new StringFlag("filter", "Expression that the entries must match. Only for the kind service-defaults."));
        _kind = Declare(new StringFlag("kind", "Kind of the config entries."));
    }

    /// <inheritdoc/>
    public override string Usage => "config list [options] -kind KIND";

    /// <inheritdoc/>
    public override string Description => """
        Prints the names of all config entries of a kind.

            $ consul config list -kind service-defaults
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string kind = _kind.Get(call.Flags);
        if (kind.Length == 0)
            return call.Io.Fail("Must specify the -kind parameter");
        using var client = Connect(call);
        var answer = await client.GetAsync(QueryOf(kind).WithFlag("stale", Client.IsStale(call.Flags)).WithOptional("filter", _filter.Get(call.Flags)), cancellation).ConfigureAwait(false);
        await new HiddenRows("config entry", ResourcesOf(kind)).NoteAsync(call, client, answer, cancellation).ConfigureAwait(false);
        using JsonDocument entries = answer.RequireJson($"Error listing config entries for kind \"{kind}\"");
        foreach (JsonElement entry in entries.RootElement.EnumerateArray())
        {
            // The entry of the mesh has no name of its own.
            call.Io.Out.WriteLine(entry.TryGetProperty("Name", out JsonElement name) ? CliOutput.Plain(name.GetString()!) : kind);
        }

        return ExitCode.Success;
    }

    private static string[] ResourcesOf(string kind) => EntryKinds.Find(kind)?.Rights switch
    {
        EntryRights.Service or EntryRights.Gateway or EntryRights.ServersOnly => ["service"],
        EntryRights.Intentions => ["intention"],
        EntryRights.PublicMesh => [],
        _ => ["mesh"],
    };
}
