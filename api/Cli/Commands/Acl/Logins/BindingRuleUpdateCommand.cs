using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>acl binding-rule update (acl 11).</summary>
internal sealed class BindingRuleUpdateCommand : BindingRuleWriteCommand
{
    private readonly StringFlag _id;
    private readonly BoolFlag _noMerge;

    /// <summary>Declares the flags.</summary>
    public BindingRuleUpdateCommand()
    {
        _id = Declare(ObjectFlags.IdFlag(AclKind.BindingRule));
        _noMerge = Declare(new BoolFlag("no-merge", "Clears fields that no flag sets. The default value is false."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl binding-rule update [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes a binding rule. Other fields keep their values.

            $ consul acl binding-rule update -id "43cb72df" -bind-name 'k8s-${serviceaccount.name}'
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        if (_id.Get(call.Flags) is not { Length: > 0 } given)
            throw new CliFailure("Cannot update a binding rule without specifying the -id parameter");
        string id = await ObjectFlags.ResolveAsync(call, AclKind.BindingRule, given).ConfigureAwait(false);
        var current = await ObjectFlags.ReadAsync(call, AclKind.BindingRule, id, "reading").ConfigureAwait(false);
        await SendAsync(call, current, current.Text("AuthMethod"), _noMerge.Get(call.Flags) ? default : current,
            $"Error updating binding rule \"{id}\"").ConfigureAwait(false);
    }
}
