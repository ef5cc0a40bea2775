using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Services;

/// <summary>A service to be registered or deregistered.</summary>
/// <param name="Id">ID; empty if the file gives none.</param>
/// <param name="Name">Name.</param>
/// <param name="Body">Body of the registration.</param>
internal sealed record ServiceToRegister(string Id, string Name, byte[] Body);

/// <summary>Services that files define; the files are read as agent configuration (cli 8.21).</summary>
internal static class ServiceFiles
{
    /// <summary>Loads the files, and says on standard error what of them is not used.</summary>
    public static IReadOnlyList<ServiceToRegister> Load(IReadOnlyList<string> paths, CliCall call)
    {
        var input = new ConfigInput { DevMode = true, Paths = paths, UsedKeys = ["service", "services"] };
        var load = ConfigLoader.Load(input, HostFacts.OfThisMachine());
        foreach (var warning in load.Warnings)
            call.Io.Error.WriteLine(warning);
        if (load.Config is not { } config)
            throw new CliFailure($"Error: {load.Error}");
        var blocks = config.Keys.Items("services");
        foreach (var block in blocks)
        {
            CheckAddresses(block);
            if (HasToken(block, AgentSchema.Root.Find("services")!.Block!))
                call.Warn($"the token in the service {GoQuote.Quote(block.Text("name"))} is ignored: use -token or CONSUL_HTTP_TOKEN");
        }

        if (config.Keys.Items("checks").Count > 0)
            call.Warn("a check outside a service is ignored. Put it into the block of its service, or into the agent's own files");
        if (blocks.Count == 0)
            call.Warn("the files define no service, so nothing is done");
        return [.. blocks.Select(block => new ServiceToRegister(block.Text("id"), block.Text("name"), ServiceRegistrationBody.Of(block)))];
    }

    /// <summary>A check or sidecar in the block can have a token, too.</summary>
    private static bool HasToken(ConfigValue block, ConfigBlock schema) =>
        block.Text("token").Length > 0 || schema.Fields.Any(field => field.Type switch
        {
            ConfigType.Block => block.Find(field.Name) is { } inner && HasToken(inner, field.Block!),
            ConfigType.BlockList => block.Find(field.Name)?.Items.Any(item => HasToken(item, field.Block!)) == true,
            _ => false,
        });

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
