using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>acl auth-method create (acl 11).</summary>
internal sealed class AuthMethodCreateCommand : AuthMethodWriteCommand
{
    private readonly StringFlag _type;

    /// <summary>Declares the flags.</summary>
    public AuthMethodCreateCommand() => _type = Declare(new StringFlag("type", "Type of the auth method: jwt, kubernetes or aws-iam."));

    /// <inheritdoc/>
    public override string Usage => "acl auth-method create [options]";

    /// <inheritdoc/>
    public override string Description => """
        Creates an auth method: a way to get a token for an external identity.

            $ consul acl auth-method create -type "jwt" -name "ci" -config @jwt.json

        For pods of a Kubernetes cluster:

            $ consul acl auth-method create -type "kubernetes" -name "pods" -kubernetes-host "https://10.0.0.1:443" \
                -kubernetes-ca-cert @ca.pem -kubernetes-service-account-jwt "JWT_CONTENTS"
        """;

    /// <inheritdoc/>
    protected override Task ShowAsync(AclCall call)
    {
        foreach (var flag in new[] { _type, NameFlag })
        {
            if (flag.Get(call.Flags).Length == 0)
                throw new CliFailure($"Missing required '-{flag.Name}' flag", hasHelp: true);
        }

        return SendAsync(call, AclKind.AuthMethod.CreatePath, _type.Get(call.Flags), default, "Failed to create new auth method");
    }
}
