using System.Text;
using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Entries;

/// <summary>config read (cli 8.2).</summary>
internal sealed class ConfigReadCommand : EntryCommand
{
    private readonly StringFlag _kind;
    private readonly StringFlag _name;

    /// <summary>Declares the flags.</summary>
    public ConfigReadCommand()
    {
        _kind = Declare(new StringFlag("kind", "Kind of the config entry."));
        _name = Declare(new StringFlag("name", "Name of the config entry."));
    }

    /// <inheritdoc/>
    public override string Usage => "config read [options] -kind KIND -name NAME";

    /// <inheritdoc/>
    public override string Description => """
        Prints a config entry in JSON, as config write reads it.

            $ consul config read -kind service-defaults -name web
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string kind = _kind.Get(call.Flags), name = _name.Get(call.Flags);
        if (kind.Length == 0)
            return call.Io.Fail("Must specify the -kind parameter");
        if (name.Length == 0)
            return call.Io.Fail("Must specify the -name parameter");
        using var client = Connect(call);
        var answer = await client.GetAsync(QueryOf(kind, name).WithFlag("stale", Client.IsStale(call.Flags)), cancellation).ConfigureAwait(false);
        answer.Require($"Error reading config entry {kind}/{name}");
        call.Io.Out.WriteExactLine(IndentedJson.Format(Encoding.UTF8.GetString(answer.Body), "    "));
        return ExitCode.Success;
    }
}
