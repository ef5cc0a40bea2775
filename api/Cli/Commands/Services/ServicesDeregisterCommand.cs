using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Services;

/// <summary>services deregister (cli 8.21).</summary>
internal sealed class ServicesDeregisterCommand : ClientCommand
{
    private readonly StringFlag _id;

    /// <summary>Declares the flags.</summary>
    public ServicesDeregisterCommand() : base(ClientFlagGroups.Server | ClientFlagGroups.Namespace) =>
        _id = Declare(new StringFlag("id", "ID of the service; not given together with files."));

    /// <inheritdoc/>
    public override string Usage => "services deregister [options] [FILE...]";

    /// <inheritdoc/>
    public override string Description => """
        Deregisters a service that was registered with the local agent, by its ID
        or by the files that define it.

            $ consul services deregister -id=web
            $ consul services deregister web.json
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var (io, files, id) = (call.Io, call.Arguments, _id.Get(call.Flags));
        if (files.Count == 0 && id.Length == 0)
            return io.Fail("Service deregistration requires at least one argument or -id.");
        if (files.Count > 0 && id.Length > 0)
            return io.Fail("Service deregistration requires arguments or -id, not both.");
        Client.WarnOfDatacenter(call);
        IReadOnlyList<ServiceToRegister> services = files.Count > 0 ? ServiceFiles.Load(files, call) : [new ServiceToRegister(id, "", [])];
        using var client = Connect(call);
        foreach (var service in services)
        {
            var target = service.Id.Length > 0 ? service.Id : service.Name;
            var answer = await client.PutAsync(
                new ApiQuery("/v1/agent/service/deregister/" + Uri.EscapeDataString(target)), null, cancellation).ConfigureAwait(false);
            answer.Require($"Error deregistering service {GoQuote.Quote(service.Name.Length > 0 ? service.Name : target)}");
            io.Out.WriteLine($"Deregistered service: {target}");
        }

        return ExitCode.Success;
    }
}
