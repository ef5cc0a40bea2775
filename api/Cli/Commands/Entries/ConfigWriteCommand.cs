using Praetor.Api.Client;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Api.Cli.Commands.Entries;

/// <summary>config write (cli 8.2).</summary>
internal sealed class ConfigWriteCommand : EntryCommand
{
    private const string Permissive = "permissive";

    private readonly CasFlags _cas;

    /// <summary>Declares the flags.</summary>
    public ConfigWriteCommand() => _cas = new CasFlags(Declare, Declare);

    /// <inheritdoc/>
    public override string Usage => "config write [options] FILE";

    /// <inheritdoc/>
    public override string Description => """
        Creates or replaces a config entry. The file is written in HCL or JSON; - stands for
        standard input.

            $ consul config write web.hcl

        The file looks like this:

            Kind     = "service-defaults"
            Name     = "web"
            Protocol = "http"

        Write the entry only if its ModifyIndex is still 27:

            $ consul config write -cas -modify-index=27 web.hcl
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments is not [var file])
            return call.Io.Fail("Must provide exactly one positional argument to specify the config entry to write");
        string? expected = _cas.Read(call, canBeZero: true);
        ConfigEntry entry = Load(file, call);
        string name = $"{entry.Kind.Name}/{entry.Name}";
        using var client = Connect(call);
        var answer = await client.PutAsync(new ApiQuery("/v1/config").WithOptional("cas", expected), entry.Kind.Encode(entry, hasStatus: false), cancellation).ConfigureAwait(false);
        answer.Require($"Error writing config entry {name}");
        if (!answer.IsTrue)
            return call.Io.Fail($"Config entry not updated: {name}");
        call.Io.Out.WriteLine($"Config entry written: {name}");
        foreach (string warning in entry.Warnings())
            call.Io.Error.WriteLine($"WARNING: {warning}");
        if (entry is ServiceDefaults { MutualTlsMode: Permissive } or ProxyDefaults { MutualTlsMode: Permissive })
        {
            call.Io.Error.WriteLine("WARNING: MutualTLSMode=permissive is insecure. Every program that reaches the service can call it, whatever intentions say. "
                + "Set it to strict when all callers are in the mesh.");
        }

        return ExitCode.Success;
    }
}
