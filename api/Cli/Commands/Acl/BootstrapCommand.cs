using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>acl bootstrap (acl 5.1, 11).</summary>
internal sealed class BootstrapCommand() : AclObjectCommand(ClientFlagGroups.Server, hasMeta: false)
{
    /// <inheritdoc/>
    public override string Usage => "acl bootstrap [options] [FILE]";

    /// <inheritdoc/>
    public override string Description => """
        Creates the initial management token of a cluster. This works once.

            $ consul acl bootstrap

        Its secret may be a UUID of your own, from a file or from standard input:

            $ consul acl bootstrap - < secret.txt

        If this token is lost, write the reset index that a second attempt names
        to the file acl-bootstrap-reset in the data directory of the leader, and
        repeat the command.
        """;

    /// <inheritdoc/>
    protected override bool ReadsArguments => true;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        if (call.Arguments.Count > 1)
            throw new CliFailure("This command takes up to one argument");
        string secret = call.Arguments is [var source] ? call.ReadText(source == "-" ? source : $"@{source}", "Error reading provided token").Trim() : "";
        byte[]? body = secret.Length == 0 ? null : CompactJson.ObjectBytesOf(json => json.Member("BootstrapSecret"u8, secret));
        await PutAsync(call, AclKind.Token, "/v1/acl/bootstrap", body, "Failed ACL bootstrapping").ConfigureAwait(false);
    }
}
