using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>acl auth-method update (acl 11).</summary>
internal sealed class AuthMethodUpdateCommand : AuthMethodWriteCommand
{
    private readonly BoolFlag _noMerge;

    /// <summary>Declares the flags.</summary>
    public AuthMethodUpdateCommand() => _noMerge = Declare(new BoolFlag("no-merge", "Clears fields that no flag sets. The default value "
        + "is false."));

    /// <inheritdoc/>
    public override string Usage => "acl auth-method update [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes an auth method. Other fields keep their values.

            $ consul acl auth-method update -name "ci" -max-token-ttl 10m
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        if (NameFlag.Get(call.Flags) is not { Length: > 0 } name)
            throw new CliFailure("Cannot update an auth method without specifying the -name parameter");
        string path = AclKind.AuthMethod.PathOf(name);
        var current = await call.FindAsync(new ApiQuery(path), $"Error reading auth method \"{name}\"").ConfigureAwait(false)
            ?? throw new CliFailure($"Auth method not found with name \"{name}\"");
        path = AclKind.AuthMethod.PathOfUpdate(name, current);
        await SendAsync(call, path, current.Text("Type"), _noMerge.Get(call.Flags) ? default : current,
            $"Error updating auth method \"{name}\"").ConfigureAwait(false);
    }
}
