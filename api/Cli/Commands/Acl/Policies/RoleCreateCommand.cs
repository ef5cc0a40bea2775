using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl role create (acl 11).</summary>
internal sealed class RoleCreateCommand : RoleWriteCommand
{
    private readonly StringFlag _name;

    /// <summary>Declares the flags.</summary>
    public RoleCreateCommand() => _name = Declare(new StringFlag("name", "Name of the role."));

    /// <inheritdoc/>
    public override string Usage => "acl role create [options]";

    /// <inheritdoc/>
    public override string Description => """
        Creates a role: policies and identities under one name, for many tokens.

            $ consul acl role create -name "developers" -policy-name "kv-readers" -service-identity "web"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        if (_name.Get(call.Flags) is not { Length: > 0 } name)
            throw new CliFailure("Missing required '-name' flag", hasHelp: true);
        AclGrants grants = await ReadGrantsAsync(call).ConfigureAwait(false);
        if (grants.IsEmpty)
        {
            throw new CliFailure(
                "Cannot create a role without specifying -policy-name, -policy-id, -service-identity, -node-identity, -templated-policy, or -templated-policy-file at least once");
        }

        await SendAsync(call, stored: default, name, DescriptionFlag.Get(call.Flags), grants, "Failed to create new role")
            .ConfigureAwait(false);
    }
}
