using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>peering establish (mesh 13).</summary>
internal sealed class PeeringEstablishCommand : PeeringCommand
{
    private readonly StringFlag _token;

    /// <summary>Declares the flags.</summary>
    public PeeringEstablishCommand() : base(hasFormat: false, hasMeta: true) => _token = Declare(new StringFlag("peering-token", "The token from the other cluster. Required."));

    /// <inheritdoc/>
    public override string Usage => "peering establish [options] -name NAME -peering-token TOKEN";

    /// <inheritdoc/>
    public override string Description => "Connects to the cluster that generated a token.";

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(CliCall call, ConsulClient client, string name, CancellationToken cancellation)
    {
        if (_token.Get(call.Flags) is not { Length: > 0 } token)
            return call.Io.Fail("Missing the required -peering-token flag");
        byte[] body = BodyOf(call, name, json => json.Member("PeeringToken"u8, token));
        ApiAnswer answer = await client.SendAsync(HttpMethod.Post, new ApiQuery("/v1/peering/establish"), body, cancellation).ConfigureAwait(false);
        return call.Confirm(answer, $"Error establishing peering for {name}", $"Successfully established peering connection with {name}");
    }
}
