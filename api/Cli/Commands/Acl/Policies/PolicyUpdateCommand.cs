using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl policy update (acl 11).</summary>
internal sealed class PolicyUpdateCommand : PolicyWriteCommand
{
    private readonly StringFlag _id;
    private readonly StringFlag _name;
    private readonly BoolFlag _noMerge;

    /// <summary>Declares the flags.</summary>
    public PolicyUpdateCommand()
    {
        _id = Declare(ObjectFlags.IdFlag(AclKind.Policy));
        _name = Declare(new StringFlag("name", "Name of the policy; with -id its new name."));
        _noMerge = Declare(new BoolFlag("no-merge", "Clears fields that no flag sets. The default value is false."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl policy update [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes a policy. Other fields keep their values.

            $ consul acl policy update -name "kv-readers" -rules @rules.hcl

        To rename one, give its id:

            $ consul acl policy update -id "abcd" -name "readers"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        var (id, name) = (_id.Get(call.Flags), _name.Get(call.Flags));
        if (id.Length + name.Length == 0)
            throw new CliFailure("Must specify either the -id or -name parameters");
        var current = id.Length == 0
            ? await call.FindAsync(new ApiQuery(AclKind.Policy.PathOfName(name)), $"Error reading policy \"name:{name}\"").ConfigureAwait(false) ?? throw new CliFailure($"Error policy not found: {name}")
            : await ObjectFlags.ReadAsync(call, AclKind.Policy, await ObjectFlags.ResolveAsync(call, AclKind.Policy, id).ConfigureAwait(false), "reading").ConfigureAwait(false);
        id = current.Text("ID");
        bool isMerged = !_noMerge.Get(call.Flags);
        await SendAsync(call, id, isMerged && name.Length == 0 ? current.Text("Name") : name, isMerged ? current : default, $"Error updating policy \"{id}\"").ConfigureAwait(false);
    }
}
