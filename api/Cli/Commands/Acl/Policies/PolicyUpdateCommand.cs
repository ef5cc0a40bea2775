using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl policy update (acl 11).</summary>
internal sealed class PolicyUpdateCommand : PolicyWriteCommand
{
    private readonly ObjectFlags _policy;
    private readonly BoolFlag _noMerge;

    /// <summary>Declares the flags.</summary>
    public PolicyUpdateCommand()
    {
        _policy = new ObjectFlags(flag => Declare(flag), AclKind.Policy, "Name of the policy; with -id its new name.");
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
        var current = await _policy.ReadAsync(call, "reading").ConfigureAwait(false);
        current = await call.OriginalOfAsync(AclKind.Policy, current).ConfigureAwait(false);
        var (id, name) = (current.Text("ID"), _policy.GivenName(call));
        bool isMerged = !_noMerge.Get(call.Flags);
        name = isMerged && name.Length == 0 ? current.Text("Name") : name;
        await SendAsync(call, current, name, isMerged ? current : default, $"Error updating policy \"{id}\"").ConfigureAwait(false);
    }
}
