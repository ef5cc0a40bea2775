using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Cluster;

/// <summary>force-leave (cli 8.5).</summary>
internal sealed class ForceLeaveCommand : ClientCommand
{
    private readonly BoolFlag _prune;
    private readonly BoolFlag _wan;

    /// <summary>Declares the flags.</summary>
    public ForceLeaveCommand()
        : base(ClientFlagGroups.Partition)
    {
        _prune = Declare(new BoolFlag("prune", "Removes the member from the list of members altogether."));
        _wan = Declare(new BoolFlag("wan", "Only in the WAN pool."));
    }

    /// <inheritdoc/>
    public override string Usage => "force-leave [options] name";

    /// <inheritdoc/>
    public override string Description => """
        Marks a failed member as left, so that the cluster stops trying to reach it. A member that is alive refutes this and stays.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments.Count != 1)
            return call.FailWithHelp(this, "A single node name must be specified to force leave.");
        using var client = Connect(call);
        var query = new ApiQuery("/v1/agent/force-leave/" + ApiQuery.EscapePath(call.Arguments[0]))
            .WithFlag("prune", _prune.Get(call.Flags)).WithFlag("wan", _wan.Get(call.Flags));
        var answer = await client.PutAsync(query, null, cancellation).ConfigureAwait(false);
        return answer.Error is { } error ? call.Io.Fail($"Error force leaving: {error}") : ExitCode.Success;
    }
}
