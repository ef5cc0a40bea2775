using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Tokens;

/// <summary>acl token clone (acl 11).</summary>
internal sealed class TokenCloneCommand : AclObjectCommand
{
    private readonly TokenFlags _token;
    private readonly StringFlag _description;

    /// <summary>Declares the flags.</summary>
    public TokenCloneCommand()
    {
        _token = new TokenFlags(flag => Declare(flag));
        _description = Declare(new StringFlag("description", "What the new token is for. The default is the description of the old one."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl token clone [options]";

    /// <inheritdoc/>
    public override string Description => """
        Creates a token that may do the same as another, with ids of its own.

            $ consul acl token clone -accessor-id abcd -description "replication"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        string id = await _token.FindAsync(call).ConfigureAwait(false);
        string description = _description.Get(call.Flags);
        byte[] body = CompactJson.ObjectBytesOf(json => json.MemberIfNotEmpty("Description"u8, description));
        await PutAsync(call, AclKind.Token, $"{AclKind.Token.PathOf(id)}/clone", body, "Error cloning token").ConfigureAwait(false);
    }
}
