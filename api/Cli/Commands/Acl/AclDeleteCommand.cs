using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Commands.Acl.Tokens;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl token, policy, role, auth-method and binding-rule delete (acl 11).</summary>
internal sealed class AclDeleteCommand : AclCommand
{
    private readonly AclKind _kind;
    private readonly Func<AclCall, Task<string>> _findId;

    /// <summary>Declares the flags.</summary>
    public AclDeleteCommand(AclKind kind)
    {
        _kind = kind;
        if (kind == AclKind.Token)
        {
            var token = new TokenFlags(flag => Declare(flag));
            _findId = call => token.FindAsync(call);
        }
        else
        {
            var named = new ObjectFlags(flag => Declare(flag), kind);
            _findId = call => named.FindIdAsync(call, "deleting");
        }
    }

    /// <inheritdoc/>
    public override string Usage => $"acl {_kind.Word} delete [options]";

    /// <inheritdoc/>
    public override string Description => $"""
        Deletes {_kind.ANoun}.

            $ consul acl {_kind.Word} delete {(_kind == AclKind.Token ? "-accessor-id b6b85" : _kind.HasName ? "-name example" : "-id b6b85")}
        """;

    /// <inheritdoc/>
    protected override async Task<int> RunAsync(AclCall call)
    {
        string id = await _findId(call).ConfigureAwait(false);
        string failure = $"Error deleting {_kind.Noun} \"{_kind.Shown(id)}\"";
        await call.SendAsync(HttpMethod.Delete, _kind.PathOf(id), null, failure).ConfigureAwait(false);
        call.Io.Out.WriteLine($"{_kind.Title} \"{id}\" deleted successfully");
        return ExitCode.Success;
    }
}
