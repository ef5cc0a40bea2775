using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Bootstrap;

namespace Praetor.Api.Cli.Commands.Troubleshoot;

/// <summary>A command that reads the admin address of an Envoy (cli 8.22). It accepts the client flags, as Consul's does.</summary>
internal abstract class EnvoyAdminCommand : ClientCommand
{
    private readonly StringFlag _endpoint;

    /// <summary>Declares the flags.</summary>
    protected EnvoyAdminCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server) =>
        _endpoint = Declare(new StringFlag("envoy-admin-endpoint", "Host and port of Envoy's admin interface. "
            + "The ENVOY_ADMIN_ENDPOINT environment variable sets it too. The default is localhost:19000."));

    /// <inheritdoc/>
    public override string? FlagErrorTrailer(string error) => $"Failed to parse args: {error}";

    /// <summary>Prints the result of <paramref name="read"/>, and returns the exit code.</summary>
    /// <param name="call">The call.</param>
    /// <param name="errorPrefix">Precedes the error if Envoy cannot be read.</param>
    /// <param name="read">Asks Envoy, and returns the output.</param>
    protected async Task<int> PrintAsync(CliCall call, string errorPrefix, Func<EnvoyAdmin, Task<string>> read)
    {
        call.RequireAtMost(0);
        string address = call.FlagOrVariable(_endpoint, "ENVOY_ADMIN_ENDPOINT") ?? "localhost:19000";
        if (!IsHostAndPort(address) || ConsulClient.Create(new ClientSettings { Address = address }, out ConsulClient client) is not null)
            return call.Io.Fail($"Invalid Envoy Admin endpoint: address {address}: it must be a host and a port");
        using (client)
        {
            foreach (CliFlag flag in Client.All.Where(flag => flag.IsSet(call.Flags)))
                call.Io.Error.WriteLine($"-{flag.Name} has no effect: this command asks only Envoy");
            try
            {
                call.Io.Out.Write(await read(new EnvoyAdmin(client, call.Io)).ConfigureAwait(false));
                return ExitCode.Success;
            }
            catch (IOException unreadable)
            {
                return call.Io.Fail(errorPrefix + CliOutput.Plain(unreadable.Message));
            }
        }
    }

    private static bool IsHostAndPort(string address) =>
        BootstrapAddresses.TrySplit(address, out _, out _) && !address.AsSpan().ContainsAny("/@?#");
}
