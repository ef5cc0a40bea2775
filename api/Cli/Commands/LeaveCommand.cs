using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands;

/// <summary>leave (cli 8.11).</summary>
internal sealed class LeaveCommand() : ClientCommand(ClientFlagGroups.Client)
{
    /// <inheritdoc/>
    public override string Usage => "leave [options]";

    /// <inheritdoc/>
    public override string Description => """
        Makes the agent leave the cluster gracefully and shut down.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments.Count > 0)
        {
            call.Io.Error.WriteLine($"Error found unexpected args: [{string.Join(' ', call.Arguments)}]");
            call.Io.Out.Write(HelpText.Of(this, call.Io));
            return ExitCode.Failure;
        }

        using var client = Connect(call);
        var answer = await client.PutAsync(new ApiQuery("/v1/agent/leave"), null, cancellation).ConfigureAwait(false);
        return call.Confirm(answer, "Error leaving", "Graceful leave complete");
    }
}
