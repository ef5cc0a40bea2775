using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl role update (acl 11).</summary>
internal sealed class RoleUpdateCommand : RoleWriteCommand
{
    private readonly StringFlag _id;
    private readonly StringFlag _name;
    private readonly BoolFlag _noMerge;

    /// <summary>Declares the flags.</summary>
    public RoleUpdateCommand()
    {
        _id = Declare(ObjectFlags.IdFlag(AclKind.Role));
        _name = Declare(new StringFlag("name", "New name of the role."));
        _noMerge = Declare(new BoolFlag("no-merge", "Clears fields that no flag sets. The default value is false."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl role update [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes a role. Policies and identities are added to those that it has.

            $ consul acl role update -id "abcd" -policy-name "kv-readers"

        To replace all of it:

            $ consul acl role update -id "abcd" -no-merge -name "developers" -policy-name "kv-readers"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        if (_id.Get(call.Flags) is not { Length: > 0 } given)
            throw new CliFailure("Cannot update a role without specifying the -id parameter");
        string id = await ObjectFlags.ResolveAsync(call, AclKind.Role, given).ConfigureAwait(false);
        AclGrants grants = await ReadGrantsAsync(call).ConfigureAwait(false);
        var stored = await ObjectFlags.ReadAsync(call, AclKind.Role, id, "reading").ConfigureAwait(false);
        stored = await call.OriginalOfAsync(AclKind.Role, stored).ConfigureAwait(false);
        var current = _noMerge.Get(call.Flags) ? default : stored;
        AclGrants old = AclGrants.Read(current);
        // The agent drops what is there twice.
        var all = new AclGrants
        {
            Policies = [.. old.Policies, .. grants.Policies],
            Services = [.. old.Services, .. grants.Services],
            Nodes = [.. old.Nodes, .. grants.Nodes],
            Templates = [.. old.Templates, .. grants.Templates],
        };
        await SendAsync(call, stored, _name.IsSet(call.Flags) ? _name.Get(call.Flags) : current.Text("Name"),
            DescriptionFlag.IsSet(call.Flags) ? DescriptionFlag.Get(call.Flags) : current.Text("Description"), all, $"Error updating role \"{id}\"").ConfigureAwait(false);
    }
}
