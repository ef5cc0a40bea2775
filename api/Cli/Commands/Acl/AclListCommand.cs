using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl token, policy, role, auth-method and binding-rule list (acl 11).</summary>
internal sealed class AclListCommand : AclObjectCommand
{
    private readonly AclKind _kind;
    private readonly StringFlag? _method;

    /// <summary>Declares the flags.</summary>
    public AclListCommand(AclKind kind)
    {
        _kind = kind;
        if (kind == AclKind.BindingRule)
            _method = Declare(new StringFlag("method", "Lists the rules of this auth method alone."));
    }

    /// <inheritdoc/>
    public override string Usage => $"acl {_kind.Word} list [options]";

    /// <inheritdoc/>
    public override string Description => $"""
        Lists all {AclCommands.Plural(_kind.Noun)}.

            $ consul acl {_kind.Word} list
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        var query = new ApiQuery(_kind.ListPath).WithOptional("authmethod", _method?.Get(call.Flags));
        ShowList(call, _kind, await call.GetAsync(query, $"Failed to retrieve the {_kind.Noun} list").ConfigureAwait(false));
    }
}
