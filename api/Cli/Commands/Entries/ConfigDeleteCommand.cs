using Praetor.Api.Cli.Flags;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Cli.Commands.Entries;

/// <summary>config delete (cli 8.2).</summary>
internal sealed class ConfigDeleteCommand : EntryCommand
{
    private readonly CasFlags _cas;
    private readonly StringFlag _file;
    private readonly StringFlag _kind;
    private readonly StringFlag _name;

    /// <summary>Declares the flags.</summary>
    public ConfigDeleteCommand()
    {
        _cas = new CasFlags(Declare, Declare);
        _file = Declare(new StringFlag("filename", "File with the config entry, in place of -kind and -name."));
        _kind = Declare(new StringFlag("kind", "Kind of the config entry."));
        _name = Declare(new StringFlag("name", "Name of the config entry."));
    }

    /// <inheritdoc/>
    public override string Usage => "config delete [options] (-kind KIND -name NAME | -filename FILE)";

    /// <inheritdoc/>
    public override string Description => """
        Deletes a config entry. An entry that does not exist is no error.

            $ consul config delete -kind service-defaults -name web
            $ consul config delete -filename web.hcl
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string kind = _kind.Get(call.Flags), name = _name.Get(call.Flags), file = _file.Get(call.Flags);
        if (file.Length > 0 && (kind.Length > 0 || name.Length > 0))
            return call.Io.Fail("filename can't be used with kind or name");
        if (file.Length == 0 && kind.Length == 0)
            return call.Io.Fail("Must specify the -kind or -filename parameter");
        if (file.Length == 0 && name.Length == 0)
            return call.Io.Fail("Must specify the -name parameter");
        string? expected = _cas.Read(call, canBeZero: false);
        if (file.Length > 0)
        {
            ConfigEntry entry = Load(file, call);
            (kind, name) = (entry.Kind.Name, entry.Name);
        }

        using var client = Connect(call);
        var answer = await client.DeleteAsync(QueryOf(kind, name).WithOptional("cas", expected), cancellation).ConfigureAwait(false);
        answer.Require($"Error deleting config entry {kind}/{name}");
        if (expected is not null && !answer.IsTrue)
            return call.Io.Fail($"Config entry not deleted: {kind}/{name}");
        call.Io.Out.WriteLine($"Config entry deleted: {kind}/{name}");
        return ExitCode.Success;
    }
}
