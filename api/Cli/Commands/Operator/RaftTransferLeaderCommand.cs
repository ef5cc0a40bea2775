using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator raft transfer-leader (cli 8.17).</summary>
internal sealed class RaftTransferLeaderCommand : OperatorCommand
{
    private readonly StringFlag _id;

    /// <summary>Declares the flag.</summary>
    public RaftTransferLeaderCommand() => _id = Declare(new StringFlag("id", "ID of the new leader. The default is the server with the "
        + "most recent log."));

    /// <inheritdoc/>
    public override string Usage => "operator raft transfer-leader [options]";

    /// <inheritdoc/>
    public override string Description => """
        Hands leadership over to another server.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        using var client = Connect(call);
        var query = new ApiQuery("/v1/operator/raft/transfer-leader").WithOptional("id", _id.Get(call.Flags)).WithFlag("stale", Client.IsStale(call.Flags));
        var answer = await client.SendAsync(HttpMethod.Post, query, null, cancellation).ConfigureAwait(false);
        return call.Confirm(answer, "Error transfering leadership: Failed to transfer leadership", "Success");
    }
}
