using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl.Tokens;

/// <summary>The flags that name a token: -accessor-id, and -id as it was called before.</summary>
internal sealed class TokenFlags
{
    private readonly StringFlag _accessorId = new("accessor-id", "Accessor id of the token, or a unique prefix of it.");
    private readonly StringFlag _id = new("id", "Former name of -accessor-id.");

    /// <summary>Declares them.</summary>
    public TokenFlags(Action<CliFlag> declare)
    {
        declare(_accessorId);
        declare(_id);
    }

    /// <summary>The accessor id; ends the command if none is given.</summary>
    public Task<string> FindAsync(AclCall call, string missing = "Must specify the -accessor-id parameter")
    {
        call.Line.NoEffect(_accessorId.Get(call.Flags).Length > 0, " beside -accessor-id", _id);
        string id = _accessorId.Get(call.Flags) is { Length: > 0 } given ? given : _id.Get(call.Flags);
        return id.Length == 0 ? throw new CliFailure(missing) : AclKind.Token.ResolveAsync(call, id, "Error determining token ID");
    }

    /// <summary>Warns of these flags, for a command that has its token from elsewhere.</summary>
    public void Ignore(AclCall call, string when) => call.Line.NoEffect(true, when, _accessorId, _id);
}
