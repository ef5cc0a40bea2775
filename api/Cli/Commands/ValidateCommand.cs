using Praetor.Api.Cli.Agent;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;

namespace Praetor.Api.Cli.Commands;

/// <summary>validate (cli 8.23).</summary>
internal sealed class ValidateCommand : CliCommand
{
    private readonly BoolFlag _quiet;
    private readonly StringFlag _format;

    /// <summary>Declares the flags.</summary>
    public ValidateCommand()
    {
        _quiet = Declare(new BoolFlag("quiet", "Prints nothing when the configuration is valid."));
        _format = Declare(new StringFlag("config-format", "Format of all files, whatever they are called: hcl or json."));
    }

    /// <inheritdoc/>
    public override string Usage => "validate [options] FILE_OR_DIRECTORY...";

    /// <inheritdoc/>
    public override string Description => """
        Reads configuration files as the agent would and tells the first thing that is wrong with them. Nothing is
        started, and no agent is asked. What only this machine lacks, such as a certificate's file, is a warning.
        Name all files of the agent: a part, such as one service, is refused because it lacks data_dir.
        """;

    /// <inheritdoc/>
    public override string? FlagErrorTrailer(string error) => error;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var format = _format.Get(call.Flags);
        if (format is not ("" or "hcl" or "json"))
            return call.Io.Fail("-config-format must be either 'hcl' or 'json");
        if (call.Arguments.Count == 0)
            return call.Io.Fail("Must specify at least one config file or directory");
        var load = ConfigLoader.Load(new ConfigInput { Paths = call.Arguments, Format = format.Length > 0 ? format : null }, HostFacts.OfThisMachine());
        if (load.Error == ConfigRules.NoDataDirectory)
            call.LastWords.AddRange([.. load.Warnings, WholeOnly(call.Io.ProgramName)]);
        if (load.Error is { } error)
            return call.Io.Fail($"Config validation failed: {error}");
        List<string> warnings = [.. load.Warnings];
        if (await StartRehearsal.RunAsync(load.Config!, warnings).ConfigureAwait(false) is { } refusal)
            return call.Io.Fail($"Config validation failed: {refusal}");
        if (_quiet.Get(call.Flags))
            return ExitCode.Success;
        foreach (var warning in warnings)
            call.Io.Error.WriteLine(warning);
        call.Io.Out.WriteLine("Configuration is valid!");
        return ExitCode.Success;
    }

    private static string WholeOnly(string program) => $"""
        This command checks the whole configuration of an agent. To check a part, such as a service, name the rest as well:
            {program} validate /etc/consul.d FILE
        If the agent gets -data-dir as a flag, or is not on this machine, add a file that sets data_dir.
        """;
}
