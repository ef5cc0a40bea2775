using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl policy, role, auth-method and binding-rule read (acl 11).</summary>
internal sealed class AclReadCommand : AclObjectCommand
{
    private readonly AclKind _kind;
    private readonly ObjectFlags _object;

    /// <summary>Declares the flags.</summary>
    public AclReadCommand(AclKind kind)
    {
        _kind = kind;
        _object = new ObjectFlags(flag => Declare(flag), kind);
    }

    /// <inheritdoc/>
    public override string Usage => $"acl {_kind.Word} read [options]";

    /// <inheritdoc/>
    public override string Description => $"""
        Prints {_kind.ANoun}.

            $ consul acl {_kind.Word} read {(_kind.HasName ? "-name example" : "-id 29ea4be3-7ac0-4f68-a99a-23256b3d5f37")}
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        JsonElement item = await _object.ReadAsync(call, "reading").ConfigureAwait(false);
        Show(call, _kind, item);
        if (_kind == AclKind.Policy)
            call.WarnOfRules(item.Text("Rules"));
    }
}
