using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Tokens;

/// <summary>acl token read (acl 11).</summary>
internal sealed class TokenReadCommand : AclObjectCommand
{
    private readonly TokenFlags _token;
    private readonly BoolFlag _self;
    private readonly BoolFlag _expanded;

    /// <summary>Declares the flags.</summary>
    public TokenReadCommand()
    {
        _token = new TokenFlags(flag => Declare(flag));
        _self = Declare(new BoolFlag("self", "Prints the token that the request is made with. The default value is false."));
        _expanded = Declare(new BoolFlag("expanded", "Prints the rules of all policies and roles of the token, too. The default value is false."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl token read [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints a token.

            $ consul acl token read -accessor-id 7d31e9a2-5c

        With the rules of all that it is linked to:

            $ consul acl token read -accessor-id 7d31e9a2-5c -expanded
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        bool isExpanded = _expanded.Get(call.Flags);
        if (_self.Get(call.Flags))
        {
            if (isExpanded)
                throw new CliFailure("Cannot use both -expanded and -self. Instead, use -expanded and -accessor-id=<accessor id>.");
            _token.Ignore(call, " with -self");
            Show(call, AclKind.Token, await call.GetAsync(new ApiQuery(AclKind.Token.PathOf("self")), "Error reading token").ConfigureAwait(false));
            return;
        }

        string id = await _token.FindAsync(call).ConfigureAwait(false);
        var query = new ApiQuery(AclKind.Token.PathOf(id)).WithFlag("expanded", isExpanded);
        var token = await call.GetAsync(query, $"Error reading token \"{AclKind.Token.Shown(id)}\"").ConfigureAwait(false);
        if (isExpanded)
            Show(call, page => new ExpandedToken(token).Print(page), json => ExpandedToken.Write(json, token));
        else
            Show(call, AclKind.Token, token);
    }
}
