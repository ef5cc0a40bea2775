using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;

namespace Praetor.Api.Cli.Commands.Services;

/// <summary>A service to be registered or deregistered.</summary>
/// <param name="Id">ID; empty if the file gives none.</param>
/// <param name="Name">Name.</param>
/// <param name="Body">Body of the registration.</param>
internal sealed record ServiceToRegister(string Id, string Name, byte[] Body);

/// <summary>Services that files define; the files are read as agent configuration (cli 8.21).</summary>
internal static class ServiceFiles
{
    /// <summary>Loads the files; warnings go to standard error.</summary>
    public static IReadOnlyList<ServiceToRegister> Load(IReadOnlyList<string> paths, CliIo io)
    {
        var load = ConfigLoader.Load(new ConfigInput { DevMode = true, Paths = paths }, HostFacts.OfThisMachine());
        foreach (var warning in load.Warnings)
            io.Error.WriteLine(warning);
        if (load.Config is not { } config)
            throw new CliFailure($"Error: {load.Error}");
        var blocks = config.Keys.Items("services");
        foreach (var block in blocks)
            CheckAddresses(block);
        return [.. blocks.Select(block => new ServiceToRegister(block.Text("id"), block.Text("name"), ServiceRegistrationBody.Of(block)))];
    }

    private static void CheckAddresses(ConfigValue block)
    {
        if (ServiceAddressRules.Error(block.Text("address")) is { } error)
            throw new CliFailure($"Invalid Service address for service '{block.Text("name")}'. Use port field instead: {error}");
        foreach (var (name, tagged) in block.Find("tagged_addresses")?.Members ?? [])
        {
            if (ServiceAddressRules.Error(tagged.Text("address")) is { } taggedError)
                throw new CliFailure($"Invalid Tagged address for tagged address '{name}': {taggedError}");
        }
    }
}
