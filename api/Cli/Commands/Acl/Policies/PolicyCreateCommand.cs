using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl policy create (acl 11).</summary>
internal sealed class PolicyCreateCommand : PolicyWriteCommand
{
    private readonly StringFlag _name;

    /// <summary>Declares the flags.</summary>
    public PolicyCreateCommand() => _name = Declare(new StringFlag("name", "Name of the policy."));

    /// <inheritdoc/>
    public override string Usage => "acl policy create [options]";

    /// <inheritdoc/>
    public override string Description => """
        Creates a policy. Its rules may come from a file or from standard input.

            $ consul acl policy create -name "kv-readers" -description "Reads all keys" -rules 'key_prefix "" { policy = "read" }'
            $ consul acl policy create -name "kv-readers" -rules @rules.hcl
        """;

    /// <inheritdoc/>
    protected override Task ShowAsync(AclCall call) => _name.Get(call.Flags) is { Length: > 0 } name
        ? SendAsync(call, stored: default, name, default, "Failed to create new policy")
        : throw new CliFailure("Missing required '-name' flag", hasHelp: true);
}
