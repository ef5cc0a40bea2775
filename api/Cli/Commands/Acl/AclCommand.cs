namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>A command that asks the agent about access control, in one request or several (acl 11).</summary>
internal abstract class AclCommand(ClientFlagGroups groups = ClientFlagGroups.Server | ClientFlagGroups.Namespace) : ClientCommand(groups)
{
    /// <summary>True if the command uses or refuses the words after its flags.</summary>
    protected virtual bool ReadsArguments => false;

    /// <inheritdoc/>
    public sealed override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (!ReadsArguments)
            call.IgnoreArguments();
        using var client = Connect(call);
        return await RunAsync(new AclCall(call, client, cancellation)).ConfigureAwait(false);
    }

    /// <summary>Runs the command and returns the exit code.</summary>
    protected abstract Task<int> RunAsync(AclCall call);
}
