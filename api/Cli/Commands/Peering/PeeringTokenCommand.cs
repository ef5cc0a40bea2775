using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>peering generate-token (mesh 13).</summary>
internal sealed class PeeringTokenCommand : PeeringCommand
{
    private readonly ListFlag _addresses;

    /// <summary>Declares the flags.</summary>
    public PeeringTokenCommand() : base(hasMeta: true) =>
        _addresses = Declare(new ListFlag("server-external-addresses", "Where the peer reaches the servers, such as a load balancer: host:port, separated by commas."));

    /// <inheritdoc/>
    public override string Usage => "peering generate-token [options] -name NAME";

    /// <inheritdoc/>
    public override string Description => "Prints the token with which another cluster connects. It is a secret, and works once.";

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(CliCall call, ConsulClient client, string name, CancellationToken cancellation)
    {
        string[] addresses = string.Join(',', _addresses.Get(call.Flags)).Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        byte[] body = BodyOf(call, name, json => json.ListIfSet("ServerExternalAddresses", addresses));
        ApiAnswer answer = await client.SendAsync(HttpMethod.Post, new ApiQuery("/v1/peering/token"), body, cancellation).ConfigureAwait(false);
        return Print(call, answer, $"Error generating peering token for {name}", static made => made.Text("PeeringToken") + "\n");
    }
}
